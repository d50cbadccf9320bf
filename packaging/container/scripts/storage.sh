# shellcheck shell=bash
# Chooses the directories so that all data is in the user's volume, and formats them.

default_cluster_id=5L6g3nShT-eMCtK--X86sw # that of apache/kafka
usual_log_dirs=(/tmp/kafka-logs /tmp/kraft-combined-logs /var/lib/weir{/log,} /var/lib/kafka/data{/log,} /bitnami/kafka/data)
log_dirs=()
metadata_dir=''

is_mount_point() {
  local path
  path="$(realpath "$1")"
  grep -qF " ${path// /'\040'} " /proc/mounts
}

# The runtime names an anonymous volume with 64 random digits, and a new container does not get it.
is_persistent_volume() {
  local root target
  while read -r _ _ _ root target _; do
    [[ "$target" != "$1" || "$root" =~ /[0-9a-f]{64}(/|$) ]] || return 0
  done </proc/self/mountinfo
  return 1
}

# Prefers existing data, then a volume that the user has mounted.
default_log_dir() {
  local dir
  for dir in "${usual_log_dirs[@]}"; do
    [[ ! -f "$dir/meta.properties" ]] || { echo "$dir" && return; }
  done
  # The defaults of other images exist only if a volume provides them.
  for dir in /tmp/kafka-logs /tmp/kraft-combined-logs; do
    [[ ! -d "$dir" ]] || { echo "$dir" && return; }
  done
  if [[ -d /bitnami ]]; then
    echo /bitnami/kafka/data
  elif is_persistent_volume /var/lib/kafka/data && ! is_persistent_volume /var/lib/weir; then
    echo /var/lib/kafka/data
  else
    echo /var/lib/weir/log
  fi
}

# An empty cluster would look as if the data were lost.
reject_unused_data() {
  local dir used
  for dir in "${usual_log_dirs[@]}"; do
    [[ -f "$dir/meta.properties" ]] || continue
    for used in "${log_dirs[@]}"; do [[ ! "$used" -ef "$dir" ]] || continue 2; done
    fail "$dir has the data of a node, but $metadata_dir would start an empty one; set KAFKA_LOG_DIRS=$dir, or remove that data"
  done
}

require_writable() {
  local existing="$1"
  until [[ -e "$existing" ]]; do existing="$(dirname "$existing")"; done
  [[ -d "$existing" && -w "$existing" ]] ||
    fail "user $EUID cannot write to $existing, which belongs to user $(stat -c %u "$existing"); mount a writable volume at $1," \
      "change its owner, or run the container as that user"
  [[ ! -d "$1" ]] || for existing in "$1"/!(lost+found); do
    [[ -w "$existing" || ! -e "$existing" ]] ||
      fail "user $EUID cannot write to $existing, which belongs to user $(stat -c %u "$existing"); run chown -R $EUID on the volume"
  done
}

# Views, tables and certificates are normally stored beside the log directory, which may be outside the volume.
choose_state_dir() {
  if [[ -n "${options[weir.state.dir]-}" || -d "$1-state" ]]; then
    return 0
  elif [[ -d "$1" ]] && { [[ -d "$1/state" || ! -w "$1/.." ]] || is_mount_point "$1"; }; then
    set_option weir.state.dir "$1/state"
  elif [[ "$1" == /var/lib/@(weir|kafka/data)/log ]]; then
    set_option weir.state.dir "${1%/log}/state"
  fi
}

choose_directories() {
  local entries dir list="${options[log.dirs]:-${options[log.dir]-}}"
  if [[ -z "$list" ]]; then
    list="$(default_log_dir)"
    set_option log.dirs "$list"
  fi
  [[ "${options[process.roles]-}" != controller ]] || list="${options[metadata.log.dir]:-$list}"
  IFS=, read -r -a entries <<<"${list//$'\n'/ }"
  for dir in "${entries[@]##+( )}"; do
    dir="${dir%%+([ /])}"
    [[ -z "$dir" ]] || { require_writable "$dir" && log_dirs+=("$dir"); }
  done
  ((${#log_dirs[@]} > 0)) || fail "invalid value \"$list\" for log.dirs: expected a list of directories"
  metadata_dir="${options[metadata.log.dir]:-${log_dirs[0]}}"
  [[ -f "$metadata_dir/meta.properties" ]] || reject_unused_data
  choose_state_dir "${metadata_dir%/}"
}

format_directories() {
  local output id="${CLUSTER_ID-}"
  if [[ -f "$metadata_dir/meta.properties" ]]; then
    [[ -n "$id" ]] || return 0
  elif [[ -n "${options[controller.quorum.voters]-}${options[controller.quorum.bootstrap.servers]-}" ]]; then
    has_option node.id || has_option broker.id || fail "a node of a cluster needs an ID; set KAFKA_NODE_ID"
  fi
  # On success, the node repeats the warnings.
  output="$(weir format /dev/fd/3 --cluster-id="${id:-$default_cluster_id}" 2>&1 3< <(printf %s "$properties"))" && return 0
  echo "${output//\/dev\/fd\/3:+([0-9]): /}" >&2
  exit 2
}

# A volume that only Kafka has used must pass the checks of weir adopt. Unlike Weir, Kafka writes a date into meta.properties.
adopt_directories() {
  local own_files=("$metadata_dir"/weir-!(*[0-9]))
  [[ -f "$metadata_dir/__cluster_metadata-0/quorum-state" && ! -f "${own_files[0]}" ]] || return 0
  ! grep -q '^#.' "$metadata_dir/meta.properties" || weir adopt "${log_dirs[@]}" >&2 || exit 2
}
