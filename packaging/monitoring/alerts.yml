# Prometheus alerting rules. They assume that the scrape job is named weir. docs/monitoring.md has the action for each alert.
groups:
  - name: weir
    rules:
      - alert: WeirDown
        expr: up{job="weir"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not responding"

      - alert: WeirNoActiveController
        expr: kafka_server_metadataloader_currentcontrollerid == -1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no contact with an active controller: the quorum is lost or unreachable"

      - alert: WeirOfflinePartitions
        expr: kafka_server_replicamanager_offlinereplicacount > 0 or kafka_controller_kafkacontroller_offlinepartitionscount > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} offline partitions: a disk failed or a log is unreadable"

      - alert: WeirUnderMinIsrPartitions
        expr: kafka_server_replicamanager_underminisrpartitioncount > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} rejects acks=all for {{ $value }} partitions that are below min.insync.replicas"

      - alert: WeirUnderReplicatedPartitions
        expr: kafka_server_replicamanager_underreplicatedpartitions > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} leads {{ $value }} under-replicated partitions"

      - alert: WeirFrequentRestarts
        expr: changes(process_start_time_seconds{job="weir"}[15m]) > 2
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has restarted {{ $value }} times in 15 minutes"

      - alert: WeirFileDescriptorsLow
        expr: process_open_fds{job="weir"} / process_max_fds{job="weir"} > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is using {{ $value | humanizePercentage }} of its file descriptor limit"

      - alert: WeirEventLoopStalls
        expr: rate(weir_loop_stalls_total[5m]) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize }} event loop stalls of over 10 ms per second"

      - alert: WeirDiskSpaceLow
        expr: weir_disk_usable_bytes / weir_disk_total_bytes < 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} free disk space for {{ $labels.dir }}"

      - alert: WeirDiskFull
        expr: weir_disk_full == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} rejects records because {{ $labels.dir }} is full"

      - alert: WeirTieredStorageFailing
        expr: weir_tier_failing_partitions > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Tiered storage fails for {{ $value }} replicas on {{ $labels.instance }}"

      - alert: WeirTieredStorageBehind
        expr: weir_tier_lag_seconds > 900
        labels: {severity: warning}
        annotations:
          summary: "The uploads of {{ $labels.instance }} have been behind for {{ $value | humanizeDuration }}"

      - alert: WeirJournalCorrupt
        expr: weir_journal_corrupt == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} found a corrupt journal in {{ $labels.dir }}; acknowledged records may be missing"

      # Other error codes are normal while leaders move, or are caused by clients.
      - alert: WeirRequestErrors
        expr: increase(kafka_network_requestmetrics_errors_total{error=~"UNKNOWN_SERVER_ERROR|KAFKA_STORAGE_ERROR"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has responded to {{ $labels.request }} with {{ $labels.error }} in the last 10 minutes"

      # The second operand is the lag in partitions that have no replica on the group's coordinator.
      - alert: WeirDeadLettersFailing
        expr: max by (job, group) (weir_share_dead_letter_error) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Share group {{ $labels.group }} cannot write to its dead-letter topic"

      - alert: WeirConsumerLag
        expr: |
          sum by (job, group, topic) (
            weir_group_lag_records
            or clamp_min(
              max by (job, topic, partition) (kafka_log_log_logendoffset)
                - on (job, topic, partition) group_right () weir_group_remote_offset, 0)
          ) > 10000
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} is {{ $value | humanize }} records behind in topic {{ $labels.topic }}"

      - alert: WeirViewSkipsRecords
        expr: increase(weir_view_bad_records_total[10m]) > 0 or increase(weir_view_late_rows_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} on {{ $labels.instance }} has skipped unreadable or late records in the last 10 minutes"

      - alert: WeirDeadLettersWritten
        expr: increase(weir_dead_letters_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} on {{ $labels.instance }} has written dead letters in the last 10 minutes"

      # The next five rules are the errors that weir doctor reports for SQL objects.
      - alert: WeirViewStopped
        expr: max without (error) (weir_sql_object_error{error="stopped",kind!="source"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.name }} on {{ $labels.instance }} has stopped processing records"

      - alert: WeirSourceStopped
        expr: max without (error) (weir_sql_object_error{error="stopped",kind="source"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Source {{ $labels.name }} on {{ $labels.instance }}, or one of its tables, has stopped"

      - alert: WeirRetriesFailing
        expr: time() - weir_sql_object_failing_since_seconds >= 300
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.name }} on {{ $labels.instance }} has been retrying for {{ $value | humanizeDuration }}"

      - alert: WeirNotificationsFailed
        expr: max without (error) (weir_sql_object_error{error="failed_notifications"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "Alert {{ $labels.name }} on {{ $labels.instance }} has failed notifications that no user has acknowledged"

      - alert: WeirRecordsLost
        expr: max without (error) (weir_sql_object_error{error="lost_records"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.name }} on {{ $labels.instance }} lacks records, and no user has acknowledged that"

      - alert: WeirSqlJobWithoutOwner
        expr: weir_sql_jobs_without_owner > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reports {{ $value }} SQL jobs that no node can run"

      - alert: WeirSqlJobWithoutStandby
        expr: weir_sql_jobs_without_standby > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports {{ $value }} SQL jobs without a standby"

      - alert: WeirSqlCatalogFailed
        expr: weir_sql_catalog_failed > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot use the SQL catalog"

      - alert: WeirSqlProcessRestarts
        expr: increase(weir_sql_process_restarts_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The SQL process of {{ $labels.instance }} crashed, hung or was killed in the last 15 minutes"

      - alert: WeirCertificateExpiring
        expr: weir_tls_certificate_days_left < 14
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The certificate of listener {{ $labels.listener }} on {{ $labels.instance }} expires in {{ $value }} days"

      - alert: WeirAuditLogUnwritable
        expr: weir_audit_rejecting_changes == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is rejecting changes because its audit log is not writable"

      - alert: WeirAuditLost
        expr: increase(weir_audit_lost[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} dropped {{ $value | humanize }} audit entries"
