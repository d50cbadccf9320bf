// ~topics and ~groups: what the cluster tells of its topics and of those that read them.
//
// Owner    Lists. `cluster` outlives it.
// Bounds   each list asks every broker a handful of questions, however many topics there are, and each group two; at most
//          kGroupsMax groups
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

  // Errors: those of client::Cluster.
  Task<Result<engine::ViewRows>> topics();
  Task<Result<engine::ViewRows>> groups();

 private:
  using Offsets = std::map<client::PartitionKey, Offset>;
  // What is asked for seldom, or told by comparing.
  struct TopicState {
    std::optional<int64_t> retention_ms = -1;  // none: who asks may not know
    int64_t written = -1;                      // offsets of all partitions, when it was looked at last
    MonoTime sampled_at;
    MonoTime config_read_at;
  };
  // When a partition ended where.
  using Ends = std::deque<std::pair<TimestampMs, Offset>>;

  client::Patience patience() const;
  Task<Result<Offsets>> offsets(const std::vector<client::TopicPtr>* topics, int64_t mark);
  Task<Result<std::map<std::string, int64_t>>> sizes();
  Task<void> refresh_retention(const std::vector<client::TopicPtr>* topics);
  double rate_of(TopicState& known, int64_t written) const;
  void record_end_offsets(const Offsets& ends);
  int64_t lag_ms(const client::PartitionKey& partition, Offset committed) const;

  client::Cluster& cluster_;
  std::map<std::string, TopicState> topic_states_;
  std::map<client::PartitionKey, Ends> ends_;
};

}  // namespace weir::console
