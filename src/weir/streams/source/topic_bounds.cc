#include "weir/streams/source/topic_bounds.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/client/admin.h"
#include "weir/client/consumer.h"
#include "weir/client/epoch_ends.h"

namespace weir::streams {

namespace {

constexpr Duration kUnreadablePollInterval = 20ms;

Result<LogPositions> checked_resume_offsets(const InputGap& input, const std::map<int32_t, int64_t>& offsets) {
  const std::string& topic = input.topic.name;
  LogPositions positions;
  for (const auto& [index, offset] : offsets) {
    const PartitionIndex partition(index);
    if (!input.gap.next.contains(partition))
      return fail(ErrorCode::kInvalidArgument, fmt::format("topic \"{}\" has no gap in partition {}", topic, index));
    const PartitionBounds& bounds = input.topic.partitions.at(partition);
    if (Offset(offset) < bounds.start || Offset(offset) > bounds.end) {
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("offset {} is out of range: partition {} of topic \"{}\" starts at {} and ends at {}", offset,
                              index, topic, bounds.start, bounds.end));
    }
    positions[partition].next = Offset(offset);
  }
  for (const auto& [partition, next] : input.gap.next) {
    if (!positions.contains(partition))
      return fail(ErrorCode::kInvalidArgument, fmt::format("missing offset for partition {} of topic \"{}\"", partition, topic));
  }
  return positions;
}

// The records before an unreadable one have been processed.
Result<LogPositions> checked_past_unreadable(const InputGap& input, LogPositions positions) {
  for (const auto& [partition, stuck] : input.gap.next) {
    if (!input.is_unreadable || positions.at(partition).next > stuck.next) continue;
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("choose a position after the unreadable offset {} in partition {} of topic \"{}\"; weir tier check "
                            "lists the offsets of lost objects",
                            stuck.next, partition, input.topic.name));
  }
  return positions;
}

Task<Result<bool>> has_storage_error_at(client::Consumer& consumer, runtime::Executor& executor, client::PartitionKey key,
                                        Offset offset, client::Patience patience) {
  consumer.assign(key.topic, key.index, {client::Start::Kind::kOffset, offset.value()});
  while (executor.now() < patience.deadline.when) {
    const auto batch = co_await consumer.poll({Deadline::at(executor.now() + kUnreadablePollInterval), patience.stop});
    if (!batch && batch.error().code() == ErrorCode::kCancelled) co_return fail(batch.error());
    if (!batch || *batch || consumer.position(key.topic, key.index) > offset) co_return false;
    const std::optional<Error> stall = consumer.stall(Duration(0));
    if (stall && stall->code() == ErrorCode::kKafkaStorageError) co_return true;
  }
  co_return fail(ErrorCode::kRequestTimedOut, fmt::format("timed out reading offset {} of {}-{}", offset, key.topic, key.index));
}

}  // namespace

Task<Result<TopicBounds>> read_topic_ends(client::Cluster* cluster, std::string topic, LogPositions positions,
                                          client::Patience patience) {
  WEIR_CO_TRY(client::TopicPtr metadata, co_await cluster->topic(topic, patience));
  std::vector<PartitionIndex> partitions;
  for (const auto& [partition, position] : positions) {
    if (metadata->partition(partition) != nullptr) partitions.push_back(partition);
  }
  std::vector<client::PartitionOffset> ends;
  if (!partitions.empty()) {
    client::Admin admin(*cluster);
    WEIR_CO_TRY(ends, co_await admin.list_offsets(topic, std::move(partitions), client::kLatest, patience));
    WEIR_CO_TRY(metadata, co_await cluster->topic(topic, patience));  // it may have been refreshed
  }
  TopicBounds bounds{.name = topic, .id = metadata->id, .partition_count = metadata->partitions.size()};
  std::map<PartitionIndex, LeaderEpoch> epochs;
  for (const client::PartitionOffset& end : ends) {
    const client::Partition* const partition = metadata->partition(end.partition);
    if (partition == nullptr) continue;
    const LeaderEpoch current = std::max(end.leader_epoch, partition->leader_epoch);
    bounds.partitions[end.partition] = {.end = end.offset, .leader_epoch = current};
    // The high watermark of a new leader may lag, but the end of an epoch does not.
    const LogPosition& position = positions.at(end.partition);
    const bool is_in_doubt = position.epoch < current || (position.epoch == current && end.offset < position.next);
    if (position.epoch != kNoLeaderEpoch && is_in_doubt) epochs[end.partition] = position.epoch;
  }
  const auto epoch_ends = co_await client::find_epoch_ends(cluster, metadata, std::move(epochs), patience);
  if (!epoch_ends) {
    cluster->forget(topic);
    co_return fail(epoch_ends.error());
  }
  for (const auto& [partition, found] : *epoch_ends) bounds.partitions.at(partition).epoch_end = {found.end, found.epoch};
  co_return bounds;
}

