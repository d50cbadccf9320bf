#include "weir/streams/source/topic_consumer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/client/admin.h"
#include "weir/streams/source/table_start.h"

namespace weir::streams {

using client::Start;

namespace {

client::ConsumerOptions topic_consumer_options(const ScanRange& range, runtime::WorkerPool* workers) {
  constexpr Duration kEndWait = 5ms;
  client::ConsumerOptions options;
  if (range.stops_at_log_end) options.wait_max = kEndWait;
  options.read_committed = true;
  options.keeps_to_its_log = true;
  options.workers = workers;
  return options;
}

}  // namespace

size_t RecordSlice::bytes() const {
  return std::max(batch->bytes.size(), batch->scratch.size()) * records.size() / batch->records.size();
}

TopicConsumer::TopicConsumer(runtime::Environment& env, client::Cluster& cluster, TopicScan scan, const LogPositions& positions,
                             runtime::WorkerPool* workers)
    : env_(env),
      cluster_(cluster),
      scan_(std::move(scan)),
      consumer_(cluster, topic_consumer_options(scan_.range, workers)),
      tasks_(env.executor) {
  for (const auto& [partition, position] : positions) {
    PartitionState& at = state(partition);
    at.position = position;
    at.has_fixed_position = position.next != kNoOffset;
  }
}

TopicConsumer::PartitionState& TopicConsumer::state(PartitionIndex partition) {
  const auto [at, is_new] = partitions_.try_emplace(partition);
  if (is_new && scan_.range.end) at->second.end = Offset(std::max<int64_t>(*scan_.range.end, 0));
  return at->second;
}

void TopicConsumer::start() { tasks_.spawn(&refresh_metadata, this); }

Task<void> TopicConsumer::refresh_metadata(TopicConsumer* self) {
  const runtime::StopToken stop = self->stop_.token();
  const std::vector<std::string> names = {self->scan_.topic};
  while (!stop.stop_requested()) {
    const auto found = co_await self->cluster_.refresh(names, self->cluster_.one_attempt({Deadline::never(), stop}));
    if (found) {
      const auto match = std::ranges::find(*found, names.front(), &client::Topic::name);
      const client::Topic* const metadata = match == found->end() ? nullptr : match->get();
      const Result<void> listed = co_await self->list_initial_ends(metadata);
      self->metadata_error_ = listed ? std::nullopt : std::optional(listed.error());
      if (listed) self->apply_metadata(metadata);
    } else {
      self->metadata_error_ = found.error();
    }
    const auto waits = [](const auto& entry) { return !entry.second.is_assigned; };
    runtime::Executor& executor = self->env_.executor;
    if (found && self->exists_ && std::ranges::none_of(self->partitions_, waits))
      (void)co_await self->refresh_wakeups_.wait(executor, Deadline::at(executor.now() + kMetadataRefreshInterval), stop);
    (void)co_await sleep_until(executor, executor.now() + kMetadataRetryInterval, stop);
  }
}

// In the fetch responses of a new leader, the high watermark can be below acknowledged records. ListOffsets waits until it is
// not.
Task<Result<void>> TopicConsumer::list_initial_ends(const client::Topic* metadata) {
  if (metadata == nullptr || exists_ || !scan_.range.stops_at_log_end) co_return Result<void>();
  std::vector<PartitionIndex> partitions;
  for (const client::Partition& partition : metadata->partitions) {
    if (!scan_.range.partition || *scan_.range.partition == partition.index.value()) partitions.push_back(partition.index);
  }
  if (partitions.empty()) co_return Result<void>();
  client::Admin admin(cluster_);
  const client::Patience patience = cluster_.one_attempt({Deadline::never(), stop_.token()});
  WEIR_CO_TRY(const auto ends, co_await admin.list_offsets(scan_.topic, std::move(partitions), client::kLatest, patience,
                                                           client::Isolation::kReadCommitted));
  for (const client::PartitionOffset& end : ends) initial_ends_[end.partition] = end.offset;
  co_return Result<void>();
}

void TopicConsumer::apply_metadata(const client::Topic* metadata) {
  has_metadata_ = true;
  exists_ = metadata != nullptr;
  if (metadata == nullptr) {
    if (!scan_.waits_if_missing)
      end(ErrorCode::kUnknownTopicOrPartition, fmt::format("topic \"{}\" does not exist", scan_.topic));
    return;
  }
  if (!scan_.id.is_zero() && !metadata->id.is_zero() && scan_.id != metadata->id) return fail_topic_recreated();
  scan_.id = metadata->id;
  // This does not end the consumer, because the metadata may be outdated.
  for (const auto& [partition, at] : partitions_) {
    if (!at.has_fixed_position || metadata->partition(partition) != nullptr) continue;
    metadata_error_ = Error(ErrorCode::kUnknownTopicOrPartition,
                            fmt::format("topic \"{}\" no longer has partition {}; if it was restored, use ALTER ... RESUME FROM",
                                        scan_.topic, partition));
  }
  add_new_partitions(*metadata);
  for (const client::Partition& partition : metadata->partitions) {
    if (scan_.range.partition && *scan_.range.partition != partition.index.value()) continue;
    PartitionState& at = state(partition.index);
    if (!at.is_assigned && !at.is_finished) assign(partition.index, at);
  }
}

// A partition that was added after reading began starts at offset 0, so that the deletion of its first records is noticed.
void TopicConsumer::add_new_partitions(const client::Topic& metadata) {
  if (partitions_.empty() || !scan_.reads_all_records()) return;
  for (int32_t index = partitions_.rbegin()->first.value() + 1; index < std::ssize(metadata.partitions); ++index) {
    PartitionState& at = state(PartitionIndex(index));
    at.position.next = Offset(0);
    at.has_fixed_position = true;
  }
}

void TopicConsumer::assign(PartitionIndex partition, PartitionState& state) {
  state.is_assigned = true;
  const ScanRange& range = scan_.range;
  Start start{.topic_id = scan_.id};
  if (range.offset && !state.ignores_range_start) {
    start.kind = Start::Kind::kOffset;
    start.value = *range.offset;
  } else if (range.since_ms && !state.ignores_range_start) {
    start.kind = Start::Kind::kTimestamp;
    start.value = *range.since_ms;
  } else if (range.table_start != nullptr && !scan_.id.is_zero() && range.table_start->topic == scan_.id &&
             !state.ignores_range_start) {
    start.kind = Start::Kind::kOffset;
    start.value = range.table_start->offset(partition).value();
  } else if (range.starts_at_log_end) {
    start.kind = Start::Kind::kEnd;
  }
  if (scan_.needs_all_records && start.kind == Start::Kind::kBeginning && state.position.next == kNoOffset) {
    state.position.next = Offset(0);
    state.has_fixed_position = true;
  }
  // A fetch at the end of the log would wait, so the scan starts at the last skipped offset.
  if (const Offset first = next_wanted(partition, Offset(0));
      start.kind == Start::Kind::kBeginning && first > Offset(0) && !state.ignores_range_start)
    start = {Start::Kind::kOffset, first.value() - 1, kNoLeaderEpoch, scan_.id};
  if (state.position.next != kNoOffset)
    start = {Start::Kind::kOffset, state.position.next.value(), state.position.epoch, scan_.id};
  consumer_.assign(scan_.topic, partition, start);
}

Task<Result<std::optional<RecordSlice>>> TopicConsumer::next(size_t records_max, Deadline deadline) {
  WEIR_ASSERT(records_max > 0);
  for (;;) {
    if (fatal_error_) co_return fail(*fatal_error_);
    if (batch_ != nullptr) co_return next_slice(records_max);
    auto polled = co_await consumer_.poll({deadline, runtime::StopToken()});
    if (!polled) {
      on_partition_error(polled.error());
      continue;
    }
    if (!is_validated_) validate(!polled->has_value());
    if (!*polled && !fatal_error_) co_return std::optional<RecordSlice>();
    if (!*polled) continue;
    trim_to_range(**polled);
    returned_ = 0;
    const PartitionIndex partition = (*polled)->partition;
    if (!scan_.range.skipped.partitions.empty())
      std::erase_if((*polled)->records,
                    [&](const record::Record& one) { return next_wanted(partition, one.offset) > one.offset; });
    if ((*polled)->records.empty())
      skip_ahead(partition);
    else
      batch_ = std::make_shared<client::ConsumedBatch>(std::move(**polled));
  }
}

Offset TopicConsumer::next_wanted(PartitionIndex partition, Offset offset) const {
  const SkippedOffsets& skipped = scan_.range.skipped;
  if (skipped.topic != scan_.id || partition.value() >= std::ssize(skipped.partitions)) return offset;
  const std::vector<SkippedOffsets::Range>& ranges = skipped.partitions[static_cast<size_t>(partition.value())];
  const auto range = std::ranges::upper_bound(ranges, offset.value(), {}, &SkippedOffsets::Range::end);
  return range != ranges.end() && range->begin <= offset.value() ? Offset(range->end) : offset;
}

// Reading through a short range is cheaper than discarding what has been fetched.
void TopicConsumer::skip_ahead(PartitionIndex partition) {
  constexpr int64_t kSeekOffsetsMin = 8192;
  const std::optional<Offset> at = consumer_.position(scan_.topic, partition);
  if (!at) return;
  PartitionState& state = partitions_.at(partition);
  const Offset wanted = std::min(next_wanted(partition, *at), end_offset(partition, state));
  if (wanted - *at < kSeekOffsetsMin) return;
  // As in assign(). A fetch session would not even report the end of a partition that has nothing to return.
  state.position = {wanted.prev(), kNoLeaderEpoch};
  state.has_fixed_position = true;
  assign(partition, state);
}

// A response that reports a diverging log has an end offset too. Its error surfaces when the partition's turn comes.
void TopicConsumer::validate(bool has_polled_all) {
  const auto has_end = [this](const auto& entry) { return end_offset(entry.first, entry.second) != kNoOffset; };
  polls_with_ends_ = exists_ && std::ranges::all_of(partitions_, has_end) ? polls_with_ends_ + 1 : 0;
  is_validated_ = polls_with_ends_ > (has_polled_all ? 0 : partitions_.size());
}

size_t TopicConsumer::buffered_bytes() const {
  if (batch_ == nullptr) return consumer_.buffered_bytes();
  return consumer_.buffered_bytes() + batch_->scratch.capacity() + batch_->records.capacity() * sizeof(record::Record);
}

// Drops the records that are past the end of the scan range.
void TopicConsumer::trim_to_range(client::ConsumedBatch& batch) {
  PartitionState& state = partitions_.at(batch.partition);
  if (scan_.range.stops_at_log_end && scan_.checkpoint_topic.empty()) state.end = end_offset(batch.partition, state);
  if (!state.end || batch.records.empty() || batch.records.back().offset.next() < *state.end) return;
  const auto is_past_end = [&](const record::Record& record) { return record.offset >= *state.end; };
  batch.records.erase(std::ranges::find_if(batch.records, is_past_end), batch.records.end());
  state.is_finished = true;
  state.is_assigned = false;
  consumer_.unassign(batch.topic, batch.partition);
}

RecordSlice TopicConsumer::next_slice(size_t records_max) {
  const std::span<const record::Record> left = std::span(batch_->records).subspan(returned_);
  RecordSlice slice{batch_, left.first(std::min(records_max, left.size()))};
  PartitionState& state = partitions_.at(batch_->partition);
  state.has_fixed_position = true;
  state.position = {slice.records.back().offset.next(), batch_->leader_epoch};
  state.transient_error.reset();
  returned_ += slice.records.size();
  if (returned_ == batch_->records.size()) batch_.reset();
  return slice;
}

void TopicConsumer::on_partition_error(const Error& error) {
  const PartitionIndex partition = consumer_.failed()->index;
  PartitionState& state = partitions_.at(partition);
  if (error.code() == ErrorCode::kUnknownTopicId) return fail_topic_recreated();
  if (error.code() == ErrorCode::kOffsetOutOfRange && scan_.needs_all_records && state.position.next == Offset(0))
    return end(
        error.code(),
        fmt::format(
            "the first change events of topic \"{}\" were deleted, so rows would be missing. Turn off its "
            "retention, take a new snapshot, and replace the source with start = 'earliest'. Then REBUILD what has stopped",
            scan_.topic));
  if (error.code() == ErrorCode::kOffsetOutOfRange && state.has_fixed_position) {
    return end(error.code(), fmt::format("{}: unread records were deleted, or the log was truncated", error.message()));
  }
  // If nothing was read yet, the log start offset has moved: start again from there. All other errors are transient.
  if (error.code() == ErrorCode::kOffsetOutOfRange) {
    state.position = {};
    if (!std::exchange(state.ignores_range_start, true)) return assign(partition, state);
  } else {
    state.transient_error = error;
  }
  state.is_assigned = false;
  consumer_.unassign(scan_.topic, partition);
  refresh_wakeups_.notify_all();
}

void TopicConsumer::fail_topic_recreated() {
  end(ErrorCode::kUnknownTopicId, fmt::format("topic \"{}\" was deleted and recreated", scan_.topic));
}

void TopicConsumer::end(ErrorCode code, std::string reason) {
  if (fatal_error_) return;
  fatal_error_ = Error(code, std::move(reason));
  consumer_.interrupt();
}

Offset TopicConsumer::end_offset(PartitionIndex partition, const PartitionState& state) const {
  if (state.is_finished) return state.end.value_or(state.position.next);
  const Offset readable = consumer_.readable_end(scan_.topic, partition);
  if (readable == kNoOffset) return kNoOffset;
  const auto initial = initial_ends_.find(partition);
  const Offset end = initial == initial_ends_.end() ? readable : std::max(readable, initial->second);
  return std::min(end, state.end.value_or(end));
}

void TopicConsumer::update_ends(TopicProgress& progress) const {
  progress.id = scan_.id;
  progress.has_metadata = progress.has_metadata || has_metadata_;
  for (const auto& [partition, state] : partitions_) {
    PartitionProgress& known = progress.partitions[partition];
    const Offset end = end_offset(partition, state);
    if (end != kNoOffset || is_validated_) known.end = end;
    known.compacted_until = std::max(known.compacted_until, consumer_.compacted_until(scan_.topic, partition));
  }
}

void TopicConsumer::update_positions(TopicProgress& progress) {
  for (auto& [partition, state] : partitions_) {
    PartitionProgress& at = progress.partitions.at(partition);
    const bool is_buffered = batch_ != nullptr && batch_->partition == partition;
    at.end_confirmed_at = is_buffered ? std::nullopt : consumer_.end_heard(scan_.topic, partition);
    if (at.end_confirmed_at) state.transient_error.reset();
    // Until a broker has accepted the start offset, it may be replaced by the beginning of the log.
    state.has_fixed_position = state.has_fixed_position || end_offset(partition, state) != kNoOffset;
    if (!state.has_fixed_position) continue;
    if (!is_buffered) {
      // The consumer's position may be past the last record, because of transaction markers and compaction.
      const Offset read_to = (state.is_finished ? state.end : consumer_.position(scan_.topic, partition)).value_or(kNoOffset);
      state.position = {std::max(state.position.next, read_to),
                        std::max(state.position.epoch, consumer_.position_epoch(scan_.topic, partition))};
    }
    at.position = state.position;
  }
  if (has_passed_skipped_offsets()) scan_.range.skipped = {};  // so that other readers can merge with this one
}

bool TopicConsumer::has_passed_skipped_offsets() const {
  const auto& partitions = scan_.range.skipped.partitions;
  for (int32_t index = 0; index < std::ssize(partitions); ++index) {
    const std::vector<SkippedOffsets::Range>& ranges = partitions[static_cast<size_t>(index)];
    const auto state = partitions_.find(PartitionIndex(index));
    if (!ranges.empty() && (state == partitions_.end() || state->second.position.next < Offset(ranges.back().end))) return false;
  }
  return !partitions.empty();
}

std::optional<Error> TopicConsumer::transient_error() const {
  for (const auto& [partition, state] : partitions_) {
    if (state.transient_error) return state.transient_error;
  }
  // Consumer errors about the topic are also reported for its partitions.
  const std::optional<Error>& brokers = consumer_.trouble();
  if (brokers && brokers->code() != ErrorCode::kUnknownTopicOrPartition &&
      brokers->code() != ErrorCode::kTopicAuthorizationFailed)
    return brokers;
  if (metadata_error_) return metadata_error_;
  constexpr Duration kStallDelay = 5s;
  if (!has_metadata_ || exists_) return consumer_.stall(kStallDelay);
  return Error(ErrorCode::kUnknownTopicOrPartition,
               fmt::format("topic \"{}\" does not exist; waiting for it to be created", scan_.topic));
}

Task<void> TopicConsumer::close() {
  stop_.request_stop();
  (void)co_await tasks_.join();
  co_await consumer_.close();
}

}  // namespace weir::streams
