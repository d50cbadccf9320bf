# Directories of clusters with features that are served, and with others. A part of tests/cli/run, which has says, holds and start.
# shellcheck shell=bash disable=SC2154

features() {
  "$weir" format --data-dir kafka >/dev/null
  cp "$here/golden/feature-unknown.checkpoint" kafka/log/bootstrap.checkpoint
  says "features that are not served" 1 "does not support: strange.version 1" "kafka-features.sh" -- "${serve[@]}" --data-dir kafka
  says "adopt with features that are not served" 1 "Weir cannot open this data yet" "downgrade --feature strange.version=0" -- "$weir" adopt --check kafka/log
  says "adopt with features that are not served, as JSON" 1 '"works":false' '"way_out":' -- "$weir" adopt --json kafka/log
  holds "adopt that fails leaves no note" test ! -e kafka/log/weir-adopted.txt
  cp "$here/golden/feature-above.checkpoint" kafka/log/bootstrap.checkpoint
  says "a feature's level that is not served" 1 "transaction.version 9" "supports 0 to 2" "newer version" -- "${serve[@]}" --data-dir kafka
  says "adopt with a level that is not served" 1 "transaction.version 9" "newer version" -- "$weir" adopt --check kafka/log
  cp "$here/golden/kafka-bootstrap.checkpoint" kafka/log/bootstrap.checkpoint
  says "adopt of a default Kafka's directory" 0 "share.version 1" "Weir can open this data" -- "$weir" adopt --check kafka/log
  if start kafka.log --data-dir kafka; then stop TERM; fi
}
