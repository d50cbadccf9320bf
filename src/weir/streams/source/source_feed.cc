#include "weir/streams/source/source_feed.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"

namespace weir::streams {

using client::Start;
using runtime::Task;

namespace {

constexpr std::string_view kChoice = "drop what reads it and create it again to begin with what is there";

client::ConsumerOptions feed_options(const std::vector<SourceDefinition>& sources) {
  constexpr Duration kEndWait = 5ms;
  client::ConsumerOptions options;
  if (std::ranges::any_of(sources, [](const SourceDefinition& source) { return source.part.ends_now; }))
    options.wait_max = kEndWait;
  options.read_committed = true;
  options.keeps_to_its_log = true;
  return options;
}

}  // namespace

SourceFeed::SourceFeed(runtime::Environment& env, client::Cluster& cluster, const std::vector<SourceDefinition>& sources,
                       const std::vector<size_t>& read, std::vector<PartitionClocks>& clocks)
    : env_(env),
      cluster_(cluster),
      sources_(sources),
      clocks_(clocks),
      consumer_(cluster, feed_options(sources)),
      tasks_(env.executor) {
  for (const size_t source : read) {
    auto same = std::ranges::find(topics_, sources[source].topic, &Topic::name);
    if (same == topics_.end()) {
      topics_.emplace_back().name = sources[source].topic;
      same = topics_.end() - 1;
      same->part = sources[source].part;
    }
    same->sources.push_back(source);
    same->is_waited_for = same->is_waited_for && !sources[source].fails_on_missing_topic;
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

SourceFeed::Place& SourceFeed::place(Topic& topic, PartitionIndex partition) {
  const auto [at, is_new] = topic.places.try_emplace(partition);
  if (is_new) {
    if (topic.part.end) at->second.end = Offset(std::max<int64_t>(*topic.part.end, 0));
    for (const size_t source : topic.sources)
      at->second.readers.push_back({source, clocks_[source].add(sources_[source].delay_us)});
  }
  return at->second;
}

void SourceFeed::restore(const std::vector<StoredPosition>& positions) {
  for (const StoredPosition& stored : positions) {
    if (topic_of(stored.position.source) == nullptr) continue;
    Topic& of = topic(sources_[stored.position.source].topic);
    Place& at = place(of, stored.position.partition);
    of.id = stored.position.topic;
    at.next = stored.position.next;
    at.epoch = stored.position.epoch;
    at.has_begun = true;
    for (const Reader& reader : at.readers) {
      if (reader.source == stored.position.source && stored.newest != kNoTime)
        clocks_[reader.source][reader.clock].row(stored.newest);
    }
  }
}

void SourceFeed::start() {
  if (!topics_.empty()) tasks_.spawn(&look, this);
}

Task<void> SourceFeed::look(SourceFeed* self) {
  const runtime::StopToken stop = self->stop_.token();
  std::vector<std::string> names;
  for (const Topic& topic : self->topics_) names.push_back(topic.name);
  while (!stop.stop_requested()) {
    const auto found = co_await self->cluster_.refresh(names, self->cluster_.one_attempt({Deadline::never(), stop}));
    if (found) {
      self->look_trouble_.reset();
      self->take(*found);
    } else {
      self->look_trouble_ = found.error();
    }
    bool is_complete = found.has_value();
    for (const Topic& topic : self->topics_) {
      const auto waits = [](const auto& entry) { return !entry.second.is_assigned; };
      is_complete = is_complete && topic.is_there && std::ranges::none_of(topic.places, waits);
    }
    runtime::Executor& executor = self->env_.executor;
    if (is_complete) (void)co_await self->look_again_.wait(executor, Deadline::at(executor.now() + kLookEvery), stop);
    (void)co_await sleep_until(executor, executor.now() + kLookSoon, stop);
  }
}

void SourceFeed::take(const std::vector<client::TopicPtr>& found) {
  for (Topic& topic : topics_) {
    const auto heard =
        std::ranges::find(found, topic.name, [](const client::TopicPtr& one) -> const std::string& { return one->name; });
    topic.is_looked_up = true;
    topic.is_there = heard != found.end();
    if (topic.is_there)
      take(topic, **heard);
    else if (!topic.is_waited_for)
      end(topic.name, ErrorCode::kUnknownTopicOrPartition, fmt::format("topic \"{}\" does not exist", topic.name));
  }
}

void SourceFeed::take(Topic& topic, const client::Topic& found) {
  if (!topic.id.is_zero() && !found.id.is_zero() && topic.id != found.id) {
    return end_made_anew(topic.name);
  }
  topic.id = found.id;
  for (const client::Partition& partition : found.partitions) {
    if (topic.part.partition && *topic.part.partition != partition.index.value()) continue;
    Place& at = place(topic, partition.index);
    if (!at.is_assigned && !at.is_over) assign(topic, partition.index, at);
  }
}

void SourceFeed::assign(const Topic& topic, PartitionIndex partition, Place& place) {
  place.is_assigned = true;
  Start start{.topic_id = topic.id};
  if (topic.part.offset && !place.takes_all) {
    start.kind = Start::Kind::kOffset;
    start.value = *topic.part.offset;
  } else if (topic.part.since_ms && !place.takes_all) {
    start.kind = Start::Kind::kTimestamp;
    start.value = *topic.part.since_ms;
  }
  if (place.next != kNoOffset) start = {Start::Kind::kOffset, place.next.value(), place.epoch, topic.id};
  consumer_.assign(topic.name, partition, start);
}

bool SourceFeed::is_in_hand(const Topic& topic, PartitionIndex partition) const {
  return batch_ && given_ < batch_->records.size() && batch_->partition == partition && batch_->topic == topic.name;
}

Task<Result<std::optional<SourceFeed::Piece>>> SourceFeed::next(size_t records_max, client::Patience patience) {
  WEIR_ASSERT(records_max > 0);
  for (;;) {
    if (end_) co_return fail(*end_);
    if (batch_ && given_ < batch_->records.size()) co_return next_piece(records_max);
    auto polled = co_await consumer_.poll(patience);
    if (polled) {
      batch_ = std::move(*polled);
      given_ = 0;
      if (!batch_ && !end_) co_return std::optional<Piece>();
      if (batch_) leave_out_rest();
    } else if (polled.error().code() == ErrorCode::kCancelled) {
      co_return fail(ErrorCode::kCancelled);
    } else {
      partition_failed(polled.error());
    }
  }
}

// Of the batch, what lies behind the topic's part.
void SourceFeed::leave_out_rest() {
  Topic& of = topic(batch_->topic);
  Place& place = of.places.at(batch_->partition);
  if (of.part.ends_now) place.end = end_offset(of, batch_->partition, place);
  if (!place.end || batch_->records.empty() || batch_->records.back().offset.next() < *place.end) return;
  const auto is_behind = [&](const record::Record& record) { return record.offset >= *place.end; };
  batch_->records.erase(std::ranges::find_if(batch_->records, is_behind), batch_->records.end());
  place.is_over = true;
  place.is_assigned = false;
  consumer_.unassign(batch_->topic, batch_->partition);
}

SourceFeed::Piece SourceFeed::next_piece(size_t records_max) {
  const std::span<const record::Record> left = std::span(batch_->records).subspan(given_);
  const std::span<const record::Record> records = left.first(std::min(records_max, left.size()));
  given_ += records.size();
  Place& place = topic(batch_->topic).places.at(batch_->partition);
  place.has_begun = true;
  place.next = records.back().offset.next();
  place.epoch = batch_->leader_epoch;
  place.trouble.reset();
  const size_t bytes = std::max(batch_->bytes.size(), batch_->scratch.size());
  return {batch_->partition, records, place.readers, bytes * records.size() / batch_->records.size()};
}

void SourceFeed::partition_failed(const Error& error) {
  const client::PartitionKey& key = *consumer_.failed();
  Topic& of = topic(key.topic);
  Place& place = of.places.at(key.index);
  if (error.code() == ErrorCode::kUnknownTopicId) return end_made_anew(key.topic);
  if (error.code() == ErrorCode::kOffsetOutOfRange && place.has_begun) {
    return end(
        key.topic, error.code(),
        fmt::format("{}: records that were not read yet are gone, or others lie in their place: {}", error.message(), kChoice));
  }
  // Where nothing was read, the beginning has moved. Everything else can pass.
  if (error.code() == ErrorCode::kOffsetOutOfRange) {
    place.next = kNoOffset;
    place.takes_all = true;
  } else {
    place.trouble = error;
  }
  place.is_assigned = false;
  consumer_.unassign(key.topic, key.index);
  look_again_.notify_all();
}

void SourceFeed::end_made_anew(const std::string& topic) {
  end(topic, ErrorCode::kUnknownTopicId, fmt::format("topic \"{}\" was deleted and made anew: {}", topic, kChoice));
}

void SourceFeed::end(const std::string& topic, ErrorCode code, std::string reason) {
  if (end_) return;
  end_ = Error(code, std::move(reason));
  failed_topic_ = topic;
  consumer_.interrupt();
}

std::vector<StoredPosition> SourceFeed::positions() const {
  std::vector<StoredPosition> positions;
  for (size_t source = 0; source < sources_.size(); ++source) {
    const Topic* const topic = topic_of(source);
    if (topic == nullptr) continue;
    for (const auto& [partition, place] : topic->places) {
      // Behind the last record there may have been marks of transactions, and what was compacted away.
      const bool is_in_hand_now = is_in_hand(*topic, partition);
      const Offset read_to = consumer_.position(topic->name, partition).value_or(kNoOffset);
      const Offset next = is_in_hand_now ? place.next : std::max(place.next, read_to);
      if (next == kNoOffset) continue;
      const auto reader = std::ranges::find(place.readers, source, &Reader::source);
      const LeaderEpoch epoch =
          is_in_hand_now ? place.epoch : std::max(place.epoch, consumer_.position_epoch(topic->name, partition));
      positions.push_back({{source, topic->id, partition, next, epoch}, clocks_[source][reader->clock].newest()});
    }
  }
  return positions;
}

void SourceFeed::hear_ends() {
  for (Topic& topic : topics_) {
    for (auto& [partition, place] : topic.places) {
      const std::optional<MonoTime> heard =
          is_in_hand(topic, partition) ? std::nullopt : consumer_.end_heard(topic.name, partition);
      for (const Reader& reader : place.readers) clocks_[reader.source][reader.clock].end_heard(heard);
      if (heard) place.trouble.reset();
    }
  }
}

bool SourceFeed::knows_partitions(size_t source) const {
  const Topic* const topic = topic_of(source);
  return topic != nullptr && topic->is_looked_up;
}

bool SourceFeed::Topic::is_among(const Sources& some) const {
  return !some || std::ranges::find_first_of(sources, *some) != sources.end();
}

Offset SourceFeed::next_offset(const Topic& topic, PartitionIndex partition, const Place& place) const {
  if (is_in_hand(topic, partition)) return batch_->records[given_].offset;
  if (place.is_over) return place.end.value_or(place.next);
  return consumer_.position(topic.name, partition).value_or(place.next);
}

Offset SourceFeed::end_offset(const Topic& topic, PartitionIndex partition, const Place& place) const {
  if (place.is_over) return place.end.value_or(place.next);
  const Offset readable = consumer_.readable_end(topic.name, partition);
  return readable == kNoOffset ? kNoOffset : std::min(readable, place.end.value_or(readable));
}

int64_t SourceFeed::records_behind(const Topic& topic) const {
  if (!topic.is_looked_up) return -1;
  int64_t records = 0;
  for (const auto& [partition, place] : topic.places) {
    const Offset end = end_offset(topic, partition, place);
    if (end == kNoOffset) return -1;
    records += std::max<int64_t>(end - next_offset(topic, partition, place), 0);
  }
  return records;
}

int64_t SourceFeed::behind(Sources of) const {
  int64_t records = 0;
  for (const Topic& topic : topics_) {
    const int64_t of_topic = topic.is_among(of) ? records_behind(topic) : 0;
    if (of_topic < 0) return -1;
    records += of_topic;
  }
  return records;
}

bool SourceFeed::has_reached_goal(const Topic& topic) const {
  return std::ranges::all_of(topic.places,
                             [&](const auto& one) { return next_offset(topic, one.first, one.second) >= one.second.goal; });
}

void SourceFeed::note_published() {
  for (Topic& topic : topics_) {
    if (topic.goal_at && has_reached_goal(topic)) topic.reached_at = std::exchange(topic.goal_at, std::nullopt);
    if (topic.goal_at || records_behind(topic) < 0) continue;
    for (auto& [partition, place] : topic.places) place.goal = end_offset(topic, partition, place);
    (has_reached_goal(topic) ? topic.reached_at : topic.goal_at) = env_.executor.now();
  }
}

bool SourceFeed::is_catching_up(Sources of) const {
  return std::ranges::any_of(topics_, [&](const Topic& topic) {
    return topic.is_among(of) && (!topic.reached_at || env_.executor.now() - *topic.reached_at > kStaleAfter);
  });
}

std::optional<Error> SourceFeed::trouble(Sources of) const {
  if (end_) return end_;
  if (of && of->empty()) return std::nullopt;
  for (const Topic& topic : topics_) {
    if (!topic.is_among(of)) continue;
    for (const auto& [partition, place] : topic.places) {
      if (place.trouble) return place.trouble;
    }
  }
  // What the consumer says about one topic also comes as an error of its partitions.
  const std::optional<Error>& brokers = consumer_.trouble();
  const auto is_about_topic = [](ErrorCode code) {
    return code == ErrorCode::kUnknownTopicOrPartition || code == ErrorCode::kTopicAuthorizationFailed;
  };
  if (brokers && !(of && is_about_topic(brokers->code()))) return brokers;
  if (look_trouble_) return look_trouble_;
  for (const Topic& topic : topics_) {
    if (topic.is_among(of) && topic.is_looked_up && !topic.is_there) {
      return Error(ErrorCode::kUnknownTopicOrPartition, fmt::format("topic \"{}\" does not exist: waiting for it", topic.name));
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
