# shellcheck shell=bash
# Collects the node's options from mounted files and environment variables.

properties=''         # the node's configuration file, in which the last line for an option applies
declare -A options=() # the values that will apply, including those of WEIR_* variables
declare -A is_fixed=() # the options that WEIR_* variables set

remember() {
  local value="${2#"${2%%[![:space:]]*}"}"
  [[ -n "${is_fixed[$1]-}" ]] || options[$1]="${value%"${value##*[![:space:]]}"}"
}

# set_option NAME VALUE: as in apache/kafka, the value may contain the escapes and continuation lines of a properties file.
set_option() {
  local value="${2//$'\r\n'/$'\n'}" continuation=$'\\\\\n[ \t]*'
  while [[ "$value" =~ $continuation ]]; do value="${value/"${BASH_REMATCH[0]}"/}"; done
  value="${value%$'\n'}"
  remember "$1" "$value"
  properties+="$1=${value//$'\n'/'\n'}"$'\n'
  [[ "$value" != *\\ ]] || properties+=$'\n'
}

has_option() { [[ -n "${options[$1]+set}" ]]; }

# split_list ARRAY TEXT: splits a list of words at its commas.
split_list() { read -r -a "$1" <<<"${2//[,$'\n']/ }"; }

# read_text FILE WHAT: sets `text`.
read_text() {
  [[ -f "$1" && -r "$1" ]] || fail "cannot read $1 ($2); mount it as a file that user $EUID can read"
  ! IFS= read -r -d '' text <"$1" || fail "$1 ($2) is not a UTF-8 text file"
  text="${text#$'\xef\xbb\xbf'}"
  text="${text//$'\r\n'/$'\n'}"
}

read_file() {
  local text line entry='^[[:space:]]*([^=:[:space:]]+)[[:space:]]*[=:]?(.*)$'
  [[ -x "${1%/*}" || ! -e "${1%/*}" ]] || fail "cannot open ${1%/*}; make it accessible to user $EUID"
  [[ -e "$1" || -L "$1" ]] || return 0
  read_text "$1" "the configuration"
  properties+="$text"$'\n\n'
  # shellcheck disable=SC2162 # without -r, read joins continuation lines and removes the backslashes of escapes
  while read line; do
    [[ ! "$line" =~ $entry ]] || remember "${BASH_REMATCH[1]}" "${BASH_REMATCH[2]}"
  done < <(printf '%s\n\n' "$text" | sed 's/^[[:space:]]*//; /^[#!]/d')
}

# set_variable NAME VALUE: in the name, _ stands for a dot, __ for an underscore and ___ for a hyphen.
set_variable() {
  local name="${1//___/-}"
  name="${name//_/.}"
  name="${name//../_}"
  [[ -z "$name" ]] || set_option "${name,,}" "$2"
}

# Kubernetes sets such variables for each Service whose name starts with "kafka" or "weir".
is_service_link() { [[ "$1" =~ ^[A-Z0-9_]+_(SERVICE_(HOST|PORT[A-Z0-9_]*)=|PORT=(tcp|udp|sctp)://|PORT_[0-9]+_(TCP|UDP|SCTP)) ]]; }

read_environment() {
  local entries entry name ignored=()
  # Unlike the shell's variables, this includes names with dots and hyphens.
  mapfile -d '' entries </proc/$$/environ
  for entry in "${entries[@]}"; do
    name="${entry%%=*}"
    [[ "$name" != KAFKA_CFG_* ]] || set_variable "${name#KAFKA_CFG_}" "${entry#*=}"
  done
  for entry in "${entries[@]}"; do
    name="${entry%%=*}"
    if [[ "$name" =~ ^(KAFKA|WEIR)_ ]] && is_service_link "$entry"; then
      unset "$name"
      continue
    fi
    case "$name" in
      KAFKA_CFG_* | KAFKA_VERSION | KAFKA_HOME | KAFKA_LOG4J_ROOT_LOGLEVEL) ;;
      KAFKA_OPTS | KAFKA_SSL_@(KEY|TRUST)STORE_@(FILENAME|CREDENTIALS) | KAFKA_SSL_KEY_CREDENTIALS) ;; # see security.sh
      KAFKA_*_OPTS | KAFKA_JMX_* | KAFKA_LOG4J_* | KAFKA_TOOLS_LOG4J_* | JMX_PORT) ignored+=("$name") ;;
      KAFKA_*) set_variable "${name#KAFKA_}" "${entry#*=}" ;;
      WEIR_?*)
        name="${name#WEIR_}" && name="${name//_/.}" && name="${name,,}"
        [[ "$name" != @(http.listener|postgres.listener|state.dir) ]] || name="weir.$name"
        remember "$name" "${entry#*=}"
        is_fixed[$name]=yes
        ;;
    esac
  done
  ((${#ignored[@]} == 0)) || warn "ignoring ${ignored[*]}: Weir has no JVM, JMX or Log4j; its metrics are at /metrics over HTTP"
}

# The node would warn that it ignores them.
hide_kafka_variables() { unset "${!KAFKA_@}"; }
