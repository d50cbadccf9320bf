# Data directories with supported and unsupported feature levels. Sourced by tests/console/cli/run.
# shellcheck shell=bash disable=SC2154

features() {
  "$weir" format --data-dir kafka >/dev/null
  cp "$here/golden/feature-unknown.checkpoint" kafka/log/bootstrap.checkpoint
  says "unsupported features" 1 "does not support: strange.version 1" "kafka-features.sh" -- "${serve[@]}" --data-dir kafka
  says "adopt with unsupported features" 1 "Weir cannot open this data yet" "downgrade --feature strange.version=0" -- "$weir" adopt --check kafka/log
  says "adopt with unsupported features, as JSON" 1 '"works":false' '"way_out":' -- "$weir" adopt --json kafka/log
  holds "adopt that fails leaves no note" test ! -e kafka/log/weir-adopted.txt
  cp "$here/golden/feature-above.checkpoint" kafka/log/bootstrap.checkpoint
  says "an unsupported feature level" 1 "transaction.version 9" "supports 0 to 2" "newer version" -- "${serve[@]}" --data-dir kafka
  says "adopt with an unsupported level" 1 "transaction.version 9" "newer version" -- "$weir" adopt --check kafka/log
  cp "$here/golden/kafka-bootstrap.checkpoint" kafka/log/bootstrap.checkpoint
  says "adopt of a default Kafka directory" 0 "share.version 1" "Weir can open this data" -- "$weir" adopt --check kafka/log
  if start kafka.log --data-dir kafka; then stop_node TERM; fi
}
