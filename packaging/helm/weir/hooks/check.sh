# Runs before an upgrade or a rollback, and rejects one that would delete the pod of a registered broker.
# templates/hooks.yaml sets the variables in uppercase.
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

[[ "${INSTALLED_INSECURE:-$INSECURE}" == "$INSECURE" ]] ||
  fail "insecure cannot be changed, because restarted nodes could not reach the others; keep insecure=$INSTALLED_INSECURE"

# kubectl scale adds pods without changing INSTALLED_REPLICAS.
has_further_pod() { timeout 10 bash -c ': <"/dev/tcp/$0/9092"' "$NAME-$REPLICAS.$NAME.$NAMESPACE.svc" 2>/dev/null; }

if ! { has_credentials && read_brokers; }; then
  # It must remain possible to repair a cluster that is down.
  if [[ "${INSTALLED_REPLICAS:-$REPLICAS}" == "$REPLICAS" ]] && ! has_further_pod; then
    echo "replicas is unchanged"
    exit 0
  fi
  require_credentials
  fail "cannot change replicas to $REPLICAS: the brokers cannot be listed; check the cluster and the credentials, then try again"
fi

commands=()
for id in "${!fenced[@]}"; do
  ((id < REPLICAS)) ||
    commands=("  kubectl -n $NAMESPACE exec -it $NAME-0 -- weir cluster remove $id --throttle $THROTTLE$LOCAL_ACCESS" "${commands[@]}")
done
((${#commands[@]} == 0)) ||
  fail "cannot lower replicas to $REPLICAS: partitions on the other nodes would be lost; remove those nodes first:" "${commands[@]}"
echo "every registered broker keeps its pod"
