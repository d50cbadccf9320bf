# Unit tests of the alerting rules, for `promtool test rules`. Each has series that must fire and series that must not.
rule_files: [../../../packaging/monitoring/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'kafka_server_metadataloader_currentcontrollerid{instance="lost"}', values: "-1x20"}
      - {series: 'kafka_server_metadataloader_currentcontrollerid{instance="electing"}', values: "1x19 -1"}
      - {series: 'weir_disk_full{instance="full"}', values: "1x20"}
      - {series: 'weir_disk_full{instance="fine"}', values: "0x20"}
      - {series: 'weir_tier_failing_partitions{instance="failing"}', values: "2x20"}
      - {series: 'weir_tier_failing_partitions{instance="fine"}', values: "0x18 1 1"}
      - {series: 'weir_tier_lag_seconds{instance="slow"}', values: "0+60x20"}
      - {series: 'weir_tier_lag_seconds{instance="fine"}', values: "30x20"}
      - {series: 'weir_journal_corrupt{instance="corrupt"}', values: "1x20"}
      - {series: 'weir_journal_corrupt{instance="fine"}', values: "0x20"}
      - {series: 'kafka_network_requestmetrics_errors_total{error="UNKNOWN_SERVER_ERROR"}', values: "0x15 1x5"}
      - {series: 'kafka_network_requestmetrics_errors_total{error="NOT_LEADER_OR_FOLLOWER"}', values: "0+9x20"}
      - {series: 'weir_view_bad_records_total{name="skips"}', values: "0+1x20"}
      - {series: 'weir_view_bad_records_total{name="skipped_once"}', values: "7x20"}
      - {series: 'weir_view_late_rows_total{name="late"}', values: "0+1x20"}
      - {series: 'weir_share_dead_letter_error{group="workers",error="INVALID_CONFIG"}', values: "1x20"}
      # Only the sum of its local and remote lag puts the group "slow" above the threshold.
      - {series: 'weir_group_lag_records{group="slow",topic="t"}', values: "6000x20"}
      - {series: 'weir_group_remote_offset{group="slow",topic="t",partition="1"}', values: "44000x20"}
      - {series: 'weir_group_lag_records{group="fast",topic="t"}', values: "6000x20"}
      - {series: 'weir_group_remote_offset{group="fast",topic="t",partition="1"}', values: "49990x20"}
      - {series: 'kafka_log_log_logendoffset{instance="a",topic="t",partition="1"}', values: "50000x20"}
      - {series: 'kafka_log_log_logendoffset{instance="b",topic="t",partition="1"}', values: "49999x20"}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="WeirNoActiveController",instance="lost"}', value: 1}
          - {labels: '{alertname="WeirDiskFull",instance="full"}', value: 1}
          - {labels: '{alertname="WeirTieredStorageFailing",instance="failing"}', value: 1}
          - {labels: '{alertname="WeirTieredStorageBehind",instance="slow"}', value: 1}
          - {labels: '{alertname="WeirJournalCorrupt",instance="corrupt"}', value: 1}
          - {labels: '{alertname="WeirRequestErrors",error="UNKNOWN_SERVER_ERROR"}', value: 1}
          - {labels: '{alertname="WeirViewSkipsRecords",name="skips"}', value: 1}
          - {labels: '{alertname="WeirViewSkipsRecords",name="late"}', value: 1}
          - {labels: '{alertname="WeirDeadLettersFailing",group="workers"}', value: 1}
          - {labels: '{alertname="WeirConsumerLag",group="slow",topic="t"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'weir_sql_object_error{name="stopped",kind="sink",error="stopped"}', values: "1x20"}
      - {series: 'weir_sql_object_error{name="moving",kind="sink",error="stopped"}', values: "_x20 1"}
      - {series: 'weir_view_up{name="paused",kind="sink"}', values: "0x20"}
      - {series: 'weir_sql_object_error{name="shop",kind="source",error="stopped"}', values: "1x20"}
      - {series: 'weir_sql_object_error{name="paid",kind="alert",error="failed_notifications"}', values: "1x20"}
      - {series: 'weir_sql_object_error{name="gap",kind="sink",error="lost_records"}', values: "1x20"}
      - {series: 'weir_sql_object_error{name="acknowledged",kind="sink",error="lost_records"}', values: "1x18 stale"}
      # The evaluation is at 1,200 seconds.
      - {series: 'weir_sql_object_failing_since_seconds{name="five_minutes"}', values: "_x15 900x5"}
      - {series: 'weir_sql_object_failing_since_seconds{name="a_second_less"}', values: "_x16 901x4"}
      - {series: 'weir_sql_object_failing_since_seconds{name="recovered"}', values: "1x18 stale"}
      - {series: 'weir_dead_letters_total{name="rejects"}', values: "0x15 1x5"}
      - {series: 'weir_dead_letters_total{name="rejected_once"}', values: "1x20"}
    promql_expr_test:
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="WeirViewStopped",name="stopped"}', value: 1}
          - {labels: '{alertname="WeirSourceStopped",name="shop"}', value: 1}
          - {labels: '{alertname="WeirNotificationsFailed",name="paid"}', value: 1}
          - {labels: '{alertname="WeirRecordsLost",name="gap"}', value: 1}
          - {labels: '{alertname="WeirRetriesFailing",name="five_minutes"}', value: 1}
          - {labels: '{alertname="WeirDeadLettersWritten",name="rejects"}', value: 1}