Task<Result<std::optional<InputGap>>> find_input_gap(client::Cluster* cluster, std::string topic, Uuid id, LogPositions positions,
                                                     client::Patience patience) {
  if (positions.empty()) co_return std::optional<InputGap>();
  cluster->forget(topic);
  const Result<client::TopicPtr> metadata = co_await cluster->topic(topic, patience);
  if (!metadata && metadata.error().code() == ErrorCode::kUnknownTopicOrPartition) co_return std::optional<InputGap>();
  if (!metadata) co_return fail(metadata.error());
  // As in TopicConsumer, partitions that were added start at offset 0.
  for (int32_t index = positions.rbegin()->first.value() + 1; index < std::ssize((*metadata)->partitions); ++index)
    positions[PartitionIndex(index)].next = Offset(0);
  std::erase_if(positions, [](const auto& one) { return one.second.next == kNoOffset; });
  LogPositions all = positions;
  for (const client::Partition& partition : (*metadata)->partitions) all.try_emplace(partition.index);
  WEIR_CO_TRY(TopicBounds bounds, co_await read_topic_ends(cluster, topic, std::move(all), patience));
  client::Admin admin(*cluster);
  WEIR_CO_TRY(const auto starts, co_await admin.list_offsets(topic, {}, client::kEarliest, patience));
  for (const client::PartitionOffset& start : starts) {
    if (const auto found = bounds.partitions.find(start.partition); found != bounds.partitions.end())
      found->second.start = start.offset;
  }
  std::optional<TopicGap> gap = gap_between(id, positions, bounds);
  if (!gap) co_return std::optional<InputGap>();
  co_return std::optional(InputGap{std::move(bounds), std::move(*gap)});
}

Task<Result<std::optional<InputGap>>> find_unreadable_gap(client::Cluster* cluster, std::string topic, LogPositions positions,
                                                          ResumePosition from, client::Patience patience) {
  if (from.kind == ResumePosition::Kind::kOffsets)
    std::erase_if(positions, [&](const auto& one) { return !from.offsets.contains(one.first.value()); });
  if (positions.empty()) co_return std::optional<InputGap>();
  Result<TopicBounds> bounds = co_await read_topic_ends(cluster, topic, positions, patience);
  if (!bounds && bounds.error().code() == ErrorCode::kUnknownTopicOrPartition) co_return std::optional<InputGap>();
  if (!bounds) co_return fail(bounds.error());
  client::Admin admin(*cluster);
  WEIR_CO_TRY(const auto starts, co_await admin.list_offsets(topic, {}, client::kEarliest, patience));
  InputGap input{std::move(*bounds), {}, true};
  for (const client::PartitionOffset& start : starts) {
    const auto found = input.topic.partitions.find(start.partition);
    if (found == input.topic.partitions.end()) continue;
    found->second.start = start.offset;
    const Offset next = std::max(positions.at(start.partition).next, start.offset);
    if (next >= found->second.end) continue;
    client::Consumer consumer(*cluster,
                              {.wait_max = kUnreadablePollInterval, .partition_bytes_max = 1, .prefetch_bytes = 1, .reset = {}});
    const client::PartitionKey key{topic, start.partition};
    const Result<bool> is_stuck = co_await has_storage_error_at(consumer, cluster->environment().executor, key, next, patience);
    co_await consumer.close();
    if (!is_stuck) co_return fail(is_stuck.error());
    if (*is_stuck) input.gap.next[start.partition].next = next;
  }
  if (input.gap.next.empty()) co_return std::optional<InputGap>();
  input.gap.description = fmt::format("topic \"{}\" has records that cannot be read", topic);
  co_return std::optional(std::move(input));
}

std::string describe_unreadable_gap(const InputGap& input, const LogPositions& next) {
  std::string text = input.gap.description;
  for (const auto& [partition, stuck] : input.gap.next)
    text += fmt::format("; partition {}: offsets {} to {} were skipped", partition, stuck.next, next.at(partition).next.prev());
  return text;
}

Task<Result<LogPositions>> resolve_resume_position(client::Cluster* cluster, const InputGap* input, ResumePosition from,
                                                   client::Patience patience) {
  using Kind = ResumePosition::Kind;
  LogPositions positions;
  if (from.kind == Kind::kOffsets) {
    WEIR_CO_TRY(positions, checked_resume_offsets(*input, from.offsets));
  } else if (from.kind != Kind::kEarliest) {
    const std::optional<int64_t> since_ms = from.kind == Kind::kTimestamp ? std::optional(from.since_ms) : std::nullopt;
    WEIR_CO_TRY(positions, co_await positions_at_time(cluster, input->topic.name, since_ms, patience));
    std::erase_if(positions, [&](const auto& one) { return !input->gap.next.contains(one.first); });
  }
  for (const auto& [partition, next] : input->gap.next)
    positions.try_emplace(partition, LogPosition{input->topic.partitions.at(partition).start, kNoLeaderEpoch});
  co_return checked_past_unreadable(*input, std::move(positions));
}

Task<Result<LogPositions>> positions_at_time(client::Cluster* cluster, std::string topic, std::optional<int64_t> since_ms,
                                             client::Patience patience) {
  client::Admin admin(*cluster);
  constexpr client::Isolation kIsolation = client::Isolation::kReadCommitted;
  // The end offsets are listed first, so that a record that arrives between the two requests is not skipped.
  WEIR_CO_TRY(const auto ends, co_await admin.list_offsets(topic, {}, client::kLatest, patience, kIsolation));
  LogPositions positions;
  for (const client::PartitionOffset& end : ends) positions[end.partition].next = end.offset;
  if (!since_ms) co_return positions;
  const int64_t time = std::max<int64_t>(*since_ms, 0);  // negative values have special meanings
  WEIR_CO_TRY(const auto by_time, co_await admin.list_offsets(topic, {}, time, patience, kIsolation));
  for (const client::PartitionOffset& first : by_time) {
    if (positions.contains(first.partition) && first.offset != kNoOffset) positions[first.partition].next = first.offset;
  }
  co_return positions;
}

}  // namespace weir::streams
