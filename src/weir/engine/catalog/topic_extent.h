// Which records a topic has at one moment.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/context.h"

namespace weir::engine {

struct TopicExtent {
  bool exists() const { return !ends.empty(); }
  // `from` are offsets by partition, and may be fewer.
  bool has_records(const std::vector<int64_t>& from = {}) const;

  Uuid id = {};
  std::vector<int64_t> starts = {};  // by partition
  std::vector<int64_t> ends = {};
};

inline constexpr Duration kTopicExtentTimeMax = 10s;

// `position` is client::kEarliest or client::kLatest. With `is_stable`, the latter stops at an open transaction.
Task<Result<std::vector<int64_t>>> read_topic_offsets(EngineContext* context, std::string topic, int64_t position,
                                                      bool is_stable = false);
Task<Result<TopicExtent>> read_topic_extent(EngineContext* context, std::string topic);
// The records that a query reads now. The marker of a COPY that has just completed may still be on its way.
Task<Result<TopicExtent>> committed_extent(EngineContext* context, std::string topic, runtime::StopToken stop);

}  // namespace weir::engine
