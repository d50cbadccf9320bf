# Runs before an upgrade or a rollback, and rejects one that would delete the pod of a registered broker.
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
