{{- /* The checks for which values.schema.json could not give a useful message. Renders nothing. */}}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,49}$" (include "weir.name" .)) }}
{{- fail "the name must start with a letter and have at most 50 letters, digits and hyphens; rename the release or set fullnameOverride" }}
{{- end }}
{{- with .Values }}
{{- $_ := required "image.repository is required: push Weir's image to your registry and name it here" .image.repository }}
{{- if not .insecure }}
{{- $_ := required "joinSecret is required: name an existing Secret whose key `secret` has at least 32 random characters" .joinSecret }}
{{- end }}
{{- if eq (int .replicas) 2 }}
{{- fail "replicas=2 tolerates no failure; use 1, or at least 3" }}
{{- end }}
{{- if and .serviceAccount.annotations (not .serviceAccount.create) }}
{{- fail "serviceAccount.annotations requires serviceAccount.create=true" }}
{{- end }}
{{- if hasKey .podLabels "app.kubernetes.io/name" }}
{{- fail "podLabels cannot contain app.kubernetes.io/name, which selects the pods" }}
{{- end }}
{{- if and .serviceMonitor.enabled (not .insecure) }}
{{- $_ := required "serviceMonitor.secret is required: name a Secret with the keys username, password and ca.pem" .serviceMonitor.secret }}
{{- end }}

{{- if .external.enabled }}
{{- $_ := required "external.host is required: set the name at which clients reach a pod's Service" .external.host }}
{{- if .insecure }}
{{- fail "external.enabled would publish the cluster without authentication; it requires insecure=false" }}
{{- end }}
{{- if and (eq .external.type "LoadBalancer") (gt (int .replicas) 1) (not (contains "{ordinal}" .external.host)) }}
{{- fail "external.host must contain {ordinal}, because each pod has its own load balancer" }}
{{- end }}
{{- if and .external.loadBalancerSourceRanges (ne .external.type "LoadBalancer") }}
{{- fail "external.loadBalancerSourceRanges requires external.type=LoadBalancer" }}
{{- end }}
{{- end }}

{{- $reserved := list "node.id" "broker.id" "process.roles" "log.dir" "log.dirs" "metadata.log.dir" "weir.state.dir"
  "listeners" "advertised.listeners" "listener.security.protocol.map" "controller.listener.names" "weir.http.listener"
  "weir.postgres.listener" "controller.quorum.voters" "controller.quorum.bootstrap.servers" "weir.join.secret" }}
{{- if .zones.rackAware }}{{ $reserved = append $reserved "broker.rack" }}{{ end }}
{{- if .balance.enabled }}{{ $reserved = concat $reserved (list "weir.balance.auto" "weir.balance.throttle.bytes") }}{{ end }}
{{- range $option := $reserved }}
{{- if hasKey $.Values.options $option }}
{{- fail (printf "the chart sets %s; remove it from options" $option) }}
{{- end }}
{{- $variable := upper (replace "." "_" $option) }}
{{- range $.Values.env }}
{{- if has .name (list (print "WEIR_" $variable) (print "WEIR_" (trimPrefix "WEIR_" $variable))) }}
{{- fail (printf "the chart sets %s; remove %s from env" $option .name) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
