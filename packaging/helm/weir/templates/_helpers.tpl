{{- define "weir.name" }}{{ .Values.fullnameOverride | default .Release.Name }}{{ end }}

{{/* A StatefulSet's selector is immutable, and installations of packaging/kubernetes/weir.yml have only this label. */}}
{{- define "weir.selector" -}}
app.kubernetes.io/name: {{ quote (include "weir.name" .) }}
{{- end }}

{{/* Not for the templates of pods and volumes, which must not depend on the chart's version. */}}
{{- define "weir.metadata" -}}
namespace: {{ quote .Release.Namespace }}
labels:
  {{ include "weir.selector" . }}
  app.kubernetes.io/instance: {{ quote .Release.Name }}
  app.kubernetes.io/managed-by: {{ .Release.Service }}
  helm.sh/chart: {{ .Chart.Name }}-{{ replace "+" "_" .Chart.Version }}
{{- end }}

{{- define "weir.image" -}}
{{- with .Values.image -}}
image: "{{ .repository }}{{ if .digest }}@{{ .digest }}{{ else }}:{{ .tag | default $.Chart.AppVersion }}{{ end }}"
imagePullPolicy: {{ .pullPolicy }}
{{- end }}
{{- end }}

{{/* The names of the first three pods, separated by commas. Arguments: the root context, and the text after the Service's name. */}}
{{- define "weir.seeds" -}}
{{- $name := include "weir.name" (first .) }}
{{- range until (int (min 3 (first .).Values.replicas)) }}{{ if . }},{{ end }}{{ $name }}-{{ . }}.{{ $name }}.{{ last $ }}{{ end }}
{{- end }}

{{- define "weir.httpScheme" }}{{ ternary "http" "https" .Values.insecure }}{{ end }}

{{- define "weir.adminSecret" }}{{ .Values.adminSecret | default (print (include "weir.name" .) "-admin") }}{{ end }}

{{/* Kubernetes expands $(NAME) and $$ in commands. */}}
{{- define "weir.literal" }}{{ replace "$" "$$" . }}{{ end }}

{{/* The settings that the pods of nodes and hooks share. */}}
{{- define "weir.podSettings" -}}
# A Service named weir-NAME would add WEIR_NAME_* variables, which the node reads as options.
enableServiceLinks: false
automountServiceAccountToken: false
{{- $context := .Values.podSecurityContext | default dict }}
{{- /* OpenShift assigns the IDs, and rejects others. */}}
{{- if and (.Capabilities.APIVersions.Has "security.openshift.io/v1") (eq (int $context.runAsUser) 10001) }}
{{- $context = omit $context "runAsUser" "runAsGroup" "fsGroup" }}
{{- end }}
securityContext: {{- toYaml $context | nindent 2 }}
{{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ toYaml (dict $key $value) }}
{{- end }}
{{- end }}
{{- end }}

{{/* The arguments for the options. */}}
{{- define "weir.overrides" -}}
{{- $options := dict }}
{{- if or .Values.insecure .Values.external.enabled }}
{{- $_ := set $options "weir.http.listener" (print (include "weir.httpScheme" .) "://:8080") }}
{{- $_ := set $options "weir.postgres.listener" ":5433" }}
{{- end }}
{{- if .Values.external.enabled }}
{{- $_ := set $options "listeners" "SASL_SSL://:9092,EXTERNAL://:9094" }}
{{- $_ := set $options "listener.security.protocol.map" "SASL_SSL:SASL_SSL,EXTERNAL:SASL_SSL" }}
{{- end }}
{{- range $name, $value := merge $options .Values.options }}
- --override
{{- /* toString would print large numbers with an exponent. */}}
- {{ print $name "=" (ternary $value (toJson $value) (kindIs "string" $value)) | include "weir.literal" | quote }}
{{- end }}
{{- end }}

{{/* Shell commands for what the expansion of variables cannot do. Empty with the default values. */}}
{{- define "weir.startup" -}}
{{- if .Values.zones.rackAware }}
: "${WEIR_BROKER_RACK:?zones.rackAware requires the label {{ .Values.zones.topologyKey }} on the pod; see docs/kubernetes.md}"
{{- end }}
{{- with .Values.external }}
{{- if .enabled }}
port={{ if eq .type "NodePort" }}$(({{ .firstNodePort }} + WEIR_NODE_ID)){{ else }}{{ .port }}{{ end }}
internal="$POD_NAME.{{ include "weir.name" $ }}.$POD_NAMESPACE.svc"
export WEIR_ADVERTISED_LISTENERS="SASL_SSL://$internal:9092,EXTERNAL://{{ replace "{ordinal}" "${WEIR_NODE_ID}" .host }}:$port"
# With explicit listeners, --host does not imply these defaults.
export WEIR_AUTHORIZER_CLASS_NAME="${WEIR_AUTHORIZER_CLASS_NAME-org.apache.kafka.metadata.authorizer.StandardAuthorizer}"
export WEIR_SUPER_USERS="${WEIR_SUPER_USERS-User:admin}"
{{- end }}
{{- end }}
{{- end }}
