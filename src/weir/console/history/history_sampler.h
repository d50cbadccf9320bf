// Turns successive snapshots of a cluster into the values of the history. Performs no I/O.
//
// Invariants: a value to which an unknown offset would contribute is unknown, and never too low.
#pragma once

#include <map>

#include "weir/admin/groups.h"
#include "weir/console/history/history_file.h"

namespace weir::console {

class HistorySampler {
 public:
  static constexpr size_t kTopicsMax = 10'000;
  static constexpr size_t kSubscriptionsMax = 5'000;  // pairs of a group and a topic

  // `ends` has the end offsets of the snapshot's topics.
  HistoryValues sample(const admin::GroupsSnapshot& snapshot, const admin::PartitionOffsets& ends);
  // Whether the last sample has reached a limit.
  bool is_truncated() const { return is_truncated_; }

 private:
  // A sum of offsets, and what it was taken over.
  struct Position {
    Uuid topic_id = {};
    size_t committed_partitions = 0;
    int64_t sum = 0;
  };
  void add_topics(const std::vector<client::TopicPtr>& topics, const admin::PartitionOffsets& ends, HistoryValues& values);
  void add_groups(const admin::GroupsSnapshot& snapshot, HistoryValues& values);

  std::map<HistorySeries, Position> positions_;
  bool has_sample_ = false;
  bool is_truncated_ = false;
};

}  // namespace weir::console
