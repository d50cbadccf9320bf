// The ~topics and ~groups lists, read from the cluster.
//
// Owner: Lists. `cluster` must outlive it.
//
// Invariants: a list takes a few requests per broker, regardless of the number of topics, and two per group. At most kGroupsMax
// groups are listed.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "weir/client/admin_groups.h"
#include "weir/client/cluster.h"
#include "weir/client/partition_key.h"
#include "weir/engine/engine.h"

namespace weir::console {

using runtime::Task;

class ClusterLists {
 public:
  static constexpr size_t kGroupsMax = 200;

  explicit ClusterLists(client::Cluster& cluster) : cluster_(cluster) {}

  // Errors: propagates errors from client::Cluster.
  Task<Result<engine::ViewRows>> topics();
  Task<Result<engine::ViewRows>> groups();

 private:
  using Offsets = std::map<client::PartitionKey, Offset>;
  // Cached configuration, and the previous sample for computing the rate.
  struct TopicState {
    std::optional<int64_t> retention_ms = -1;  // nullopt if the caller may not describe the configuration
    int64_t written = -1;                      // the sum of the end offsets at the last sample
    MonoTime sampled_at;
    MonoTime config_read_at;
  };
  // Samples of a partition's end offset, with their times.
  using Ends = std::deque<std::pair<TimestampMs, Offset>>;

  client::Patience patience() const;
  Task<Result<Offsets>> offsets(const std::vector<client::TopicPtr>* topics, int64_t mark);
  Task<Result<std::map<std::string, int64_t>>> sizes();
  Task<void> refresh_retention(const std::vector<client::TopicPtr>* topics);
  double rate_of(TopicState& state, int64_t written) const;
  void record_end_offsets(const Offsets& ends);
  int64_t lag_ms(const client::PartitionKey& partition, Offset committed) const;

  client::Cluster& cluster_;
  std::map<std::string, TopicState> topic_states_;
  std::map<client::PartitionKey, Ends> ends_;
};

}  // namespace weir::console
