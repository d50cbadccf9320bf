# Runs after an upgrade or a rollback, and moves partitions to the nodes that were added since it last succeeded.
if ((REPLICAS <= ${BALANCED_REPLICAS:-$REPLICAS})); then
  echo "no nodes were added"
  exit 0
fi
require_credentials

await_brokers() {
  local id deadline=$((SECONDS + WAIT_SECONDS))
  while true; do
    id=0
    if read_brokers; then
      while [[ "${fenced[id]:-}" == false ]]; do id=$((id + 1)); done
    fi
    ((id < REPLICAS)) || return 0
    ((SECONDS < deadline)) || fail "node $id is not available after $WAIT_SECONDS s; see kubectl -n $NAMESPACE logs $NAME-$id" \
      "if the log says that the node was removed, delete the claim data-$NAME-$id and the pod; then repeat the upgrade"
    sleep 2
  done
}

# A plan omits a broker that the same upgrade is just restarting. The second pass includes it.
for _ in 1 2; do
  await_brokers
  weir cluster balance --yes --throttle "$THROTTLE" "${connection[@]}"
done
