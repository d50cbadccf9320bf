# The harness of shell tests: reserves ports, waits for conditions, and starts and stops nodes.
#
# The functions read $weir, the program, and $port, the node's first port. $broker is the ID of the running node's process.
# shellcheck shell=bash disable=SC2154

support=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
wait_seconds=180  # only detects a hang
broker=''

# Prints the first of four consecutive ports (clients, controller, HTTP, PostgreSQL), which stay reserved until the script exits.
reserve_ports() { python3 -BS "$support/reserve-ports" 4 $$; }

# eventually COMMAND...: runs the command until it succeeds.
eventually() {
  local deadline=$((SECONDS + wait_seconds)) interval_ms=5
  until "$@"; do
    if ((SECONDS > deadline)); then
      echo "timed out after $wait_seconds s waiting for: $*" >&2
      return 1
    fi
    sleep "${interval_ms}e-3"
    ((interval_ms >= 200)) || interval_ms=$((interval_ms * 6 / 5))
  done
}

# http_get PATH [HEADER...]: prints the node's response, including its headers.
http_get() (
  exec 2>/dev/null 3<>"/dev/tcp/127.0.0.1/$((port + 2))" || exit
  printf '%s\r\n' "GET $1 HTTP/1.1" 'Host: localhost' 'Connection: close' "${@:2}" '' >&3
  timeout "$wait_seconds" cat <&3
)

has_exited() { ! kill -0 "$1" 2>/dev/null; }

# startup_has_ended LOG: the node is ready or has exited.
startup_has_ended() {
  has_exited "$broker" && return 0
  [[ "$(<"$1")" == *' is ready in '* ]] && [[ "$port" == 0 || "$(http_get /readyz)" == *'200 OK'* ]]
}

# start_node LOG ARGUMENT...: runs `weir serve` and returns when it is ready. If it does not start, prints its log and fails.
#
# The node derives its other listeners from --port; with port=0, the kernel chooses them all. Nothing expires, however old it is.
start_node() {
  local log=$1 options=(--override log.retention.ms=-1 --override offsets.retention.minutes=2147483647)
  shift
  ((port == 0)) || options+=(--override "weir.http.listener=127.0.0.1:$((port + 2))")
  : >"$log"  # before the process starts, so that an earlier start's lines are never read
  "$weir" serve --port "$port" "${options[@]}" "$@" >>"$log" 2>&1 &
  broker=$!
  eventually startup_has_ended "$log" && ! has_exited "$broker" && return 0
  stop_node KILL
  echo "the node did not start" >&2
  print_logs "$log" >&2
  return 1
}

# stop_node SIGNAL: returns the node's exit status, or 0 after KILL or if no node runs.
stop_node() {
  local pid=$broker
  broker=''
  [[ -n "$pid" ]] || return 0
  kill "-$1" "$pid" || true
  eventually has_exited "$pid" || kill -KILL "$pid"
  wait "$pid" || { local status=$? && [[ "$1" == KILL ]] || return "$status"; }
} 2>/dev/null

# print_logs LOG...: prints the name and the end of each.
print_logs() { tail -v -n 30 "$@"; }
