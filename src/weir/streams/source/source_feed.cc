#include "weir/streams/source/source_feed.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"

namespace weir::streams {

using client::Start;
using runtime::Task;

namespace {

constexpr std::string_view kRecreateHint = "drop and recreate the objects that read it to start from the available records";

client::ConsumerOptions feed_options(const std::vector<SourceDefinition>& sources) {
  constexpr Duration kEndWait = 5ms;
  client::ConsumerOptions options;
  if (std::ranges::any_of(sources, [](const SourceDefinition& source) { return source.range.stops_at_log_end; }))
    options.wait_max = kEndWait;
  options.read_committed = true;
  options.keeps_to_its_log = true;
  return options;
}

}  // namespace

SourceFeed::SourceFeed(runtime::Environment& env, client::Cluster& cluster, const std::vector<SourceDefinition>& sources,
                       const std::vector<size_t>& read, std::vector<SourceWatermark>& watermarks)
    : env_(env),
      cluster_(cluster),
      sources_(sources),
      watermarks_(watermarks),
      consumer_(cluster, feed_options(sources)),
      tasks_(env.executor) {
  for (const size_t source : read) {
    auto same = std::ranges::find(topics_, sources[source].topic, &Topic::name);
    if (same == topics_.end()) {
      topics_.emplace_back().name = sources[source].topic;
      same = topics_.end() - 1;
      same->range = sources[source].range;
    }
    same->sources.push_back(source);
    same->waits_if_missing = same->waits_if_missing && !sources[source].fails_on_missing_topic;
  }
}

SourceFeed::Topic& SourceFeed::topic(const std::string& name) {
  const auto found = std::ranges::find(topics_, name, &Topic::name);
  WEIR_ASSERT(found != topics_.end(), name);
  return *found;
}

const SourceFeed::Topic* SourceFeed::topic_of(size_t source) const {
  const auto reads = [source](const Topic& topic) { return std::ranges::find(topic.sources, source) != topic.sources.end(); };
  const auto found = std::ranges::find_if(topics_, reads);
  return found == topics_.end() ? nullptr : &*found;
}

SourceFeed::PartitionState& SourceFeed::state(Topic& topic, PartitionIndex partition) {
  const auto [at, is_new] = topic.partitions.try_emplace(partition);
  if (is_new) {
    if (topic.range.end) at->second.end = Offset(std::max<int64_t>(*topic.range.end, 0));
    for (const size_t source : topic.sources)
      at->second.readers.push_back({source, watermarks_[source].add(sources_[source].delay_us)});
  }
  return at->second;
}

void SourceFeed::restore(const std::vector<StoredPosition>& positions) {
  for (const StoredPosition& stored : positions) {
    if (topic_of(stored.position.source) == nullptr) continue;
    Topic& of = topic(sources_[stored.position.source].topic);
    PartitionState& at = state(of, stored.position.partition);
    of.id = stored.position.topic;
    at.next = stored.position.next;
    at.epoch = stored.position.epoch;
    at.has_read_records = true;
    for (const Reader& reader : at.readers) {
      if (reader.source == stored.position.source && stored.newest != kNoTime)
        watermarks_[reader.source][reader.watermark_index].observe(stored.newest);
    }
  }
}

void SourceFeed::start() {
  if (!topics_.empty()) tasks_.spawn(&refresh_metadata, this);
}

Task<void> SourceFeed::refresh_metadata(SourceFeed* self) {
  const runtime::StopToken stop = self->stop_.token();
  std::vector<std::string> names;
  for (const Topic& topic : self->topics_) names.push_back(topic.name);
  while (!stop.stop_requested()) {
    const auto found = co_await self->cluster_.refresh(names, self->cluster_.one_attempt({Deadline::never(), stop}));
    if (found) {
      self->metadata_error_.reset();
      self->apply_metadata(*found);
    } else {
      self->metadata_error_ = found.error();
    }
    bool is_complete = found.has_value();
    for (const Topic& topic : self->topics_) {
      const auto waits = [](const auto& entry) { return !entry.second.is_assigned; };
      is_complete = is_complete && topic.exists && std::ranges::none_of(topic.partitions, waits);
    }
    runtime::Executor& executor = self->env_.executor;
    if (is_complete)
      (void)co_await self->refresh_wakeups_.wait(executor, Deadline::at(executor.now() + kMetadataRefreshInterval), stop);
    (void)co_await sleep_until(executor, executor.now() + kMetadataRetryInterval, stop);
  }
}

void SourceFeed::apply_metadata(const std::vector<client::TopicPtr>& found) {
  for (Topic& topic : topics_) {
    const auto match =
        std::ranges::find(found, topic.name, [](const client::TopicPtr& one) -> const std::string& { return one->name; });
    topic.has_metadata = true;
    topic.exists = match != found.end();
    if (topic.exists)
      apply_metadata(topic, **match);
    else if (!topic.waits_if_missing)
      end(topic.name, ErrorCode::kUnknownTopicOrPartition, fmt::format("topic \"{}\" does not exist", topic.name));
  }
}

void SourceFeed::apply_metadata(Topic& topic, const client::Topic& found) {
  if (!topic.id.is_zero() && !found.id.is_zero() && topic.id != found.id) {
    return fail_topic_recreated(topic.name);
  }
  topic.id = found.id;
  for (const client::Partition& partition : found.partitions) {
    if (topic.range.partition && *topic.range.partition != partition.index.value()) continue;
    PartitionState& at = state(topic, partition.index);
    if (!at.is_assigned && !at.is_finished) assign(topic, partition.index, at);
  }
}

void SourceFeed::assign(const Topic& topic, PartitionIndex partition, PartitionState& state) {
  state.is_assigned = true;
  Start start{.topic_id = topic.id};
  if (topic.range.offset && !state.ignores_range_start) {
    start.kind = Start::Kind::kOffset;
    start.value = *topic.range.offset;
  } else if (topic.range.since_ms && !state.ignores_range_start) {
    start.kind = Start::Kind::kTimestamp;
    start.value = *topic.range.since_ms;
  }
  if (state.next != kNoOffset) start = {Start::Kind::kOffset, state.next.value(), state.epoch, topic.id};
  consumer_.assign(topic.name, partition, start);
}

bool SourceFeed::has_buffered_records(const Topic& topic, PartitionIndex partition) const {
  return batch_ && returned_ < batch_->records.size() && batch_->partition == partition && batch_->topic == topic.name;
}

Task<Result<std::optional<SourceFeed::Slice>>> SourceFeed::next(size_t records_max, client::Patience patience) {
  WEIR_ASSERT(records_max > 0);
  for (;;) {
    if (fatal_error_) co_return fail(*fatal_error_);
    if (batch_ && returned_ < batch_->records.size()) co_return next_slice(records_max);
    auto polled = co_await consumer_.poll(patience);
    if (polled) {
      batch_ = std::move(*polled);
      returned_ = 0;
      if (!batch_ && !fatal_error_) co_return std::optional<Slice>();
      if (batch_) trim_batch_to_range();
    } else if (polled.error().code() == ErrorCode::kCancelled) {
      co_return fail(ErrorCode::kCancelled);
    } else {
      on_partition_error(polled.error());
    }
  }
}

size_t SourceFeed::buffered_bytes() const {
  const size_t decoded = batch_ ? batch_->scratch.capacity() + batch_->records.capacity() * sizeof(record::Record) : 0;
  return consumer_.buffered_bytes() + decoded;
}

void SourceFeed::limit_prefetch(uint64_t bytes) {
  constexpr uint64_t kPrefetchBytesMin = 1 << 20;
  consumer_.set_prefetch_bytes(std::clamp<uint64_t>(bytes, kPrefetchBytesMin, client::ConsumerOptions().prefetch_bytes));
}

// Drops the records of batch_ that are past the end of the scan range.
void SourceFeed::trim_batch_to_range() {
  Topic& of = topic(batch_->topic);
  PartitionState& state = of.partitions.at(batch_->partition);
  if (of.range.stops_at_log_end) state.end = end_offset(of, batch_->partition, state);
  if (!state.end || batch_->records.empty() || batch_->records.back().offset.next() < *state.end) return;
  const auto is_past_end = [&](const record::Record& record) { return record.offset >= *state.end; };
  batch_->records.erase(std::ranges::find_if(batch_->records, is_past_end), batch_->records.end());
  state.is_finished = true;
  state.is_assigned = false;
  consumer_.unassign(batch_->topic, batch_->partition);
}

SourceFeed::Slice SourceFeed::next_slice(size_t records_max) {
  const std::span<const record::Record> left = std::span(batch_->records).subspan(returned_);
  const std::span<const record::Record> records = left.first(std::min(records_max, left.size()));
  returned_ += records.size();
  PartitionState& state = topic(batch_->topic).partitions.at(batch_->partition);
  state.has_read_records = true;
  state.next = records.back().offset.next();
  state.epoch = batch_->leader_epoch;
  state.transient_error.reset();
  const size_t bytes = std::max(batch_->bytes.size(), batch_->scratch.size());
  return {batch_->partition, records, state.readers, bytes * records.size() / batch_->records.size()};
}

void SourceFeed::on_partition_error(const Error& error) {
  const client::PartitionKey& key = *consumer_.failed();
  Topic& of = topic(key.topic);
  PartitionState& state = of.partitions.at(key.index);
  if (error.code() == ErrorCode::kUnknownTopicId) return fail_topic_recreated(key.topic);
  if (error.code() == ErrorCode::kOffsetOutOfRange && state.has_read_records) {
    return end(key.topic, error.code(),
               fmt::format("{}: unread records were deleted, or the log was truncated; {}", error.message(), kRecreateHint));
  }
  // If nothing was read yet, the log start offset has moved: start again from there. All other errors are transient.
  if (error.code() == ErrorCode::kOffsetOutOfRange) {
    state.next = kNoOffset;
    state.ignores_range_start = true;
  } else {
    state.transient_error = error;
  }
  state.is_assigned = false;
  consumer_.unassign(key.topic, key.index);
  refresh_wakeups_.notify_all();
}

void SourceFeed::fail_topic_recreated(const std::string& topic) {
  end(topic, ErrorCode::kUnknownTopicId, fmt::format("topic \"{}\" was deleted and recreated; {}", topic, kRecreateHint));
}

void SourceFeed::end(const std::string& topic, ErrorCode code, std::string reason) {
  if (fatal_error_) return;
  fatal_error_ = Error(code, std::move(reason));
  failed_topic_ = topic;
  consumer_.interrupt();
}

std::vector<StoredPosition> SourceFeed::positions() const {
  std::vector<StoredPosition> positions;
  for (size_t source = 0; source < sources_.size(); ++source) {
    const Topic* const topic = topic_of(source);
    if (topic == nullptr) continue;
    for (const auto& [partition, state] : topic->partitions) {
      // The consumer's position may be past the last record, because of transaction markers and compaction.
      const bool is_buffered = has_buffered_records(*topic, partition);
      const Offset read_to = consumer_.position(topic->name, partition).value_or(kNoOffset);
      const Offset next = is_buffered ? state.next : std::max(state.next, read_to);
      if (next == kNoOffset) continue;
      const auto reader = std::ranges::find(state.readers, source, &Reader::source);
      const LeaderEpoch epoch =
          is_buffered ? state.epoch : std::max(state.epoch, consumer_.position_epoch(topic->name, partition));
      positions.push_back({{source, topic->id, partition, next, epoch}, watermarks_[source][reader->watermark_index].newest()});
    }
  }
  return positions;
}

void SourceFeed::report_log_ends() {
  for (Topic& topic : topics_) {
    for (auto& [partition, state] : topic.partitions) {
      const std::optional<MonoTime> confirmed_at =
          has_buffered_records(topic, partition) ? std::nullopt : consumer_.end_heard(topic.name, partition);
      for (const Reader& reader : state.readers)
        watermarks_[reader.source][reader.watermark_index].set_log_end_confirmed(confirmed_at);
      if (confirmed_at) state.transient_error.reset();
    }
  }
}

bool SourceFeed::has_partition_metadata(size_t source) const {
  const Topic* const topic = topic_of(source);
  return topic != nullptr && topic->has_metadata;
}

bool SourceFeed::Topic::has_any_source(const Sources& some) const {
  return !some || std::ranges::find_first_of(sources, *some) != sources.end();
}

Offset SourceFeed::next_offset(const Topic& topic, PartitionIndex partition, const PartitionState& state) const {
  if (has_buffered_records(topic, partition)) return batch_->records[returned_].offset;
  if (state.is_finished) return state.end.value_or(state.next);
  return consumer_.position(topic.name, partition).value_or(state.next);
}

Offset SourceFeed::end_offset(const Topic& topic, PartitionIndex partition, const PartitionState& state) const {
  if (state.is_finished) return state.end.value_or(state.next);
  const Offset readable = consumer_.readable_end(topic.name, partition);
  return readable == kNoOffset ? kNoOffset : std::min(readable, state.end.value_or(readable));
}

int64_t SourceFeed::topic_lag(const Topic& topic) const {
  if (!topic.has_metadata) return -1;
  int64_t records = 0;
  for (const auto& [partition, state] : topic.partitions) {
    const Offset end = end_offset(topic, partition, state);
    if (end == kNoOffset) return -1;
    records += std::max<int64_t>(end - next_offset(topic, partition, state), 0);
  }
  return records;
}

int64_t SourceFeed::lag(Sources of) const {
  int64_t records = 0;
  for (const Topic& topic : topics_) {
    const int64_t of_topic = topic.has_any_source(of) ? topic_lag(topic) : 0;
    if (of_topic < 0) return -1;
    records += of_topic;
  }
  return records;
}

bool SourceFeed::has_reached_target(const Topic& topic) const {
  return std::ranges::all_of(topic.partitions,
                             [&](const auto& one) { return next_offset(topic, one.first, one.second) >= one.second.target; });
}

void SourceFeed::mark_published() {
  for (Topic& topic : topics_) {
    if (topic.target_set_at && has_reached_target(topic)) topic.reached_at = std::exchange(topic.target_set_at, std::nullopt);
    if (topic.target_set_at || topic_lag(topic) < 0) continue;
    for (auto& [partition, state] : topic.partitions) state.target = end_offset(topic, partition, state);
    (has_reached_target(topic) ? topic.reached_at : topic.target_set_at) = env_.executor.now();
  }
}

bool SourceFeed::is_catching_up(Sources of) const {
  return std::ranges::any_of(topics_, [&](const Topic& topic) {
    return topic.has_any_source(of) && (!topic.reached_at || env_.executor.now() - *topic.reached_at > kStaleAfter);
  });
}

std::optional<Error> SourceFeed::transient_error(Sources of) const {
  if (fatal_error_) return fatal_error_;
  if (of && of->empty()) return std::nullopt;
  for (const Topic& topic : topics_) {
    if (!topic.has_any_source(of)) continue;
    for (const auto& [partition, state] : topic.partitions) {
      if (state.transient_error) return state.transient_error;
    }
  }
  // Consumer errors about one topic are also reported for its partitions.
  const std::optional<Error>& brokers = consumer_.trouble();
  const auto is_about_topic = [](ErrorCode code) {
    return code == ErrorCode::kUnknownTopicOrPartition || code == ErrorCode::kTopicAuthorizationFailed;
  };
  if (brokers && !(of && is_about_topic(brokers->code()))) return brokers;
  if (metadata_error_) return metadata_error_;
  for (const Topic& topic : topics_) {
    if (topic.has_any_source(of) && topic.has_metadata && !topic.exists) {
      return Error(ErrorCode::kUnknownTopicOrPartition,
                   fmt::format("topic \"{}\" does not exist; waiting for it to be created", topic.name));
    }
  }
  return std::nullopt;
}

Task<void> SourceFeed::close() {
  stop_.request_stop();
  (void)co_await tasks_.join();
  co_await consumer_.close();
}

}  // namespace weir::streams
