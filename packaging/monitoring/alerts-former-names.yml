# Optional. Load this file in addition to alerts.yml if Alertmanager routes or silences use the former names of renamed alerts.
# Each rule fires while the renamed alert does, with the same labels.
groups:
  - name: weir-former-names
    rules:
      - alert: WeirPartitionsFailed
        expr: max without (alertname, alertstate) (ALERTS{alertname="WeirOfflinePartitions", alertstate="firing"})
        annotations:
          summary: "WeirOfflinePartitions is firing on {{ $labels.instance }}"

      - alert: WeirNotEnoughCopies
        expr: max without (alertname, alertstate) (ALERTS{alertname="WeirUnderMinIsrPartitions", alertstate="firing"})
        annotations:
          summary: "WeirUnderMinIsrPartitions is firing on {{ $labels.instance }}"

      - alert: WeirCopiesMissing
        expr: max without (alertname, alertstate) (ALERTS{alertname="WeirUnderReplicatedPartitions", alertstate="firing"})
        annotations:
          summary: "WeirUnderReplicatedPartitions is firing on {{ $labels.instance }}"

      - alert: WeirRestartsAgainAndAgain
        expr: max without (alertname, alertstate) (ALERTS{alertname="WeirFrequentRestarts", alertstate="firing"})
        annotations:
          summary: "WeirFrequentRestarts is firing on {{ $labels.instance }}"

      - alert: WeirFewDescriptors
        expr: max without (alertname, alertstate) (ALERTS{alertname="WeirFileDescriptorsLow", alertstate="firing"})
        annotations:
          summary: "WeirFileDescriptorsLow is firing on {{ $labels.instance }}"

      - alert: WeirHeldUp
        expr: max without (alertname, alertstate) (ALERTS{alertname="WeirEventLoopStalls", alertstate="firing"})
        annotations:
          summary: "WeirEventLoopStalls is firing on {{ $labels.instance }}"

      - alert: WeirDiskFillsUp
        expr: max without (alertname, alertstate) (ALERTS{alertname="WeirDiskSpaceLow", alertstate="firing"})
        annotations:
          summary: "WeirDiskSpaceLow is firing on {{ $labels.instance }}"

      - alert: WeirCertificateEnds
        expr: max without (alertname, alertstate) (ALERTS{alertname="WeirCertificateExpiring", alertstate="firing"})
        annotations:
          summary: "WeirCertificateExpiring is firing on {{ $labels.instance }}"

      - alert: WeirChangesRefused
        expr: max without (alertname, alertstate) (ALERTS{alertname="WeirAuditLogUnwritable", alertstate="firing"})
        annotations:
          summary: "WeirAuditLogUnwritable is firing on {{ $labels.instance }}"
