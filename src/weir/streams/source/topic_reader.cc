#include "weir/streams/source/topic_reader.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "weir/base/assert.h"
#include "weir/base/backoff.h"
#include "weir/base/prefetch.h"
#include "weir/runtime/worker_pool.h"
#include "weir/streams/job/time_slice.h"
#include "weir/streams/record_format.h"
#include "weir/streams/source/topic_readers.h"

namespace weir::streams {

namespace {

// The work that one thread decodes in one round: a few milliseconds.
constexpr size_t kDecodeTaskRecords = size_t{4} * columnar::kBatchRowsMax;
constexpr size_t kDecodeTaskBytes = 4 << 20;
// A thread stops early at this size of decoded rows. The rest of the round's records are decoded in the next round.
constexpr size_t kDecodedTaskBytesMax = 32 << 20;
// One job cannot process the rows of more threads than this.
constexpr size_t kDecodeThreadsMax = 4;
// Less than this is decoded on the shard, because the handoff would cost more than a few percent.
constexpr size_t kDecodeHandoffBytesMin = 256 << 10;
// A record counts as at least this many bytes, because a compact format takes as long to decode as its JSON.
constexpr size_t kDecodeRecordBytesMin = 96;
constexpr size_t kChunkBytesMax = 2 << 20;
// The share of a dataflow's memory limit for the records of one chunk.
constexpr uint64_t kChunkMemoryShare = 8;
// Buffers are never limited to less, so that reading always continues.
constexpr uint64_t kReaderBufferBytesMin = 1 << 20;
constexpr Duration kMergeCheckInterval = 1s;
constexpr Duration kSchemaRetryInterval = 1s;
constexpr Backoff kSeparation{.first = 2s, .max = 60s};

LogPositions start_positions(const TopicProgress& start) {
  LogPositions positions;
  for (const auto& [partition, progress] : start.partitions) positions.emplace(partition, progress.position);
  return positions;
}

bool reads_registry(const SourceDefinition& source) { return source.format != nullptr && source.format->uses_registry(); }

// An outage of that registry must not delay the other readers of the topic.
bool reads_external_registry(const TopicSubscription::Source& source) {
  return source.definition->format != nullptr && !source.definition->format->registry.url.empty();
}

bool needs_record(const TopicSubscription& subscription, PartitionIndex partition, Offset offset) {
  const auto found = subscription.delivered.find(partition);
  return found == subscription.delivered.end() || found->second.next <= offset;
}

// Appends the records that `chunk` lacks to `rest`. It is null if it was not decoded.
void add_undecoded_records(const ChunkRecords& records, const DecodedChunk* chunk, std::vector<RecordSlice>& rest) {
  size_t decoded = chunk == nullptr ? 0 : chunk->records;
  for (const RecordSlice& slice : records.slices) {
    if (decoded < slice.records.size()) rest.push_back({slice.batch, slice.records.subspan(decoded)});
    decoded -= std::min(decoded, slice.records.size());
  }
}

// Moves the positions past the records of `round` that precede `rest`, including those that no subscription needed. The
// consumer's own positions are after the whole round.
void advance_until(const std::vector<RecordSlice>& rest, const std::vector<RecordSlice>& round, TopicProgress& progress) {
  std::map<PartitionIndex, Offset> first_left;
  for (const RecordSlice& slice : rest) first_left.try_emplace(slice.batch->partition, slice.records.front().offset);
  for (const RecordSlice& slice : round) {
    const auto left = first_left.find(slice.batch->partition);
    const auto end = left == first_left.end()
                         ? slice.records.end()
                         : std::ranges::lower_bound(slice.records, left->second, {}, &record::Record::offset);
    PartitionProgress& at = progress.partitions[slice.batch->partition];
    at.end_confirmed_at.reset();
    if (end != slice.records.begin()) at.position = {std::prev(end)->offset.next(), slice.batch->leader_epoch};
  }
}

}  // namespace

TopicReader::TopicReader(TopicReaders& owner, const TopicScan& scan, TopicProgress start)
    : owner_(owner),
      env_(owner.environment()),
      consumer_(env_, owner.cluster(), scan, start_positions(start), owner.workers()),
      progress_(std::move(start)),
      buffers_({.account_max = 0, .budget = owner.limits().budget}, {}),
      decode_tasks_(env_.executor) {
  for (auto& [partition, progress] : progress_.partitions) progress.end_confirmed_at.reset();
}

void TopicReader::add(TopicSubscription& subscription) {
  WEIR_ASSERT(subscription.reader == nullptr && !is_decoding_ && !has_failed_, scan().topic);
  subscription.reader = this;
  subscriptions_.push_back(&subscription);
  owner_.on_added();
  has_new_subscriptions_ = true;
  for (const auto& [partition, position] : subscription.delivered) {
    const Offset own = progress_.partitions.at(partition).position.next;
    WEIR_ASSERT(own <= position.next, scan().topic, own.value(), position.next.value());
    if (own < position.next) boundaries_[partition].insert(position.next);
  }
}

void TopicReader::remove(TopicSubscription& subscription) {
  for (const auto& [partition, progress] : progress_.partitions) {
    LogPosition& delivered = subscription.delivered[partition];
    if (delivered.next < progress.position.next) delivered = progress.position;
    Offset& compacted = subscription.compacted_until[partition];
    compacted = std::max(compacted, progress.compacted_until);
  }
  std::erase(subscriptions_, &subscription);
  owner_.on_removed();
  subscription.reader = nullptr;
  has_new_subscriptions_ = true;
}

void TopicReader::wake() {
  wakeups_.notify_all();
  if (subscriptions_.empty()) consumer_.interrupt();
  if (subscriptions_.empty() && is_decoding_) unused_.request_stop();
}

DecodedChunkPtr TopicReader::take(TopicSubscription& subscription) {
  const bool was_full = is_full(subscription);
  DecodedChunkPtr chunk = std::move(subscription.queue.front());
  subscription.queue.pop_front();
  subscription.queued_records -= chunk->records;
  subscription.queued_bytes -= chunk->memory_bytes;
  if (was_full || subscription.queue.empty()) wakeups_.notify_all();
  return chunk;
}

Task<void> TopicReader::run() {
  owner_.merge(*this);
  if (!subscriptions_.empty()) consumer_.start();
  while (!subscriptions_.empty()) {
    count_buffers();
    if (has_failed_ || has_full_queue()) {
      co_await wait_for_room();
      continue;
    }
    owner_.merge(*this);
    if (subscriptions_.empty()) break;
    const bool expected_more = expects_more_;
    const bool is_continued = !collected_.empty();
    Result<void> collected;
    if (!is_continued) collected = co_await collect();
    const bool has_records = !collected_.empty();
    // If the first thread stops early again, the work of any others is lost.
    if (has_records) co_await decode_and_deliver(is_continued ? 1 : decode_threads());
    update_progress();
    // After the remaining records, the consumer returns its error again.
    if (!collected && collected_.empty()) fail_subscriptions(collected.error());
    if (has_records || expected_more || !collected) notify_subscriptions();
  }
  co_await consumer_.close();
}

bool TopicReader::is_full(const TopicSubscription& subscription) const {
  return subscription.queued_records >= kQueueRecordsMax || subscription.queued_bytes >= queue_bytes_max_;
}

bool TopicReader::has_full_queue() const {
  return std::ranges::any_of(subscriptions_, [this](const TopicSubscription* one) { return is_full(*one); });
}

bool TopicReader::can_merge() const {
  const MonoTime now = env_.executor.now();
  const auto delays = [&](const TopicSubscription* one) {
    return is_full(*one) || now < one->separate_until || std::ranges::any_of(one->sources, reads_external_registry);
  };
  return !subscriptions_.empty() && !has_failed_ && std::ranges::none_of(subscriptions_, delays);
}

Task<void> TopicReader::wait_for_room() {
  const auto is_waiting = [](const TopicSubscription* one) { return one->queue.empty(); };
  if (has_failed_ || std::ranges::none_of(subscriptions_, is_waiting)) {
    (void)co_await wakeups_.wait(env_.executor);
  } else if (delayed_ < kDelayMax) {
    const MonoTime began = env_.executor.now();
    (void)co_await wakeups_.wait(env_.executor, Deadline::at(began + (kDelayMax - delayed_)));
    delayed_ += env_.executor.now() - began;
  } else {
    separate_slow_subscriptions();
  }
}

void TopicReader::separate_slow_subscriptions() {
  const MonoTime now = env_.executor.now();
  std::vector<TopicSubscription*> slow;
  std::vector<TopicSubscription*> fast;
  for (TopicSubscription* const one : subscriptions_) (is_full(*one) ? slow : fast).push_back(one);
  for (TopicSubscription* const one : slow) {
    const bool is_repeated = now < one->separate_until + kSeparation.max;
    one->separation = kSeparation.next(is_repeated ? one->separation : Duration());
    one->separate_until = now + one->separation;
  }
  delayed_ = {};
  // The fast ones keep the fetched records, unless they are ahead and would have to wait for this reader.
  owner_.move_to_new_reader(boundaries_.empty() ? slow : fast);
}

size_t TopicReader::decode_threads() const {
  return owner_.workers() == nullptr ? 1 : std::min(owner_.workers()->threads(), kDecodeThreadsMax);
}

Task<Result<void>> TopicReader::collect() {
  const size_t records_max = decode_threads() * kDecodeTaskRecords;
  const size_t bytes_max = std::min(decode_threads() * kDecodeTaskBytes, queue_bytes_max_);
  // A query has no use for small batches being combined.
  const Duration idle_timeout = scan().range.stops_at_log_end || owner_.is_for_cache() ? Duration() : kIdleTimeout;
  MonoTime until = env_.executor.now() + (expects_more_ ? kIdleTimeout : kMergeCheckInterval);
  MonoTime latest = kFarFuture;
  for (size_t records = 0; records < records_max && collected_bytes_ < bytes_max;) {
    auto slice = co_await consumer_.next(records_max - records, Deadline::at(until));
    if (!slice || !*slice) {
      expects_more_ = false;
      if (!slice) co_return fail(slice.error());
      if (collected_.empty()) delayed_ = {};
      co_return Result<void>();
    }
    if (collected_.empty()) latest = env_.executor.now() + kCollectTimeMax;
    until = std::min(latest, env_.executor.now() + idle_timeout);
    records += (*slice)->records.size();
    collected_bytes_ += (*slice)->bytes();
    collected_.push_back(std::move(**slice));
  }
  expects_more_ = true;
  co_return Result<void>();
}

void TopicReader::update_decodings() {
  if (!std::exchange(has_new_subscriptions_, false)) return;
  std::map<std::string_view, std::pair<const SourceDefinition*, std::set<size_t>>> wanted;
  for (const TopicSubscription* const subscription : subscriptions_) {
    for (const TopicSubscription::Source& source : subscription->sources) {
      auto& [definition, columns] = wanted[source.decoding_text];
      definition = source.definition;
      columns.insert(source.columns.begin(), source.columns.end());
    }
  }
  const auto is_same = [](const auto& one, const std::shared_ptr<Decoding>& known) {
    return one.first == known->text && std::ranges::equal(one.second.second, known->columns);
  };
  if (std::ranges::equal(wanted, decodings_, is_same)) return;
  decodings_.clear();
  decoders_.clear();
  for (const auto& [text, use] : wanted) {
    decodings_.push_back(
        std::make_shared<Decoding>(std::string(text), *use.first, std::vector<size_t>(use.second.begin(), use.second.end())));
  }
}

// The subscriptions that wait for a registry may be removed meanwhile.
Task<void> TopicReader::fetch_schemas() {
  for (size_t next = 0; next < decodings_.size();) {
    const std::shared_ptr<Decoding> decoding = decodings_[next++];
    if (!reads_registry(decoding->rows.definition())) continue;
    // Each request has its own timeout. With one for all, a round with many unknown IDs would never finish.
    const client::Patience patience{Deadline::never(), unused_.token()};
    const Result<void> fetched =
        co_await decoding->schemas.fetch(owner_.schemas(), &decoding->rows.definition(), collected_, patience);
    if (fetched) continue;
    schema_error_ = fetched.error();
    (void)co_await runtime::sleep_until(env_.executor, env_.executor.now() + kSchemaRetryInterval, unused_.token());
    update_decodings();
    next = 0;
  }
  schema_error_.reset();
}

Task<void> TopicReader::decode_and_deliver(size_t threads_max) {
  is_decoding_ = true;
  update_decodings();
  if (std::ranges::any_of(decodings_, [](const auto& one) { return reads_registry(one->rows.definition()); }))
    co_await fetch_schemas();
  count_buffers();
  const uint64_t memory_max = owner_.limits().effective();
  std::vector<ChunkRecords> records =
      divide_into_chunks(collected_, boundaries_, std::min<uint64_t>(kChunkBytesMax, memory_max / kChunkMemoryShare));
  std::erase_if(records, [this](const ChunkRecords& chunk) {
    const RecordSlice& first = chunk.slices.front();
    return std::ranges::none_of(subscriptions_, [&](const TopicSubscription* one) {
      return needs_record(*one, first.batch->partition, first.records.front().offset);
    });
  });
  std::vector<DecodedChunkPtr> chunks(records.size());
  size_t work_bytes = 0;
  for (const RecordSlice& slice : collected_) work_bytes += slice.records.size() * kDecodeRecordBytesMin;
  work_bytes = std::max(work_bytes, collected_bytes_);
  const size_t tasks = std::clamp<size_t>(work_bytes / (2 * kDecodeHandoffBytesMin), 1, threads_max);
  for (size_t task = 0; task < tasks; ++task) {
    if (task == decoders_.size()) decoders_.push_back(std::make_unique<ChunkDecoder>(decodings_, memory_max));
    const size_t begin = records.size() * task / tasks;
    const size_t count = records.size() * (task + 1) / tasks - begin;
    const DecodeTask part{decoders_[task].get(), std::span<const ChunkRecords>(records).subspan(begin, count),
                          std::span(chunks).subspan(begin, count), work_bytes / tasks};
    if (count > 0) decode_tasks_.spawn(&TopicReader::decode, this, part);
  }
  (void)co_await decode_tasks_.join();
  for (const TopicSubscription* const subscription : subscriptions_) {
    prefetch_object(*subscription);
    prefetch_front(subscription->delivered);
    prefetch_front(subscription->queued_until);
  }
  deliver_round(records, chunks);
  is_decoding_ = false;
}

// Delivers the chunks up to the first record that was not decoded, and keeps the records from there on.
void TopicReader::deliver_round(std::span<const ChunkRecords> records, std::span<const DecodedChunkPtr> chunks) {
  std::vector<RecordSlice> rest;
  for (size_t i = 0; i < chunks.size(); ++i) {
    const bool is_next = rest.empty() && chunks[i] != nullptr;
    if (is_next) deliver(chunks[i]);
    add_undecoded_records(records[i], is_next ? chunks[i].get() : nullptr, rest);
  }
  if (!rest.empty()) {
    advance_until(rest, collected_, progress_);
    expects_more_ = true;
  }
  collected_ = std::move(rest);
  collected_bytes_ = 0;
  for (const RecordSlice& slice : collected_) collected_bytes_ += slice.bytes();
}

// If all workers are busy, the shard decodes for a job that keeps up, so that it does not wait for those with a backlog.
Task<void> TopicReader::decode(TopicReader* self, DecodeTask task) {
  runtime::WorkerPool* const workers = self->owner_.workers();
  TimeSlice time_slice(self->env_);
  time_slice.restart();
  size_t next = 0;
  size_t decoded_bytes = 0;
  const auto has_next = [&] { return next < task.records.size() && decoded_bytes < kDecodedTaskBytesMax; };
  const auto decode_next = [&] {
    task.chunks[next] = task.decoder->decode(task.records[next].slices);
    decoded_bytes += task.chunks[next++]->memory_bytes;
  };
  while (has_next()) {
    if (workers != nullptr && task.bytes >= kDecodeHandoffBytesMin && (self->expects_more_ || workers->has_idle_thread())) {
      const auto decode_rest = [&] {
        while (has_next()) decode_next();
      };
      co_await workers->run(decode_rest);
      co_return;
    }
    decode_next();
    if (time_slice.is_expired()) co_await time_slice.yield_turn();
  }
}

void TopicReader::deliver(const DecodedChunkPtr& chunk) {
  const DecodedChunk::Range& first = chunk->ranges.front();
  for (TopicSubscription* const subscription : subscriptions_) {
    const bool is_needed = needs_record(*subscription, first.partition, first.first);
    for (const DecodedChunk::Range& range : chunk->ranges) {
      LogPosition& delivered = subscription->delivered[range.partition];
      WEIR_ASSERT(is_needed ? delivered.next <= range.first : delivered.next >= range.after.next, scan().topic,
                  delivered.next.value(), range.first.value());
      if (!is_needed) continue;
      delivered = range.after;
      subscription->queued_until[range.partition] = range.after.next;
    }
    if (!is_needed) continue;
    subscription->queue.push_back(chunk);
    subscription->queued_records += chunk->records;
    subscription->queued_bytes += chunk->memory_bytes;
  }
}

void TopicReader::notify_subscriptions() {
  for (const TopicSubscription* const subscription : subscriptions_) subscription->wakeups->notify_all();
}

// The error may concern only records that the subscriptions ahead of this reader do not need, so those try on their own.
void TopicReader::fail_subscriptions(const Error& error) {
  has_failed_ = true;
  for (TopicSubscription* const subscription : std::vector(subscriptions_)) {
    const auto is_ahead = [this](const auto& entry) {
      return entry.second.next > progress_.partitions.at(entry.first).position.next;
    };
    if (std::ranges::none_of(subscription->delivered, is_ahead)) {
      subscription->failure = error;
      continue;
    }
    subscription->separate_until = env_.executor.now() + kSeparation.first;
    owner_.move_to_new_reader({subscription});
  }
}

const TopicProgress& TopicReader::progress() {
  if (progress_updated_at_ != env_.executor.now()) update_progress();
  return progress_;
}

void TopicReader::update_progress() {
  progress_updated_at_ = env_.executor.now();
  consumer_.update_ends(progress_);
  if (!collected_.empty()) return;
  consumer_.update_positions(progress_);
  for (auto entry = boundaries_.begin(); entry != boundaries_.end();) {
    std::set<Offset>& offsets = entry->second;
    offsets.erase(offsets.begin(), offsets.upper_bound(progress_.partitions.at(entry->first).position.next));
    entry = offsets.empty() ? boundaries_.erase(entry) : std::next(entry);
  }
}

size_t TopicReader::buffered_bytes() const {
  size_t queued = 0;
  for (const TopicSubscription* const subscription : subscriptions_) queued = std::max(queued, subscription->queued_bytes);
  return consumer_.buffered_bytes() + collected_bytes_ + queued;
}

// Reports the size of the buffers to the budget, and limits them to what the budget has left.
void TopicReader::count_buffers() {
  buffers_.set_buffer_bytes(buffered_bytes());
  const uint64_t share = buffers_.buffer_allowance() / 3;  // for each of prefetched, collected and queued records
  consumer_.limit_prefetch(std::clamp<uint64_t>(share, kReaderBufferBytesMin, client::ConsumerOptions().prefetch_bytes));
  queue_bytes_max_ = std::clamp<uint64_t>(share, kReaderBufferBytesMin, kQueueBytesMax);
}

}  // namespace weir::streams
