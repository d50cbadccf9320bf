# The start of both hook scripts. templates/hooks.yaml sets the variables in uppercase.
set -euo pipefail

credentials=/etc/weir/admin/client.properties
connection=(--bootstrap-server "$SEEDS")
[[ "$INSECURE" == true ]] || connection+=(--command-config "$credentials")

fail() {
  printf '%s\n' "$@" >&2
  exit 1
}

has_credentials() { [[ "$INSECURE" == true || -s "$credentials" ]]; }

require_credentials() {
  has_credentials || fail "changing replicas requires the Secret $ADMIN_SECRET; create it from the output of weir user add admin:" \
    "  kubectl -n $NAMESPACE create secret generic $ADMIN_SECRET --from-file=client.properties=admin.properties"
}

# Fills the array `fenced` with true or false at the ID of each registered broker. Fails unless the cluster has a quorum.
read_brokers() {
  local rest pattern='\{"id":([0-9]+),[^{]*"fenced":(true|false)(.*)'
  fenced=()
  # With unresponsive brokers, the command could outlast Helm's timeout.
  rest="$(timeout 120 weir cluster --json "${connection[@]}")" || return 1
  while [[ "$rest" =~ $pattern ]]; do
    fenced[BASH_REMATCH[1]]="${BASH_REMATCH[2]}"
    rest="${BASH_REMATCH[3]}"
  done
  ((${#fenced[@]} > 0))
}
