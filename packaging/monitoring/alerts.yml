# Alert rules for Prometheus; docs/monitoring.md says what to do. The job that scrapes Weir is called weir.
groups:
  - name: weir
    rules:
      - alert: WeirDown
        expr: up{job="weir"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"

      - alert: WeirPartitionsFailed
        expr: kafka_server_replicamanager_offlinereplicacount > 0 or kafka_controller_kafkacontroller_offlinepartitionscount > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot serve {{ $value }} partitions: a disk failed, or a log cannot be read"

      - alert: WeirNotEnoughCopies
        expr: kafka_server_replicamanager_underminisrpartitioncount > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses acks=all for {{ $value }} partitions: too few copies are in sync"

      - alert: WeirCopiesMissing
        expr: kafka_server_replicamanager_underreplicatedpartitions > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} leads {{ $value }} partitions of which copies are missing"

      - alert: WeirRestartsAgainAndAgain
        expr: changes(process_start_time_seconds{job="weir"}[15m]) > 2
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has started {{ $value }} times in 15 minutes"

      - alert: WeirFewDescriptors
        expr: process_open_fds{job="weir"} / process_max_fds{job="weir"} > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its descriptors open"

      - alert: WeirHeldUp
        expr: rate(weir_loop_stalls_total[5m]) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} serves nobody for over 10 ms, {{ $value | humanize }} times a second"

      - alert: WeirDiskFillsUp
        expr: weir_disk_usable_bytes / weir_disk_total_bytes < 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of the disk of {{ $labels.dir }} left"

      - alert: WeirViewStopped
        expr: weir_view_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.name }} on {{ $labels.instance }} takes no more records"

      - alert: WeirSqlProcessRestarts
        expr: increase(weir_sql_process_restarts_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The SQL process of {{ $labels.instance }} crashed, hung or was killed in the last 15 minutes"

      - alert: WeirCertificateEnds
        expr: weir_tls_certificate_days_left < 14
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "the certificate of {{ $labels.listener }} on {{ $labels.instance }} ends in {{ $value }} days"

      - alert: WeirChangesRefused
        expr: weir_audit_refuses_changes == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses changes: its audit log cannot be written"

      - alert: WeirAuditLost
        expr: increase(weir_audit_lost[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} could not keep {{ $value | humanize }} entries of who did what"
