#include "weir/client/consumer.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/record/batches.h"

namespace weir::client {

namespace {

// A worker stops reading a chunk ahead at this much memory, and before a batch that is larger. poll() reads the rest.
constexpr size_t kReadAheadBytesMax = 8 << 20;

std::string name_of(const PartitionKey& key) { return fmt::format("{}-{}", key.topic, key.index); }

}  // namespace

Consumer::Consumer(Cluster& cluster, ConsumerOptions options)
    : cluster_(cluster), env_(cluster.environment()), options_(options), admin_(cluster), lane_(cluster.own_lane()), tasks_(env_.executor) {}

Consumer::~Consumer() = default;

void Consumer::assign(std::string topic, PartitionIndex partition, Start start) {
  unassign(topic, partition);
  const auto place = std::make_shared<Place>();
  place->key = {std::move(topic), partition};
  place->start = start;
  place->topic_id = start.topic_id;
  if (start.kind == Start::Kind::kOffset) {
    place->fetch_from = place->deliver_from = Offset(start.value);
    place->last_epoch = place->deliver_epoch = start.leader_epoch;
  }
  places_[place->key] = place;
  news_.notify_all();
}

void Consumer::unassign(const std::string& topic, PartitionIndex partition) {
  const auto found = places_.find(PartitionKey{topic, partition});
  if (found == places_.end()) return;
  for (const Chunk& chunk : found->second->chunks) stock_bytes_ -= chunk.stock_bytes;
  places_.erase(found);
}

bool Consumer::is_current(const PlacePtr& place) const {
  const auto found = places_.find(place->key);
  return found != places_.end() && found->second == place;
}

std::optional<Offset> Consumer::position(const std::string& topic, PartitionIndex partition) const {
  const auto found = places_.find(PartitionKey{topic, partition});
  return found == places_.end() ? std::nullopt : found->second->deliver_from;
}

LeaderEpoch Consumer::position_epoch(const std::string& topic, PartitionIndex partition) const {
  const auto found = places_.find(PartitionKey{topic, partition});
  return found == places_.end() ? kNoLeaderEpoch : found->second->deliver_epoch;
}

Offset Consumer::compacted_until(const std::string& topic, PartitionIndex partition) const {
  const auto found = places_.find(PartitionKey{topic, partition});
  return found == places_.end() ? kNoOffset : found->second->compacted_until;
}

Offset Consumer::readable_end(const std::string& topic, PartitionIndex partition) const {
  const auto found = places_.find(PartitionKey{topic, partition});
  return found == places_.end() ? kNoOffset : found->second->readable_end;
}

std::optional<MonoTime> Consumer::end_heard(const std::string& topic, PartitionIndex partition) const {
  const auto found = places_.find(PartitionKey{topic, partition});
  if (found == places_.end() || found->second->deliver_from != found->second->fetch_from) return std::nullopt;
  return found->second->end_heard;
}

std::optional<Gap> Consumer::take_gap() {
  if (gaps_.empty()) return std::nullopt;
  const Gap gap = std::move(gaps_.front());
  gaps_.pop_front();
  return gap;
}

Task<void> Consumer::close() {
  stop_.request_stop();
  (void)co_await tasks_.join();
  cluster_.give_back(lane_);
}

Task<Result<std::optional<ConsumedBatch>>> Consumer::poll(Patience patience) {
  for (;;) {
    // Partitions take turns: the one after the last is first.
    auto at = last_polled_ ? places_.upper_bound(*last_polled_) : places_.begin();
    for (size_t i = 0; i < places_.size(); ++i, ++at) {
      if (at == places_.end()) at = places_.begin();
      Place& place = *at->second;
      if (place.error) {
        Error error = place.error->about(ErrorResource::kTopic, place.key.topic);
        place.error.reset();
        place.rests = true;
        failed_ = place.key;
        co_return fail(std::move(error));
      }
      auto batch = next_batch(place);
      if (!batch) {
        place.rests = true;
        failed_ = place.key;
        co_return fail(batch.error().within(name_of(place.key)));
      }
      if (*batch) {
        last_polled_ = place.key;
        returned_at_ = env_.executor.now();
        start_what_is_due();
        co_return std::move(*batch);
      }
    }
    start_what_is_due();
    if (interrupted_) {
      interrupted_ = false;
      co_return std::optional<ConsumedBatch>();
    }
    // Records that have arrived are returned even if a worker takes longer than the deadline.
    const bool is_reading = reading_ahead_ > 0;
    const MonoTime until = is_reading ? next_due() : std::min(patience.deadline.when, next_due());
    const Result<void> woken = co_await news_.wait(env_.executor, Deadline::at(until), patience.stop);
    if (!woken && woken.error().code() == ErrorCode::kCancelled) co_return fail(ErrorCode::kCancelled);
    if (!woken && !is_reading && env_.executor.now() >= patience.deadline.when) co_return std::optional<ConsumedBatch>();
  }
}

Result<std::optional<ConsumedBatch>> Consumer::next_batch(Place& place) {
  while (!place.chunks.empty() && !place.rests) {
    Chunk& chunk = place.chunks.front();
    if (chunk.ahead != nullptr && !chunk.ahead->is_done) break;
    const bool is_read = chunk.ahead != nullptr && !chunk.ahead->batches.empty();
    record::Batches batches(chunk.bytes.view().subspan(chunk.at));
    WEIR_TRY(const std::optional<record::AnyBatch> found, batches.next());
    if (!found) {
      stock_bytes_ -= chunk.stock_bytes;
      place.chunks.pop_front();
      continue;
    }
    if (options_.checks_crc && !is_read && !found->crc_matches()) {
      return fail(ErrorCode::kCorruptMessage, fmt::format("checksum mismatch in the batch at offset {}", *place.deliver_from));
    }
    const record::BatchView* v2 = found->v2();
    if (v2 == nullptr) {
      return fail(ErrorCode::kUnsupportedForMessageFormat, "this client does not support message formats older than Kafka 0.11");
    }
    const Offset from = *place.deliver_from;
    const bool has_records = !is_aborted(chunk, *v2) && !v2->is_control() && found->last_offset() >= from;
    ConsumedBatch out;
    if (is_read) {
      out = std::move(chunk.ahead->batches.front());
      chunk.ahead->batches.pop_front();
    } else if (has_records) {
      WEIR_CHECK(read_batch(*v2, codecs_, out));
    }
    out.records.erase(out.records.begin(),
                      has_records ? std::ranges::lower_bound(out.records, from, {}, &record::Record::offset) : out.records.end());
    out.topic = place.key.topic;
    out.partition = place.key.index;
    out.leader_epoch = v2->leader_epoch();
    out.bytes = chunk.bytes.slice(chunk.at, found->size_bytes());
    // Only now: a batch that cannot be read must not be committed as done.
    chunk.at += found->size_bytes();
    const int64_t present = has_records ? std::ssize(out.records) : v2->record_count();
    if (present < found->next_offset() - from) place.compacted_until = found->next_offset();
    place.deliver_from = std::max(from, found->next_offset());
    place.deliver_epoch = v2->leader_epoch();
    if (!out.records.empty()) return std::optional<ConsumedBatch>(std::move(out));
  }
  return std::optional<ConsumedBatch>();
}

// Sets the records of `out`. Views into `scratch` survive moves: a moved vector keeps its block.
Result<void> Consumer::read_batch(const record::BatchView& view, codec::Codecs& codecs, ConsumedBatch& out) const {
  WEIR_TRY(out.records, record::read_records(view, codecs, options_.batch_bytes_max, out.scratch));
  return {};
}

Task<void> Consumer::read_ahead(Consumer* self, PartitionKey key, SharedBytes bytes, std::shared_ptr<ReadAhead> ahead) {
  const size_t bytes_max = std::min(self->options_.batch_bytes_max, kReadAheadBytesMax);
  size_t memory = 0;
  const auto read = [&] {
    codec::Codecs codecs;
    record::Batches batches(bytes.view());
    for (auto found = batches.next(); found && *found && memory < kReadAheadBytesMax; found = batches.next()) {
      if ((*found)->v2() == nullptr || !(*found)->crc_matches()) return;
      ConsumedBatch out;
      auto records = record::read_records(*(*found)->v2(), codecs, bytes_max, out.scratch);
      if (!records) return;
      out.records = std::move(*records);
      memory += sizeof out + out.scratch.capacity() + out.records.capacity() * sizeof(record::Record);
      ahead->batches.push_back(std::move(out));
    }
  };
  co_await self->options_.workers->run(read);
  ahead->is_done = true;
  --self->reading_ahead_;
  self->news_.notify_all();
  const auto place = self->places_.find(key);
  if (place == self->places_.end()) co_return;
  for (Chunk& chunk : place->second->chunks) {
    if (chunk.ahead != ahead) continue;
    chunk.stock_bytes += memory;
    self->stock_bytes_ += memory;
  }
}

// Keeps account of the transactions that the broker said were aborted. True for their records.
bool Consumer::is_aborted(Chunk& chunk, const record::BatchView& batch) const {
  if (!options_.read_committed || !batch.is_transactional()) return false;
  while (!chunk.aborted.empty() && chunk.aborted.front().first <= batch.last_offset()) {
    chunk.aborting[chunk.aborted.front().second] = true;
    chunk.aborted.erase(chunk.aborted.begin());
  }
  if (batch.is_control()) {
    chunk.aborting.erase(batch.producer_id());
    return false;
  }
  return chunk.aborting.contains(batch.producer_id());
}

bool Consumer::is_fetchable(const Place& place) const {
  return !place.rests && !place.error && place.fetch_from && place.leader != kNoBroker && place.chunks.size() < kChunksMax &&
         place.not_before <= env_.executor.now();
}

MonoTime Consumer::next_due() const {
  MonoTime due = kFarFuture;
  for (const auto& [key, place] : places_) {
    if (place->not_before > env_.executor.now()) due = std::min(due, place->not_before);
  }
  return due;
}

void Consumer::start_what_is_due() {
  if (stop_.stop_requested()) return;
  bool unresolved = false;
  for (const auto& [key, place] : places_) {
    if (is_fetchable(*place) && stock_bytes_ < options_.prefetch_bytes) {
      Fetcher& fetcher = fetchers_[place->leader];
      if (!fetcher.running) {
        fetcher.running = true;
        tasks_.spawn(&fetch_from, this, place->leader);
      }
    }
    const bool lacks = !place->fetch_from || place->leader == kNoBroker;
    unresolved = unresolved || (lacks && !place->rests && !place->error && place->not_before <= env_.executor.now());
  }
  if (unresolved && !resolving_) {
    resolving_ = true;
    tasks_.spawn(&resolve, this);
  }
}

void Consumer::again_later(Place& place, bool refresh) {
  place.not_before = env_.executor.now() + cluster_.options().retry_backoff.after(++place.failures);
  if (!refresh) return;
  cluster_.forget(place.key.topic);
  place.leader = kNoBroker;
}

}  // namespace weir::client
