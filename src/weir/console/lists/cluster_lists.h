// The ~topics and ~groups lists, read from the cluster.
//
// Owner: Lists. `cluster` must outlive it.
//
// Invariants: a list takes a few requests per broker, regardless of the number of topics and groups.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "weir/admin/record_times.h"
#include "weir/client/cluster.h"
#include "weir/client/partition_key.h"
#include "weir/engine/statement_result.h"

namespace weir::console {

class ClusterLists {
 public:
  explicit ClusterLists(client::Cluster& cluster) : cluster_(cluster) {}

  // Errors: propagates errors from client::Cluster.
  Task<Result<engine::ViewRows>> topics();
  Task<Result<engine::ViewRows>> groups();

 private:
  // Cached configuration, and the previous sample for computing the rate.
  struct TopicState {
    std::optional<int64_t> retention_ms = -1;  // nullopt if the caller may not describe the configuration
    int64_t written = -1;                      // the sum of the end offsets at the last sample
    MonoTime sampled_at;
    MonoTime config_read_at;
  };

  Task<void> refresh_retention(const std::vector<client::TopicPtr>* topics);
  double rate_of(TopicState& state, int64_t written) const;

  client::Cluster& cluster_;
  std::map<std::string, TopicState> topic_states_;
  admin::RecordTimes record_times_;
};

}  // namespace weir::console
