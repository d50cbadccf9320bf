# docs/kubernetes.md describes installation, scaling and external access.

# The name of the StatefulSet and the prefix of all other names. Defaults to the release name. Do not change it after installation.
fullnameOverride: ""

image:
  # Required: the repository to which you pushed Weir's image.
  repository: ""
  # Defaults to the chart's appVersion. A digest (sha256:...) takes precedence.
  tag: ""
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Required unless insecure: an existing Secret whose key `secret` has at least 32 random characters.
joinSecret: ""
# An existing Secret whose key `client.properties` is the output of `weir user add admin`. Needed only to change `replicas`.
# Defaults to RELEASE-admin.
adminSecret: ""
# Disables TLS, authentication and the access token. Cannot be changed after installation.
insecure: false

# 1, or at least 3.
replicas: 3
# Automatic balancing; see docs/cluster.md. Set the other weir.balance.* options in `options`.
balance:
  enabled: true
  # Bytes per second and node.
  throttle: 50m

# An upgrade cannot change these; see "Resizing volumes" in docs/kubernetes.md.
storage:
  size: 100Gi
  # Empty selects the default StorageClass.
  className: ""

# Without a request or a limit, a node requests 1 CPU and 2Gi of memory, and is limited to 8Gi. SQL may use half of the limit.
# With only a request for memory there is no limit, so set the option weir.sql.memory.budget too.
resources: {}

# Options of docs/configuration.md, such as `log.retention.hours: 24`.
options: {}
# Further environment variables, in Kubernetes' format. Use them for options whose values come from Secrets.
env: []
# Names of existing Secrets. Each is mounted at /etc/weir/secrets/NAME.
secretMounts: []

serviceAccount:
  create: true
  # Defaults to the release name if `create` is true.
  name: ""
  annotations: {}

zones:
  # Requires an even distribution of the pods over zones.
  spread: false
  # Sets broker.rack to the pod's label `topologyKey`. A pod without that label does not start.
  rackAware: false
  topologyKey: topology.kubernetes.io/zone

# One Service for each pod, for Kafka clients outside Kubernetes. In `host` and in the values of `annotations`, {ordinal} stands
# for the pod's number.
external:
  enabled: false
  # LoadBalancer or NodePort.
  type: LoadBalancer
  # The name that is advertised to clients and added to the certificate, such as kafka-{ordinal}.example.com.
  host: ""
  # With LoadBalancer, the port of every Service.
  port: 9094
  # With NodePort, pod N uses this port plus N.
  firstNodePort: 30094
  annotations: {}
  loadBalancerSourceRanges: []

# For the Prometheus Operator.
serviceMonitor:
  enabled: false
  # Required unless insecure: an existing Secret with the keys `username`, `password` and `ca.pem`.
  secret: ""
  # A name in every node's certificate. Generated certificates include localhost.
  serverName: localhost
  # The label `job` of the metrics. The rules in packaging/monitoring/alerts.yml expect weir.
  job: weir
  interval: 30s
  labels: {}

# How long a pod waits for all replicas to be in sync before it stops.
preStopMinutes: 3

podLabels: {}
podAnnotations: {}
# For the pod of the hook, for example to disable the injection of a sidecar.
hookPodAnnotations: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
# Replaces the default, which prefers one pod per machine.
affinity: {}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
