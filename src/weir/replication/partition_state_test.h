// Test helpers that build partition metadata.
#pragma once

#include <initializer_list>
#include <vector>

#include "weir/metadata/image.h"

namespace weir::replication::testing {

inline std::vector<BrokerId> brokers(std::initializer_list<int32_t> ids) {
  std::vector<BrokerId> brokers;
  for (const int32_t id : ids) brokers.push_back(BrokerId(id));
  return brokers;
}

// Replicas 1, 2 and 3, led by 1 in leader epoch 5.
inline metadata::Partition partition_state(std::initializer_list<int32_t> isr, int32_t partition_epoch = 0) {
  metadata::Partition state;
  state.replicas = brokers({1, 2, 3});
  state.isr = brokers(isr);
  state.leader = BrokerId(1);
  state.leader_epoch = LeaderEpoch(5);
  state.partition_epoch = partition_epoch;
  return state;
}

constexpr MonoTime at(Duration since_start) { return MonoTime{} + since_start; }

}  // namespace weir::replication::testing
