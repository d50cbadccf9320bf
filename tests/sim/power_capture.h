// Change capture in scenario "power": connect::SourceTask reads a model of a replication slot, which numbers its changes from 0
// and discards those that are confirmed.
//
// Invariants: every change is in the topic exactly once and in order. The source never restarts below a confirmed position.
#pragma once

#include "power_load.h"

namespace weir::sim {

class CaptureLoad final : public PowerLoad {
 public:
  explicit CaptureLoad(const RunRequest& request) : PowerLoad("capture", request) {}

  uint64_t acknowledged() const override { return confirmed_; }
  using PowerLoad::power_cycle;

 private:
  class SlotConnector;

  runtime::Task<void> run(client::Cluster* cluster) override;

  // The slot has the changes from `confirmed_` to before `end_`.
  uint64_t confirmed_ = 0;
  uint64_t end_ = 0;
};

}  // namespace weir::sim
