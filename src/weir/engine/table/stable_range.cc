#include "weir/engine/table/stable_range.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/core.h>

#include "weir/client/admin.h"
#include "weir/protocol/fetch.h"

namespace weir::engine {
namespace {

constexpr Duration kStableRangeTimeMax = 5s;
constexpr int16_t kFetchWithTopicIds = 13;

// Unlike ListOffsets, a Fetch checks the topic's ID and returns both offsets. A partition after the last one must not exist.
std::map<BrokerId, protocol::FetchRequest> stable_range_requests(const StableRange& known) {
  std::map<BrokerId, protocol::FetchRequest> requests;
  for (const client::Partition& partition : known.topic->partitions) {
    protocol::FetchRequest& request = requests[partition.leader];
    if (request.topics.empty()) {
      request.max_bytes = 1;
      request.isolation_level = static_cast<int8_t>(client::Isolation::kReadCommitted);
      request.topics.push_back({.topic_id = known.topic->id});
      request.topics.front().partitions.push_back(
          {.partition = PartitionIndex(static_cast<int32_t>(known.ends.size())), .fetch_offset = Offset(0)});
    }
    request.topics.front().partitions.push_back({.partition = partition.index,
                                                 .current_leader_epoch = partition.leader_epoch,
                                                 .fetch_offset = streams::end_offset_of(known.ends, partition.index)});
  }
  return requests;
}

// Returns false if anything but the offsets may have changed.
Task<bool> update_stable_range(client::Cluster* cluster, rpc::Lane lane, StableRange* range, client::Patience patience) {
  WEIR_ASSERT(range->starts.size() == range->ends.size() && !range->ends.empty(), range->starts.size(), range->ends.size());
  size_t updated = 0;
  for (auto& [id, request] : stable_range_requests(*range)) {
    const Result<client::ConnectionPtr> leader = co_await cluster->broker(id, lane, patience);
    if (!leader || (*leader)->version_of(protocol::ApiKey::kFetch).value_or(0) < kFetchWithTopicIds) co_return false;
    const Result<protocol::FetchResponse> response = co_await (*leader)->call(std::move(request), patience);
    if (!response || response->responses.size() != 1) co_return false;
    for (const auto& partition : response->responses.front().partitions) {
      const auto index = static_cast<size_t>(partition.partition_index.value());
      const bool exists = index < range->ends.size();
      if (partition.error_code != (exists ? ErrorCode::kNone : ErrorCode::kUnknownTopicOrPartition)) co_return false;
      if (!exists) continue;
      range->starts[index] = partition.log_start_offset;
      range->ends[index] = partition.last_stable_offset;
      ++updated;
    }
  }
  co_return updated == range->ends.size();
}

}  // namespace

bool StableRange::continues(const StableRange& earlier) const {
  return earlier.topic != nullptr && topic->id == earlier.topic->id && starts == earlier.starts &&
         std::ranges::equal(ends, earlier.ends, std::ranges::greater_equal());
}

Task<Result<StableRange>> read_stable_range(client::Cluster* cluster, rpc::Lane lane, std::string topic, StableRange earlier,
                                            runtime::StopToken stop) {
  const auto patience = [&] {
    return client::Patience{Deadline::at(cluster->environment().executor.now() + kStableRangeTimeMax), stop};
  };
  if (earlier.topic != nullptr) {
    const bool is_current = co_await update_stable_range(cluster, lane, &earlier, patience());
    if (is_current) co_return earlier;
  }
  // A new leader responds to ListOffsets only once its high watermark is current.
  StableRange range;
  cluster->forget(topic);
  WEIR_CO_TRY(range.topic, co_await cluster->topic(topic, patience()));
  client::Admin admin(*cluster);
  for (const auto& [mark, offsets] : {std::pair(client::kEarliest, &range.starts), std::pair(client::kLatest, &range.ends)}) {
    WEIR_CO_TRY(const auto listed, co_await admin.list_offsets(topic, {}, mark, patience(), client::Isolation::kReadCommitted));
    for (const client::PartitionOffset& one : listed) offsets->push_back(one.offset);
    if (offsets->empty() || offsets->size() != range.topic->partitions.size())
      co_return fail(ErrorCode::kUnavailable, fmt::format("the partitions of topic \"{}\" are changing", topic));
  }
  co_return range;
}

}  // namespace weir::engine
