{{- $monitor := .Values.serviceMonitor }}
{{- if $monitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "weir.name" . }}
  {{- mergeOverwrite (include "weir.metadata" . | fromYaml) (dict "labels" $monitor.labels) | toYaml | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{ include "weir.selector" . }}
  endpoints:
    - port: {{ include "weir.httpScheme" . }}
      scheme: {{ include "weir.httpScheme" . }}
      path: /metrics
      interval: {{ $monitor.interval }}
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ quote $monitor.job }}}
      {{- if not .Values.insecure }}
      basicAuth:
        username: {name: {{ quote $monitor.secret }}, key: username}
        password: {name: {{ quote $monitor.secret }}, key: password}
      tlsConfig:
        # Prometheus connects to the pod's IP address, which is not in the certificate.
        serverName: {{ quote $monitor.serverName }}
        ca:
          secret: {name: {{ quote $monitor.secret }}, key: ca.pem}
      {{- end }}
{{- end }}
