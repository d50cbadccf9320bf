// Sets of partitions in modern groups. Topics are identified by ID, because a name can be reused by a new topic.
#pragma once

#include <algorithm>
#include <iterator>
#include <vector>

#include "weir/base/ids.h"
#include "weir/base/uuid.h"

namespace weir::coordinator::modern {

struct TopicPartition {
  Uuid topic;
  PartitionIndex partition;
  friend constexpr auto operator<=>(const TopicPartition&, const TopicPartition&) = default;
};

// A sorted list of partitions without duplicates.
using Partitions = std::vector<TopicPartition>;

inline bool contains(const Partitions& all, const TopicPartition& one) { return std::ranges::binary_search(all, one); }

void sort_unique(auto& list) {
  std::ranges::sort(list);
  const auto duplicates = std::ranges::unique(list);
  list.erase(duplicates.begin(), duplicates.end());
}

// Converts from the {topic_id, partitions} rows of a message or record.
template <typename Rows>
Partitions flatten(const Rows& rows) {
  Partitions all;
  for (const auto& row : rows) {
    for (const PartitionIndex partition : row.partitions) all.push_back({row.topic_id, partition});
  }
  sort_unique(all);
  return all;
}

// Converts to {topic_id, partitions} rows, one per topic.
template <typename Row>
std::vector<Row> by_topic(const Partitions& partitions) {
  std::vector<Row> rows;
  for (const TopicPartition& one : partitions) {
    if (rows.empty() || rows.back().topic_id != one.topic) rows.emplace_back().topic_id = one.topic;
    rows.back().partitions.push_back(one.partition);
  }
  return rows;
}

}  // namespace weir::coordinator::modern
