{{- /*
A rollback runs the hooks as they were rendered for the old revision, so `lookup` cannot tell them the current state. They read it
from this ConfigMap instead, which changes after the check.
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
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "weir.name" $ }}-check
  {{- include "weir.metadata" $ | nindent 2 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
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
        - name: check
          {{- include "weir.image" $ | nindent 10 }}
          command:
            - bash
            - -c
            - |
              {{- $.Files.Get "hooks/check.sh" | include "weir.literal" | trim | nindent 14 }}
          envFrom:
            - configMapRef: {name: {{ include "weir.name" $ }}-installed, optional: true}
          env:
            - {name: NAME, value: {{ quote (include "weir.name" $) }}}
            - {name: NAMESPACE, value: {{ quote $.Release.Namespace }}}
            - {name: SEEDS, value: {{ include "weir.seeds" (list $ (print $.Release.Namespace ".svc:9092")) | quote }}}
            - {name: REPLICAS, value: {{ quote $.Values.replicas }}}
            - {name: INSECURE, value: {{ quote $.Values.insecure }}}
            - {name: LOCAL_ACCESS, value: {{ ternary "" " --data-dir /var/lib/weir" $.Values.insecure | quote }}}
            - {name: ADMIN_SECRET, value: {{ include "weir.adminSecret" $ | quote }}}
            - {name: THROTTLE, value: {{ quote $.Values.balance.throttle }}}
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
