// How fast copies are made that have yet to catch up (KIP-73): one for what this broker sends as leader, one for what it fetches.
//
// Owner    PartitionManager, which says what the metadata image says. Time comes in as an argument and never goes back.
// Shard    the broker shard.
// Holds    - a copy in sync is counted, so that both together stay below the rate, and never waits
//          - the rate is that of the whole window, or of as much of it as has passed, but at least one sample: no burst at first
#pragma once

#include <deque>
#include <map>
#include <string_view>
#include <vector>

#include "weir/metadata/image.h"
#include "weir/replication/partition.h"

namespace weir::replication {

class ReplicationQuota {
 public:
  struct Rule {
    int64_t bytes_per_second_max = INT64_MAX;
    int64_t samples = 11;
    Duration sample_length = 1s;
    Duration window() const { return sample_length * samples; }
  };
  void set_rule(const Rule& rule) { rule_ = rule; }

  // `replicas` as the topic's option has it: partition:broker,... or * for all; those of `self` count.
  void set_throttled_replicas(Uuid topic, std::string_view replicas, BrokerId self);
  void forget(Uuid topic) { throttled_.erase(topic); }
  bool is_throttled(const PartitionId& id) const;

  // Copied, of whatever partition: what is not marked does not count.
  void count(const PartitionId& id, size_t bytes, MonoTime now);
  // Whether the copy that `replica` makes of the partition, which is in `state`, must wait.
  bool must_wait(const PartitionId& id, const metadata::Partition* state, BrokerId replica, MonoTime now) const;
  double bytes_per_second(MonoTime now) const;

 private:
  struct ThrottledPartitions {
    bool all = false;
    std::vector<PartitionIndex> partitions;
  };
  struct Sample {
    MonoTime began;
    double bytes = 0;
  };

  Rule rule_;
  std::map<Uuid, ThrottledPartitions> throttled_;
  std::deque<Sample> samples_;
};

}  // namespace weir::replication
