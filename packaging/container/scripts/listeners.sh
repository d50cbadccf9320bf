# shellcheck shell=bash
# Completes the listeners with the defaults of apache/kafka, and decides whether SQL and HTTP are reachable.

declare -A protocols=() # by listener name, including that of a remote controller
client_address=''       # of one client listener, not on loopback if possible; empty for a dedicated controller

is_loopback() { [[ "$1" == @(localhost:*|127.*|\[::1\]:*) ]]; }

# advertise_voter LISTENER: other nodes must use the address in the list of voters, because a container's host name may not resolve,
# and changes when the container is replaced.
advertise_voter() {
  local voters voter advertised="${options[advertised.listeners]-}"
  [[ ",${advertised^^}" != *[,[:space:]]"$1"://* ]] || return 0
  split_list voters "${options[controller.quorum.voters]-}"
  for voter in "${voters[@]}"; do
    [[ "${voter%%@*}" == "${options[node.id]-${options[broker.id]-}}" && "$voter" != *@?(0.0.0.0):* ]] || continue
    is_loopback "${voter#*@}" || set_option advertised.listeners "${advertised:+$advertised,}$1://${voter#*@}"
  done
}

set_default_listeners() {
  local entries entry listeners='' advertised="${options[advertised.listeners]-}"
  [[ "$advertised" != *://:* ]] || set_option advertised.listeners "${advertised//:\/\/:/://$HOSTNAME:}"
  [[ -z "${options[listeners]-}" ]] || return 0
  [[ -n "$advertised" ]] || set_option advertised.listeners PLAINTEXT://localhost:9092
  split_list entries "${options[advertised.listeners]}"
  for entry in "${entries[@]}"; do listeners+=",${entry%%://*}://:${entry##*:}"; done
  set_option listeners "${listeners#,}"
}

choose_listeners() {
  local entries entry name controllers
  set_default_listeners
  split_list controllers "${options[controller.listener.names]:-CONTROLLER}"
  for name in "${controllers[@]^^}"; do protocols[$name]=PLAINTEXT; done
  split_list entries "${options[listeners]}"
  for entry in "${entries[@]}"; do
    [[ "$entry" == ?*://*:* ]] || fail "invalid value \"$entry\" in listeners: expected NAME://host:port"
    name="${entry%%://*}" && name="${name^^}"
    if [[ -z "${protocols[$name]-}" ]]; then
      protocols[$name]="$name"
      if [[ -z "$client_address" ]] || is_loopback "$client_address"; then client_address="${entry#*://}"; fi
    elif [[ "$name" == "${controllers[0]^^}" ]]; then
      advertise_voter "$name"
    fi
  done
  split_list entries "${options[listener.security.protocol.map]-}"
  for entry in "${entries[@]^^}"; do
    [[ "$entry" == :* || -z "${protocols[${entry%%:*}]-}" ]] || protocols[${entry%%:*}]="${entry#*:}"
  done
  # Kafka's default is PLAINTEXT, and Weir's is the first listener.
  if [[ -n "${protocols[PLAINTEXT]-}" && -z "${options[inter.broker.listener.name]-}${options[security.inter.broker.protocol]-}" ]]; then
    set_option inter.broker.listener.name PLAINTEXT
  fi
}

# True if other containers already have unrestricted access to all data.
is_unrestricted() {
  local protocol
  for protocol in "${protocols[@]}"; do [[ "$protocol" == PLAINTEXT ]] || return 1; done
  [[ -z "${options[authorizer.class.name]-}" && -n "$client_address" ]] && ! is_loopback "$client_address"
}

# There, a port would be public without a mapping, and several nodes would compete for it.
is_host_network() { grep -Eq '^ *(docker|podman|cni-podman)0:' /proc/net/dev; }

is_port_in_use() { grep -Eqs ":$(printf %04X "$1") 0+:0000 0A" /proc/net/tcp /proc/net/tcp6; }

# choose_service_listener OPTION PORT: without the option, the node takes the next free port on loopback.
choose_service_listener() {
  if has_option "$1"; then
    return 0
  elif [[ "${options[listeners]}," == *:"$2"[!0-9]* ]]; then
    warn "$1 is disabled because a Kafka listener uses port $2; set it to another port"
    set_option "$1" ''
  elif is_unrestricted && ! is_host_network && ! is_port_in_use "$2"; then
    set_option "$1" "0.0.0.0:$2"
  fi
}
