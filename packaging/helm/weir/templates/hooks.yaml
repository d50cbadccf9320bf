{{- /*
A rollback runs the hooks as they were rendered for the old revision, so `lookup` cannot tell them the current state. They read it
from two ConfigMaps instead. NAME-installed changes after the check, and NAME-balanced after a successful rebalancing.
*/ -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "weir.name" . }}-installed
  {{- include "weir.metadata" . | nindent 2 }}
data:
  INSTALLED_REPLICAS: {{ quote .Values.replicas }}
  INSTALLED_INSECURE: {{ quote .Values.insecure }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "weir.name" . }}-balanced
  {{- include "weir.metadata" . | nindent 2 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: before-hook-creation
data:
  BALANCED_REPLICAS: {{ quote .Values.replicas }}
{{- $hooks := list (dict "name" "check" "when" "pre" "state" "installed" "retries" 0) }}
{{- if .Values.balance.enabled }}
{{- /* A rollout of the same upgrade can interrupt it. */}}
{{- $hooks = append $hooks (dict "name" "balance" "when" "post" "state" "balanced" "retries" 2) }}
{{- end }}
{{- range $hooks }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "weir.name" $ }}-{{ .name }}
  {{- include "weir.metadata" $ | nindent 2 }}
  annotations:
    helm.sh/hook: {{ .when }}-upgrade,{{ .when }}-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: {{ .retries }}
  template:
    metadata:
      labels:
        # The Service and the PodDisruptionBudget must not select this pod.
        app.kubernetes.io/name: {{ include "weir.name" $ }}-hook
        {{- with $.Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- with $.Values.hookPodAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      restartPolicy: Never
      {{- if and $.Values.serviceAccount.name (not $.Values.serviceAccount.create) }}
      serviceAccountName: {{ quote $.Values.serviceAccount.name }}
      {{- end }}
      {{- include "weir.podSettings" $ | nindent 6 }}
      {{- with ($.Values.affinity).nodeAffinity }}
      affinity:
        nodeAffinity: {{- toYaml . | nindent 10 }}
      {{- end }}
      containers:
        - name: {{ .name }}
          {{- include "weir.image" $ | nindent 10 }}
          command:
            - bash
            - -c
            - |
              {{- print ($.Files.Get "hooks/common.sh") ($.Files.Get (printf "hooks/%s.sh" .name)) | include "weir.literal" | trim | nindent 14 }}
          envFrom:
            - configMapRef: {name: {{ include "weir.name" $ }}-{{ .state }}, optional: true}
          env:
            - {name: NAME, value: {{ quote (include "weir.name" $) }}}
            - {name: NAMESPACE, value: {{ quote $.Release.Namespace }}}
            - {name: SEEDS, value: {{ include "weir.seeds" (list $ (print $.Release.Namespace ".svc:9092")) | quote }}}
            - {name: REPLICAS, value: {{ quote $.Values.replicas }}}
            - {name: INSECURE, value: {{ quote $.Values.insecure }}}
            - {name: LOCAL_ACCESS, value: {{ ternary "" " --data-dir /var/lib/weir" $.Values.insecure | quote }}}
            - {name: ADMIN_SECRET, value: {{ include "weir.adminSecret" $ | quote }}}
            - {name: THROTTLE, value: {{ quote $.Values.balance.throttle }}}
            - {name: WAIT_SECONDS, value: {{ quote $.Values.balance.waitSeconds }}}
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {cpu: "1", memory: 512Mi}
          securityContext: {{- toYaml $.Values.securityContext | nindent 12 }}
          volumeMounts:
            - {name: admin, mountPath: /etc/weir/admin, readOnly: true}
      volumes:
        - name: admin
          secret: {secretName: {{ include "weir.adminSecret" $ | quote }}, optional: true}
{{- end }}
