#include "weir/streams/source/source_feed.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/base/prefetch.h"
#include "weir/streams/record_format.h"
#include "weir/streams/source/chunk_split.h"
#include "weir/streams/source/error_policy.h"
#include "weir/streams/source/topic_bounds.h"
#include "weir/streams/source/topic_reader.h"

namespace weir::streams {

SourceFeed::SourceFeed(TopicReaders& readers, const std::vector<SourceDefinition>& sources, const std::vector<Read>& reads,
                       std::vector<SourceWatermark>& watermarks, bool is_stored)
    : readers_(readers), sources_(sources), watermarks_(watermarks) {
  for (const Read& read : reads) {
    const SourceDefinition& source = sources[read.source];
    const auto same = std::ranges::find_if(topics_, [&](const std::unique_ptr<Topic>& topic) {
      const SourceDefinition& other = sources[topic->sources.front()];
      return other.topic == source.topic && other.checkpoint_topic == source.checkpoint_topic && other.range == source.range;
    });
    Topic& topic = same != topics_.end() ? **same : *topics_.emplace_back(std::make_unique<Topic>());
    if (topic.sources.empty()) {
      topic.scan.topic = source.topic;
      topic.subscription.wakeups = &wakeups_;
      topic.has_start = is_stored && (source.range.since_ms || source.range.starts_at_log_end);
      if (topic.has_start)
        topic.start = source.range;
      else
        topic.scan.range = source.range;
    }
    if (!source.checkpoint_topic.empty() && !source.range.partition && !source.range.end)
      topic.scan.checkpoint_topic = source.checkpoint_topic;
    topic.scan.needs_all_records |= source.format && source.format->event_columns.value_or(EventColumns()).needs_all_records;
    topic.sources.push_back(read.source);
    topic.subscription.sources.push_back({&source, decoding_text(source), read.columns});
    topic.scan.waits_if_missing = topic.scan.waits_if_missing && !source.fails_on_missing_topic;
  }
}

// Subscriptions remain only after a simulated crash.
SourceFeed::~SourceFeed() {
  for (const std::unique_ptr<Topic>& topic : topics_) {
    if (topic->subscription.reader != nullptr) topic->subscription.reader->remove(topic->subscription);
  }
}

std::optional<size_t> SourceFeed::topic_of(size_t source) const {
  for (size_t topic = 0; topic < topics_.size(); ++topic) {
    if (std::ranges::count(topics_[topic]->sources, source) > 0) return topic;
  }
  return std::nullopt;
}

SourceFeed::PartitionState& SourceFeed::state(Topic& topic, PartitionIndex partition) {
  const auto [at, is_new] = topic.partitions.try_emplace(partition);
  if (is_new) {
    for (const size_t source : topic.sources) at->second.watermark_index = watermarks_[source].add(partition);
  }
  return at->second;
}

void SourceFeed::restore(const std::vector<StoredPosition>& positions) {
  for (const StoredPosition& stored : positions) {
    const std::optional<size_t> index = topic_of(stored.position.source);
    if (!index) continue;
    Topic& topic = *topics_[*index];
    topic.start.reset();
    if (stored.position.next == kNoOffset && stored.position.topic.is_zero()) continue;
    PartitionState& at = state(topic, stored.position.partition);
    topic.scan.id = stored.position.topic;
    at.taken = {stored.position.next, stored.position.epoch};
    watermarks_[stored.position.source][at.watermark_index].restore(stored.newest);
  }
}

void SourceFeed::set_first_offsets(const std::string& name, Uuid id, const std::vector<int64_t>& offsets) {
  for (const std::unique_ptr<Topic>& topic : topics_) {
    const bool is_same_topic = topic->scan.topic == name && (topic->scan.id.is_zero() || topic->scan.id == id);
    if (!is_same_topic || topic->has_start || !topic->scan.reads_all_records() || topic->scan.needs_all_records) continue;
    topic->is_at_first_offsets = topic->partitions.empty();
    // A partition after the last stored one was added later, or no longer exists.
    const int32_t last = topic->partitions.empty() ? INT32_MAX : topic->partitions.rbegin()->first.value();
    for (int32_t index = 0; index < std::ssize(offsets) && index <= last; ++index) {
      topic->scan.id = id;
      LogPosition& taken = state(*topic, PartitionIndex(index)).taken;
      if (taken.next == kNoOffset) taken.next = Offset(offsets[static_cast<size_t>(index)]);
    }
  }
}

bool SourceFeed::needs_start_offsets() const {
  return std::ranges::any_of(topics_, [](const std::unique_ptr<Topic>& topic) { return topic->start.has_value(); });
}

Task<Result<void>> SourceFeed::find_start_offsets(client::Patience patience) {
  for (const std::unique_ptr<Topic>& topic : topics_) {
    if (!topic->start) continue;
    const Result<void> found = co_await find_start_offsets(topic.get(), patience);
    if (!found) {
      topic->start_error = found.error().within("cannot determine the start offsets of topic \"" + topic->scan.topic + "\"");
      co_return found;
    }
    topic->start.reset();
    topic->start_error.reset();
  }
  co_return Result<void>();
}

Task<Result<void>> SourceFeed::find_start_offsets(Topic* topic, client::Patience patience) {
  const std::string& name = topic->scan.topic;
  // Cluster::refresh() would omit a topic with any error, and only a missing topic may be read from its beginning.
  readers_.cluster().forget(name);
  const Result<client::TopicPtr> found = co_await readers_.cluster().topic(name, patience);
  if (!found && found.error().code() == ErrorCode::kUnknownTopicOrPartition) co_return Result<void>();
  if (!found) co_return fail(found.error());
  WEIR_CO_TRY(const LogPositions starts, co_await positions_at_time(&readers_.cluster(), name, topic->start->since_ms, patience));
  topic->scan.id = (*found)->id;
  for (const auto& [partition, start] : starts) state(*topic, partition).taken = start;
  co_return Result<void>();
}

void SourceFeed::start() {
  WEIR_ASSERT(!needs_start_offsets());
  for (const std::unique_ptr<Topic>& topic : topics_) {
    for (auto& [partition, state] : topic->partitions) {
      topic->subscription.delivered[partition] = state.taken;
      state.checked_for_gaps = std::max(state.checked_for_gaps, state.taken.next);
    }
    TopicScan scan = topic->scan;
    if (!topic->omitted.partitions.empty()) scan.range.skipped = std::move(topic->omitted);
    readers_.subscribe(topic->subscription, scan);
  }
}

void SourceFeed::close() {
  for (const std::unique_ptr<Topic>& topic : topics_) {
    TopicSubscription& subscription = topic->subscription;
    TopicReader* const reader = subscription.reader;
    if (reader == nullptr) continue;
    topic->last_progress = reader->progress();
    reader->remove(subscription);
    reader->wake();
    subscription.queue.clear();
    subscription.queued_records = subscription.queued_bytes = 0;
  }
}

Result<SourceFeed::Input> SourceFeed::take() {
  for (size_t i = 0; i < topics_.size(); ++i) {
    Topic& topic = *topics_[(next_topic_ + i) % topics_.size()];
    TopicSubscription& subscription = topic.subscription;
    if (topic.has_input() && !topic.stop) {
      topic.bring_forward();
      next_topic_ = (next_topic_ + i + 1) % topics_.size();
      Input input{take_chunk(topic), topic.sources, subscription.sources};
      on_taken(topic, *input.chunk);
      if (input.chunk->records > 0) return input;
    }
    if (topic.stop || subscription.failure) {
      failed_topic_ = topic.scan.topic;
      return fail(topic.stop ? *topic.stop : *subscription.failure);
    }
  }
  return Input();
}

// A chunk that is taken in part stays in the queue, so that the position does not advance past it.
DecodedChunkPtr SourceFeed::take_chunk(Topic& topic) {
  const DecodedChunkPtr* chunk = &topic.subscription.queue.front();
  for (const TopicSubscription::Source& source : topic.subscription.sources) {
    if (source.definition->on_error == nullptr) continue;
    const DecodedChunk::Rows& rows = (*chunk)->rows_of(source.decoding_text);
    if (!rows.stop) continue;
    topic.stop = stop_error(*source.definition, *rows.stop);
    chunk = &rows.before_stop;
  }
  return topic.stop ? *chunk : topic.subscription.reader->take(topic.subscription);
}

void SourceFeed::on_taken(Topic& topic, const DecodedChunk& chunk) {
  topic.is_at_first_offsets = false;
  topic.unpublished_records += static_cast<int64_t>(chunk.records);
  const TimestampUs wall = readers_.environment().clock.wall_ms() * 1000;
  const MonoTime now = readers_.environment().executor.now();
  for (const DecodedChunk::Range& range : chunk.ranges) {
    PartitionState& at = state(topic, range.partition);
    WEIR_ASSERT(at.taken.next <= range.first, topic.scan.topic, at.taken.next.value(), range.first.value());
    at.taken = range.after;
    for (const size_t source : topic.sources) watermarks_[source][at.watermark_index].on_records_read(now);
  }
  for (size_t i = 0; i < topic.sources.size(); ++i) {
    const TopicSubscription::Source& source = topic.subscription.sources[i];
    const DecodedChunk::Rows& rows = chunk.rows_of(source.decoding_text);
    SourceWatermark& watermarks = watermarks_[topic.sources[i]];
    for (const EventTime& time : rows.times)
      time.advance(watermarks[topic.partitions.at(chunk.ranges[time.watermark_index].partition).watermark_index], wall);
    counts_.tombstones += rows.tombstones;
    for (const SourceBatch& batch : rows.batches) rows.decoding->rows.count_skipped(batch, source.columns, counts_);
  }
}

bool SourceFeed::has_input() const {
  return std::ranges::any_of(topics_, [](const std::unique_ptr<Topic>& topic) { return topic->has_input(); });
}

bool SourceFeed::can_take() const {
  return std::ranges::any_of(
      topics_, [](const std::unique_ptr<Topic>& topic) { return topic->has_input() || topic->subscription.failure.has_value(); });
}

void SourceFeed::prefetch() const {
  for (const std::unique_ptr<Topic>& topic : topics_) {
    prefetch_object(*topic);
    prefetch_front(topic->sources);
    prefetch_front(topic->partitions);
    prefetch_front(topic->subscription.sources);
    prefetch_front(topic->subscription.delivered);
    prefetch_front(topic->subscription.queued_until);
  }
}

bool SourceFeed::expects_more() const {
  return std::ranges::any_of(topics_, [](const std::unique_ptr<Topic>& topic) {
    const TopicSubscription& own = topic->subscription;
    return own.queue.empty() && own.reader != nullptr && own.reader->expects_more();
  });
}

size_t SourceFeed::buffered_bytes() const {
  size_t bytes = 0;
  for (const std::unique_ptr<Topic>& topic : topics_) {
    if (topic->subscription.reader != nullptr) bytes += topic->subscription.reader->buffered_bytes();
  }
  return bytes;
}

std::vector<StoredPosition> SourceFeed::positions() const {
  std::vector<StoredPosition> positions = removed_positions_;
  for (size_t source = 0; source < sources_.size(); ++source) {
    const std::optional<size_t> index = topic_of(source);
    if (!index) continue;
    const Topic& topic = *topics_[*index];
    const size_t before = positions.size();
    for (const auto& [partition, state] : topic.partitions) {
      // The last partition tells which ones are added later.
      const bool is_last = positions.size() > before && partition == topic.partitions.rbegin()->first;
      if (state.taken.next == kNoOffset && !is_last) continue;
      positions.push_back({{source, topic.scan.id, partition, state.taken.next, state.taken.epoch},
                           watermarks_[source][state.watermark_index].time()});
    }
    if (positions.size() == before && topic.has_start && !topic.start)
      positions.push_back({{source, Uuid(), PartitionIndex(0), kNoOffset, kNoLeaderEpoch}, kNoTime});
  }
  return positions;
}

void SourceFeed::update() {
  const TimestampUs wall = readers_.environment().clock.wall_ms() * 1000;
  for (const std::unique_ptr<Topic>& topic : topics_) {
    const TopicProgress& read = topic->progress();
    topic->has_metadata = topic->has_metadata || read.has_metadata;
    if (!read.id.is_zero()) topic->scan.id = read.id;
    for (const auto& [partition, progress] : read.partitions) {
      PartitionState& at = state(*topic, partition);
      at.taken = topic->position(partition, progress);
      const std::optional<MonoTime> confirmed_at =
          at.taken.next == progress.position.next
              ? readers_.silent_until(topic->scan.topic, partition, at.taken.next, progress.end_confirmed_at)
              : std::nullopt;
      for (const size_t source : topic->sources) {
        PartitionWatermark& watermark = watermarks_[source][at.watermark_index];
        watermark.set_position(at.taken.next, progress.end, wall);
        watermark.set_log_end_confirmed(confirmed_at);
      }
    }
  }
}

std::deque<DecodedChunkPtr>::const_iterator SourceFeed::Topic::next_chunk() const {
  const auto is_allowed = [this](const DecodedChunk::Range& range) {
    return !limit || range.first < end_offset_of(*limit, range.partition);
  };
  return std::ranges::find_if(subscription.queue,
                              [&](const DecodedChunkPtr& chunk) { return std::ranges::any_of(chunk->ranges, is_allowed); });
}

void SourceFeed::Topic::bring_forward() {
  if (!limit) return;
  const EndOffsets& ends = *limit;
  std::deque<DecodedChunkPtr>& queue = subscription.queue;
  const auto next = queue.begin() + (next_chunk() - queue.cbegin());
  const auto is_within = [&](const DecodedChunk::Range& range) {
    return range.after.next <= end_offset_of(ends, range.partition);
  };
  if (std::ranges::all_of((*next)->ranges, is_within)) {
    std::rotate(queue.begin(), next, next + 1);
    return;
  }
  auto [first, rest] = split_chunk(**next, ends);
  subscription.queued_records += first->records + rest->records - (*next)->records;
  *next = std::move(rest);
  queue.push_front(std::move(first));
}

void SourceFeed::set_limit(size_t topic, std::optional<EndOffsets> ends) {
  if (!topics_[topic]->is_finished) topics_[topic]->limit = std::move(ends);
}

void SourceFeed::finish(size_t topic) {
  set_limit(topic, EndOffsets());
  topics_[topic]->is_finished = true;
}

bool SourceFeed::has_taken(size_t topic, const EndOffsets& ends) const {
  const Topic& own = *topics_[topic];
  const TopicProgress& read = own.progress();
  for (int32_t index = 0; index < std::ssize(ends); ++index) {
    const PartitionIndex partition(index);
    const auto known = read.partitions.find(partition);
    Offset next = known == read.partitions.end() ? kNoOffset : own.position(partition, known->second).next;
    for (const DecodedChunkPtr& chunk : own.subscription.queue) {
      const auto range = std::ranges::find(chunk->ranges, partition, &DecodedChunk::Range::partition);
      if (range == chunk->ranges.end()) continue;
      next = range->first;
      break;
    }
    if (std::max(next, Offset(0)) < end_offset_of(ends, partition)) return false;
  }
  return true;
}

EndOffsets SourceFeed::taken_offsets(size_t topic) const {
  EndOffsets ends;
  for (const auto& [partition, state] : topics_[topic]->partitions) {
    ends.resize(static_cast<size_t>(partition.value()), Offset(0));
    ends.push_back(state.taken.next);
  }
  return ends;
}

bool SourceFeed::has_positions(size_t topic) const {
  return !topics_[topic]->partitions.empty() && !topics_[topic]->is_at_first_offsets;
}

EndOffsets SourceFeed::arrived_offsets(size_t topic) const {
  EndOffsets ends;
  for (const auto& [partition, end] : topics_[topic]->subscription.queued_until) {
    ends.resize(static_cast<size_t>(partition.value()), Offset(0));
    ends.push_back(end);
  }
  return ends;
}

bool SourceFeed::take_gap(size_t topic) {
  Topic& own = *topics_[topic];
  bool has_gap = false;
  const auto check = [&](PartitionIndex partition, Offset compacted_until) {
    if (compacted_until <= Offset(0) || compacted_until <= state(own, partition).checked_for_gaps) return;
    state(own, partition).checked_for_gaps = compacted_until;
    has_gap = true;
  };
  for (const auto& [partition, offset] : own.subscription.compacted_until) check(partition, offset);
  for (const auto& [partition, progress] : own.progress().partitions) check(partition, progress.compacted_until);
  return has_gap;
}

bool SourceFeed::has_partition_metadata(size_t source) const {
  const std::optional<size_t> index = topic_of(source);
  return index && topics_[*index]->has_metadata;
}

bool SourceFeed::Topic::has_any_source(const Sources& some) const {
  return !some || std::ranges::find_first_of(sources, *some) != sources.end();
}

const TopicProgress& SourceFeed::Topic::progress() const {
  return subscription.reader != nullptr ? subscription.reader->progress() : last_progress;
}

LogPosition SourceFeed::Topic::position(PartitionIndex partition, const PartitionProgress& progress) const {
  const auto state = partitions.find(partition);
  const LogPosition taken = state == partitions.end() ? LogPosition() : state->second.taken;
  const auto queued = subscription.queued_until.find(partition);
  if (queued != subscription.queued_until.end() && taken.next < queued->second) return taken;
  const auto delivered = subscription.delivered.find(partition);
  const bool is_ahead = delivered != subscription.delivered.end() && delivered->second.next >= progress.position.next;
  return is_ahead ? delivered->second : progress.position;
}

Offset SourceFeed::Topic::next_offset(PartitionIndex partition, const PartitionProgress& progress) const {
  const Offset next = position(partition, progress).next;
  if (next != kNoOffset) return next;
  for (const DecodedChunkPtr& chunk : subscription.queue) {
    const auto range = std::ranges::find(chunk->ranges, partition, &DecodedChunk::Range::partition);
    if (range != chunk->ranges.end()) return range->first;
  }
  return kNoOffset;
}

int64_t SourceFeed::Topic::lag() const {
  if (is_finished) return 0;
  const TopicProgress& read = progress();
  if (!read.has_metadata) return -1;
  int64_t records = 0;
  for (const auto& [partition, one] : read.partitions) {
    const Offset next = next_offset(partition, one);
    if (one.end == kNoOffset || next == kNoOffset) return -1;
    records += std::max<int64_t>(one.end - next, 0);
  }
  return records;
}

int64_t SourceFeed::lag(Sources of) const {
  int64_t records = 0;
  for (const std::unique_ptr<Topic>& topic : topics_) {
    const int64_t of_topic = topic->has_any_source(of) ? topic->lag() : 0;
    if (of_topic < 0) return -1;
    records += of_topic;
  }
  return records;
}

int64_t SourceFeed::published_lag(Sources of) const {
  int64_t records = lag(of);
  for (const std::unique_ptr<Topic>& topic : topics_) {
    if (records >= 0 && topic->has_any_source(of)) records += topic->unpublished_records;
  }
  return records;
}

bool SourceFeed::Topic::has_reached_target() const {
  return std::ranges::all_of(partitions, [](const auto& one) { return one.second.taken.next >= one.second.target; });
}

void SourceFeed::mark_published() {
  for (const std::unique_ptr<Topic>& topic : topics_) {
    topic->unpublished_records = 0;
    if (topic->target_set_at && topic->has_reached_target())
      topic->reached_at = std::exchange(topic->target_set_at, std::nullopt);
    if (topic->target_set_at || topic->lag() < 0) continue;
    for (const auto& [partition, progress] : topic->progress().partitions) {
      PartitionState& at = state(*topic, partition);
      at.taken = topic->position(partition, progress);
      at.target = progress.end;
    }
    (topic->has_reached_target() ? topic->reached_at : topic->target_set_at) = readers_.environment().executor.now();
  }
}

bool SourceFeed::is_catching_up(Sources of) const {
  const MonoTime now = readers_.environment().executor.now();
  return std::ranges::any_of(topics_, [&](const std::unique_ptr<Topic>& topic) {
    return topic->has_any_source(of) && (!topic->reached_at || now - *topic->reached_at > kStaleAfter);
  });
}

std::optional<Error> SourceFeed::transient_error(Sources of) const {
  for (const std::unique_ptr<Topic>& topic : topics_) {
    if (!topic->has_any_source(of)) continue;
    if (topic->start_error) return topic->start_error;
    if (topic->subscription.failure) return topic->subscription.failure;
    if (topic->subscription.reader == nullptr) continue;
    if (std::optional<Error> error = topic->subscription.reader->transient_error()) return error;
  }
  return std::nullopt;
}

}  // namespace weir::streams
