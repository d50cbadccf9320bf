# shellcheck shell=bash
# Translates key stores in /etc/kafka/secrets and JAAS files into options, and rejects the security settings that only a JVM can apply.

declare -A login_modules=() # values for sasl.jaas.config, by "SECTION MODULE"
declare -A jaas_sections=()
jaas_file=''

reject_java_options() {
  local name value
  for name in "${!options[@]}"; do
    value="${options[$name]}"
    [[ -n "$value" ]] || continue
    case "$name" in
      *sasl.*.class | *principal.builder.class | *ssl.engine.factory.class | security.providers | *ssl.provider)
        [[ "$value" == org.apache.kafka.common.security.* ]] || fail "$name is not supported: Weir cannot load Java classes; remove it"
        ;;
      client.@(users|passwords) | @(inter.broker|controller).@(user|password) | tls.*client.auth | certificate.password)
        name="${name//./_}"
        fail "KAFKA_${name^^} belongs to another image and is not supported; use Kafka's sasl.* and ssl.* options"
        ;;
    esac
    [[ -z "${options[config.providers]-}" || "$value" != *\$\{*:*\}* ]] ||
      fail "$name refers to a configuration provider, which is not supported; set the value itself"
  done
}

read_jvm_arguments() {
  local variable words word
  for variable in JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS KAFKA_{HEAP,JVM_PERFORMANCE,JMX,LOG4J}_OPTS KAFKA_OPTS EXTRA_ARGS _JAVA_OPTIONS; do
    read -r -d '' -a words <<<"${!variable-}" || true
    for word in "${words[@]//[\"\']/}"; do
      case "$word" in
        -Djava.security.auth.login.config=*) jaas_file="${word##-Djava.security.auth.login.config+(=)?(file:)}" ;;
        -Djava.security.@(properties|policy)=* | -Djavax.net.ssl.* | -Djdk.tls.* | -Dcom.sun.net.ssl.* | -Dcom.sun.security.*)
          fail "${word%%=*} in $variable is not supported: Weir has no JVM; use Kafka's ssl.* options"
          ;;
        *) [[ "$variable" != KAFKA_OPTS ]] || warn "ignoring ${word%%=*} in KAFKA_OPTS: Weir has no JVM" ;;
      esac
    done
  done
}

read_secrets() {
  local store variable text
  for store in KEYSTORE TRUSTSTORE; do
    variable="KAFKA_SSL_${store}_FILENAME"
    [[ -z "${!variable-}" ]] || set_option "ssl.${store,,}.location" "/etc/kafka/secrets/${!variable}"
  done
  for store in KEY KEYSTORE TRUSTSTORE; do
    variable="KAFKA_SSL_${store}_CREDENTIALS"
    [[ -n "${!variable-}" ]] || continue
    read_text "/etc/kafka/secrets/${!variable}" "$variable"
    set_option "ssl.${store,,}.password" "${text%%$'\n'*}"
  done
}

