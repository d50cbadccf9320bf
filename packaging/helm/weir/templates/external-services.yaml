{{- $external := .Values.external }}
{{- if $external.enabled }}
{{- range $ordinal := until (int .Values.replicas) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "weir.name" $ }}-{{ $ordinal }}-external
  {{- include "weir.metadata" $ | nindent 2 }}
  {{- with $external.annotations }}
  annotations:
    {{- range $key, $value := . }}
    {{ quote $key }}: {{ replace "{ordinal}" (toString $ordinal) $value | quote }}
    {{- end }}
  {{- end }}
spec:
  type: {{ $external.type }}
  # A terminating pod still leads partitions during its preStop hook.
  publishNotReadyAddresses: true
  {{- with $external.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector:
    statefulset.kubernetes.io/pod-name: {{ include "weir.name" $ }}-{{ $ordinal }}
  ports:
    - name: external
      port: {{ $external.port }}
      targetPort: external
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ add $external.firstNodePort $ordinal }}
      {{- end }}
{{- end }}
{{- end }}
