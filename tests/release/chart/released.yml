# packaging/kubernetes/weir.yml as it was released before the chart. Do not update it.
apiVersion: v1
kind: Service
metadata:
  name: weir
spec:
  clusterIP: None
  # Nodes become ready only after they have found each other by name.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: weir
  ports:
    - {name: kafka, port: 9092}
    - {name: controller, port: 9093}
    - {name: sql, port: 5433}
    - {name: https, port: 8080}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: weir
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: weir
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: weir
spec:
  serviceName: weir
  replicas: 3
  # No node is ready before all three are running.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: weir
  template:
    metadata:
      labels:
        app.kubernetes.io/name: weir
    spec:
      # Three minutes for the preStop hook, and two for the shutdown.
      terminationGracePeriodSeconds: 300
      # A Service named weir-NAME would add WEIR_NAME_* variables, which the node reads as options.
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: weir
      containers:
        - name: weir
          image: weir
          imagePullPolicy: IfNotPresent
          # The image's Kafka listeners are for a single node without TLS.
          command: [env, -u, WEIR_LISTENERS, -u, WEIR_ADVERTISED_LISTENERS, weir, serve]
          args:
            - --data-dir
            - /var/lib/weir
            - --host
            - $(POD_NAME).weir.$(POD_NAMESPACE).svc
            - --join
            - weir-0.weir.$(POD_NAMESPACE).svc,weir-1.weir.$(POD_NAMESPACE).svc,weir-2.weir.$(POD_NAMESPACE).svc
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
            - name: WEIR_JOIN_SECRET
              valueFrom:
                secretKeyRef: {name: weir-join, key: secret}
          ports:
            - {name: kafka, containerPort: 9092}
            - {name: controller, containerPort: 9093}
            - {name: sql, containerPort: 5433}
            - {name: https, containerPort: 8080}
          # A new node opens its HTTP port only after it has found the others. Restarting it would not help.
          startupProbe:
            httpGet: {path: /healthz, port: https, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 17280  # one day
          livenessProbe:
            httpGet: {path: /healthz, port: https, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: https, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 5
          lifecycle:
            # A node is ready before its replicas have caught up, so the next pod of a rollout waits for that here.
            preStop:
              exec:
                command: [weir, cluster, wait, --data-dir, /var/lib/weir, --timeout, 3m]
          resources:
            requests: {cpu: "1", memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /var/lib/weir}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 100Gi}
