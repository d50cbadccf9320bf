// Throttles replicas that are catching up (KIP-73). A broker has one quota for the data that it sends as a leader and one for the
// data that it fetches as a follower.
//
// Owner: PartitionManager, which passes on the configuration. The caller supplies the current time, which never decreases.
//
// Shard: the broker shard.
//
// Invariants:
// - The traffic of an in-sync replica counts toward the rate but is never delayed.
// - The rate is averaged over the elapsed part of the window, and over at least one sample, so there is no initial burst.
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

  // `replicas` is the value of the topic option: "partition:broker,..." or "*". Only the entries for `self` apply.
  void set_throttled_replicas(Uuid topic, std::string_view replicas, BrokerId self);
  void remove_topic(Uuid topic) { throttled_.erase(topic); }
  bool is_throttled(const PartitionId& id) const;

  // Records replicated bytes. Partitions that are not throttled are ignored.
  void count(const PartitionId& id, size_t bytes, MonoTime now);
  // Whether `replica` must wait before it replicates more of the partition, whose metadata is `state`.
  bool should_throttle(const PartitionId& id, const metadata::Partition* state, BrokerId replica, MonoTime now) const;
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