# next_jaas_token: moves the first token of `text` to `token`, skipping comments. A string gets double quotes.
next_jaas_token() {
  local blank=$'^([[:space:]]|//[^\n]*|/\\*([^*]|\\*+[^*/])*\\*+/)+'
  local word=$'^([{};=]|"([^"\\\\\n]|\\\\.)*"|\'[^\'\\\\\n]*\'|[^{};="\'/[:space:]]+)'
  [[ ! "$text" =~ $blank ]] || text="${text:${#BASH_REMATCH[0]}}"
  [[ "$text" =~ $word ]] || return 1
  token="${BASH_REMATCH[0]}" text="${text:${#BASH_REMATCH[0]}}"
  [[ "$token" == \'* ]] || return 0
  token="${token:1:-1}"
  token="\"${token//\"/'\"'}\""
}

# add_login_module SECTION CLASS WORD...
add_login_module() {
  [[ "$1" == ?(*.)KafkaServer ]] || return 0
  [[ "$2" == org.apache.kafka.common.security.*.@(Plain|Scram|OAuthBearer)LoginModule ]] ||
    fail "$jaas_file: $2 is not supported; use Kafka's login module for PLAIN, SCRAM or OAUTHBEARER"
  [[ "$*" != *\$\{*\}* ]] || fail "$jaas_file: \${...} is not supported; write the value itself"
  local module="${2##*.}"
  module="${module%LoginModule}"
  [[ -z "${login_modules[$1 ${module,,}]-}" ]] || fail "$jaas_file: $1 contains $2 twice; merge the entries"
  login_modules[$1 ${module,,}]="${*:2};"
  jaas_sections[$1]=yes
}

read_jaas_file() {
  local text token section='' words=()
  local malformed="$jaas_file is not a valid JAAS file: expected NAME { MODULE required OPTION=\"VALUE\" ...; };"
  read_text "$jaas_file" java.security.auth.login.config
  while next_jaas_token; do
    case "${section:+inside}:${#words[@]}:$token" in
      ':1:{') section="${words[0]//\"/}" words=() ;;
      'inside:0:}') section='' ;;
      ':0:;') ;;
      inside:[1-9]*([0-9]):\;) add_login_module "$section" "${words[@]}" && words=() ;;
      *:[{}\;]) fail "$malformed" ;;
      *) words+=("$token") ;;
    esac
  done
  [[ -z "$text$section${words[*]}" ]] || fail "$malformed"
}

# apply_jaas_file LISTENER: as in Kafka, the listener's option takes precedence over its section, and that over KafkaServer.
apply_jaas_file() {
  local mechanisms mechanism name module section="$1.KafkaServer"
  [[ -n "${jaas_sections[$section]-}" ]] || section=KafkaServer
  split_list mechanisms "${options[listener.name.$1.sasl.enabled.mechanisms]-${options[sasl.enabled.mechanisms]-}}"
  [[ ",${options[listeners],,}" == *[,[:space:]]"$1"://* ]] || split_list mechanisms "${options[sasl.mechanism.controller.protocol]-}"
  ((${#mechanisms[@]} > 0)) || fail "listener ${1^^} would use GSSAPI, which is not supported; set its SASL mechanisms"
  for mechanism in "${mechanisms[@],,}"; do
    name="listener.name.$1.$mechanism.sasl.jaas.config" module="${login_modules[$section ${mechanism%%-*}]-}"
    ! has_option "$name" || continue
    [[ -n "${jaas_sections[$section]-}" ]] || fail "$jaas_file has no section KafkaServer; add it, or set $name"
    [[ -z "$module" ]] || set_option "$name" "${module//\\/'\\'}"
  done
}

# Kafka also accepts single quotes in sasl.jaas.config.
requote_jaas_options() {
  local name text token value
  for name in "${!options[@]}"; do
    text="${options[$name]}" value=''
    [[ "$name" == *sasl.jaas.config && "$text" == *=*( )\'* ]] || continue
    while next_jaas_token; do value+="$token "; done
    set_option "$name" "$value$text"
  done
}

translate_security() {
  local listener
  reject_java_options
  read_jvm_arguments
  requote_jaas_options
  if [[ "${protocols[*]}" == *SSL* ]]; then
    read_secrets
  elif [[ -n "${KAFKA_SSL_KEYSTORE_FILENAME-}" ]]; then
    warn "KAFKA_SSL_KEYSTORE_FILENAME has no effect: no listener uses TLS"
  fi
  [[ -n "$jaas_file" ]] || return 0
  if [[ "${protocols[*]}" == *SASL* ]]; then read_jaas_file; else warn "$jaas_file has no effect: no listener uses SASL"; fi
  for listener in "${!protocols[@]}"; do [[ "${protocols[$listener]}" != SASL* ]] || apply_jaas_file "${listener,,}"; done
}
