# weir cluster and weir quota on a single node (tests/broker/cluster covers several). Sourced by tests/console/cli/run.
# shellcheck shell=bash disable=SC2154

clustered() {  # --bootstrap-server ADDRESS
  local at=("$@")
  says "cluster" 0 "NODE" "localhost:$port" "broker, active controller" -- "$weir" cluster "${at[@]}"
  says "cluster as JSON" 0 '"not_in_sync":[]' '"topics_with_fewer":[]' '"leader":true' -- "$weir" cluster --json "${at[@]}"
  says "cluster wait" 0 "all replicas are in sync" -- "$weir" cluster wait --timeout "${wait_seconds}s" "${at[@]}"
  says "cluster balance" 0 "nothing to do" -- "$weir" cluster balance "${at[@]}"
  says "cluster balance with too few brokers" 2 "--replicas 3 exceeds the number of available brokers (1)" -- "$weir" cluster balance --replicas 3 "${at[@]}"
  says "cluster balance with a throttle and no moves" 0 "nothing to do" -- "$weir" cluster balance --throttle 50m "${at[@]}"
  says "a throttle without its unit" 2 "--throttle" "below the minimum of 1024 bytes per second" -- "$weir" cluster remove 1 --throttle 50 "${at[@]}"
  says "more replicas than brokers" 2 "--replicas 3 exceeds" -- "$weir" cluster balance --replicas 3 "${at[@]}"
  says "cluster remove of the last voter" 1 "cannot remove node 1: it is the only voter" "--join" -- "$weir" cluster remove 1 --yes "${at[@]}"
  says "cluster remove of an unknown node" 2 "node 7 does not exist; the cluster's brokers are 1" -- "$weir" cluster remove 7 --yes "${at[@]}"
  says "cluster shows features and disks" 0 "features group.version" "LOG DIRECTORY" -- "$weir" cluster "${at[@]}"
  says "quota set --mutations" 0 "set 1 quota for client new" -- "$weir" quota set --client new --mutations 5 "${at[@]}"
  says "quota list" 0 '{"client-id":"new","controller_mutation_rate":5}' -- "$weir" quota list --json "${at[@]}"
}
