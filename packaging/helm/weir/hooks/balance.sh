# Runs after an upgrade or a rollback, and moves partitions to the nodes that were added since it last succeeded.
if ((REPLICAS <= ${BALANCED_REPLICAS:-$REPLICAS})); then
  echo "no nodes were added"
  exit 0
fi
require_credentials

for ((id = 0; id < REPLICAS; id++)); do
  until read_brokers && [[ "${fenced[id]:-}" == false ]]; do
    ((SECONDS < WAIT_SECONDS)) || fail "node $id did not join within $WAIT_SECONDS s; see kubectl -n $NAMESPACE logs $NAME-$id" \
      "if it was removed earlier, delete the PersistentVolumeClaim data-$NAME-$id and the pod; then repeat the upgrade"
    sleep 2
  done
done
weir cluster wait --timeout "${WAIT_SECONDS}s" "${connection[@]}"
exec weir cluster balance --yes --throttle "$THROTTLE" "${connection[@]}"
