{{- $http := include "weir.httpScheme" . }}
{{- $isReadOnly := (.Values.securityContext).readOnlyRootFilesystem -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "weir.name" . }}
  {{- include "weir.metadata" . | nindent 2 }}
spec:
  serviceName: {{ include "weir.name" . }}
  replicas: {{ .Values.replicas }}
  # No node is ready before all seeds are running.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{ include "weir.selector" . }}
  template:
    metadata:
      labels:
        {{ include "weir.selector" . }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      # The timeout of the preStop hook, and two minutes for the shutdown.
      terminationGracePeriodSeconds: {{ mul 60 (add .Values.preStopMinutes 2) }}
      {{- if or .Values.serviceAccount.create .Values.serviceAccount.name }}
      serviceAccountName: {{ .Values.serviceAccount.name | default (include "weir.name" .) | quote }}
      {{- end }}
      {{- include "weir.podSettings" . | nindent 6 }}
      affinity:
        {{- if .Values.affinity }}{{ toYaml .Values.affinity | nindent 8 }}{{ else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{ include "weir.selector" . }}
        {{- end }}
      {{- if .Values.zones.spread }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: {{ quote .Values.zones.topologyKey }}
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              {{ include "weir.selector" . }}
      {{- end }}
      containers:
        - name: weir
          {{- include "weir.image" . | nindent 10 }}
          # The Dockerfile's Kafka listeners are for a single node without TLS.
          {{- with include "weir.startup" . }}
          command:
            - bash
            - -ec
            - |
              unset WEIR_LISTENERS WEIR_ADVERTISED_LISTENERS
              {{- include "weir.literal" . | trim | nindent 14 }}
              exec weir serve "$@"
            - weir
          {{- else }}
          command: [env, -u, WEIR_LISTENERS, -u, WEIR_ADVERTISED_LISTENERS, weir, serve]
          {{- end }}
          args:
            - --data-dir
            - /var/lib/weir
            - --host
            - $(POD_NAME).{{ include "weir.name" . }}.$(POD_NAMESPACE).svc
            {{- if gt (int .Values.replicas) 1 }}
            - --join
            - {{ include "weir.seeds" (list . "$(POD_NAMESPACE).svc") }}
            {{- end }}
            {{- if .Values.insecure }}
            - --insecure
            {{- end }}
            {{- with include "weir.overrides" . }}{{ trim . | nindent 12 }}{{ end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            # A pod keeps its node ID when it gets a new volume.
            - name: WEIR_NODE_ID
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}
            {{- if not .Values.insecure }}
            - name: WEIR_JOIN_SECRET
              valueFrom:
                secretKeyRef: {name: {{ quote .Values.joinSecret }}, key: secret}
            {{- end }}
            {{- if .Values.zones.rackAware }}
            - name: WEIR_BROKER_RACK
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['{{ .Values.zones.topologyKey }}']"}
            {{- end }}
            {{- if .Values.balance.enabled }}
            {{- $unit := get (dict "k" 1024 "m" 1048576 "g" 1073741824) (trunc -1 .Values.balance.throttle) }}
            - {name: WEIR_BALANCE_AUTO, value: "true"}
            - {name: WEIR_BALANCE_THROTTLE_BYTES, value: {{ trimAll "kmg" .Values.balance.throttle | atoi | mul $unit | quote }}}
            {{- end }}
            {{- with .Values.env }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: kafka, containerPort: 9092}
            - {name: controller, containerPort: 9093}
            - {name: sql, containerPort: 5433}
            - {name: {{ $http }}, containerPort: 8080}
            {{- if .Values.external.enabled }}
            - {name: external, containerPort: 9094}
            {{- end }}
          # A new node opens its HTTP port only after it has found the others. Restarting it would not help.
          startupProbe:
            httpGet: {path: /healthz, port: {{ $http }}, scheme: {{ upper $http }}}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 17280  # one day
          livenessProbe:
            httpGet: {path: /healthz, port: {{ $http }}, scheme: {{ upper $http }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: {{ $http }}, scheme: {{ upper $http }}}
            periodSeconds: 5
            timeoutSeconds: 5
          lifecycle:
            # A node is ready before its replicas have caught up, so the next pod of a rollout waits for that here.
            preStop:
              exec:
                command: [weir, cluster, wait, {{ if not .Values.insecure }}--data-dir, /var/lib/weir, {{ end }}--timeout, {{ .Values.preStopMinutes }}m]
          {{- $resources := deepCopy (.Values.resources | default dict) }}
          {{- $requests := dict "cpu" "1" "memory" "2Gi" }}
          {{- range $name, $_ := $resources.limits }}{{ $requests = omit $requests $name }}{{ end }}
          {{- $defaults := dict "requests" $requests }}
          {{- if not (or (dig "requests" "memory" "" $resources) (dig "limits" "memory" "" $resources)) }}
          {{- $_ := set $defaults "limits" (dict "memory" "8Gi") }}
          {{- end }}
          resources: {{- toYaml (mergeOverwrite $defaults $resources) | nindent 12 }}
          securityContext: {{- toYaml .Values.securityContext | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/weir}
            {{- if $isReadOnly }}
            - {name: tmp, mountPath: /tmp}
            {{- end }}
            {{- range $index, $secret := .Values.secretMounts }}
            - {name: secret-{{ $index }}, mountPath: /etc/weir/secrets/{{ $secret }}, readOnly: true}
            {{- end }}
      {{- if or $isReadOnly .Values.secretMounts }}
      volumes:
        {{- if $isReadOnly }}
        - {name: tmp, emptyDir: {}}
        {{- end }}
        {{- range $index, $secret := .Values.secretMounts }}
        - name: secret-{{ $index }}
          secret: {secretName: {{ quote $secret }}}
        {{- end }}
      {{- end }}
  # Immutable: any change, even of a label, fails the upgrade.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
