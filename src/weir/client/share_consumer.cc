#include "weir/client/share_consumer.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/protocol/share_fetch.h"
#include "weir/protocol/share_group_heartbeat.h"
#include "weir/record/batch.h"

namespace weir::client {
namespace {

constexpr int32_t kLeavesGroup = -1;
constexpr int32_t kEndsSession = -1;
constexpr Duration kFirstHeartbeat = 500ms;  // until there is an assignment
constexpr Duration kRetryBackoff = 200ms;
constexpr size_t kSharedBatchBytesMax = 512 << 20;

bool ends_membership(ErrorCode code) {
  return code == ErrorCode::kUnsupportedVersion || code == ErrorCode::kGroupMaxSizeReached ||
         code == ErrorCode::kGroupIdNotFound || code == ErrorCode::kGroupAuthorizationFailed ||
         code == ErrorCode::kTopicAuthorizationFailed || code == ErrorCode::kInvalidRequest || code == ErrorCode::kInvalidGroupId;
}

int32_t next_session_epoch(int32_t epoch) { return epoch == INT32_MAX ? 1 : epoch + 1; }

}  // namespace

ShareConsumer::ShareConsumer(Cluster& cluster, ShareOptions options)
    : cluster_(cluster),
      env_(cluster.environment()),
      options_(std::move(options)),
      member_id_(env_.random.uuid().text()),
      lane_(cluster.own_lane()),
      tasks_(env_.executor) {
  tasks_.spawn(&ShareConsumer::heartbeat_loop, this);
}

ShareConsumer::~ShareConsumer() { cluster_.give_back(lane_); }

Task<void> ShareConsumer::refresh_topics(Patience patience) {
  const auto topics = co_await cluster_.refresh(options_.topics, patience);
  if (!topics) co_return;
  topics_.clear();
  for (const TopicPtr& topic : *topics) topics_.emplace(topic->id, topic);
}

// Returns the heartbeat interval in milliseconds.
Task<Result<int32_t>> ShareConsumer::heartbeat(int32_t epoch, Patience patience) {
  protocol::ShareGroupHeartbeatRequest request;
  request.group_id = options_.group;
  request.member_id = member_id_;
  request.member_epoch = epoch;
  if (epoch == 0) request.subscribed_topic_names = options_.topics;
  const auto response = co_await call_coordinator(
      cluster_, options_.group, std::move(request),
      [](const protocol::ShareGroupHeartbeatResponse& one) { return one.error_code; }, patience);
  if (!response) co_return fail(response.error());
  if (response->error_code != ErrorCode::kNone)
    co_return fail(
        Error(response->error_code, response->error_message.value_or("")).about(ErrorResource::kGroup, options_.group));
  member_epoch_ = response->member_epoch;
  if (response->assignment) {
    assigned_.clear();
    for (auto& [broker, session] : sessions_) session.may_have_records = true;
    for (const auto& topic : response->assignment->topic_partitions) {
      for (const PartitionIndex partition : topic.partitions) assigned_.emplace(topic.topic_id, partition);
    }
    co_await refresh_topics(patience);
    changed_.notify_all();
  } else if (has_leaderless_partition()) {
    co_await refresh_topics(patience);
    changed_.notify_all();
  }
  co_return response->heartbeat_interval_ms;
}

Task<void> ShareConsumer::heartbeat_loop(ShareConsumer* self) {
  runtime::Executor& executor = self->env_.executor;
  while (!self->stop_.stop_requested()) {
    const auto interval = co_await self->heartbeat(self->member_epoch_, {Deadline::never(), self->stop_.token()});
    Duration pause = kRetryBackoff;
    if (interval) {
      pause = self->assigned_.empty() ? kFirstHeartbeat : Duration(std::chrono::milliseconds(*interval));
    } else if (interval.error().code() == ErrorCode::kUnknownMemberId ||
               interval.error().code() == ErrorCode::kFencedMemberEpoch) {
      self->member_epoch_ = 0;
      self->assigned_.clear();
    } else if (ends_membership(interval.error().code())) {
      self->fatal_ = interval.error();
      self->changed_.notify_all();
      co_return;
    }
    (void)co_await runtime::sleep_until(executor, executor.now() + pause, self->stop_.token());
  }
}

// A leaderless partition is not fetched, so no fetch error would trigger a metadata refresh.
bool ShareConsumer::has_leaderless_partition() const {
  return std::ranges::any_of(assigned_, [&](const PartitionId& key) {
    const auto topic = topics_.find(key.first);
    const Partition* const partition = topic == topics_.end() ? nullptr : topic->second->partition(key.second);
    return partition == nullptr || partition->leader == kNoBroker;
  });
}

std::set<ShareConsumer::PartitionId> ShareConsumer::partitions_led_by(BrokerId broker) const {
  std::set<PartitionId> wanted;
  for (const PartitionId& key : assigned_) {
    const auto topic = topics_.find(key.first);
    const Partition* const partition = topic == topics_.end() ? nullptr : topic->second->partition(key.second);
    if (partition != nullptr && partition->leader == broker) wanted.insert(key);
  }
  return wanted;
}

// Fetches from each idle broker that has no buffered records, and has assigned partitions or pending acknowledgments.
void ShareConsumer::start_fetches() {
  for (const auto& [id, topic] : topics_) {
    for (const Partition& partition : topic->partitions) {
      if (partition.leader != kNoBroker && assigned_.contains({id, partition.index})) sessions_.try_emplace(partition.leader);
    }
  }
  for (auto& [broker, session] : sessions_) {
    if (session.is_fetching || session.buffered > 0 || session.not_before > env_.executor.now()) continue;
    if (session.acks.empty() && partitions_led_by(broker).empty()) continue;
    session.is_fetching = true;
    tasks_.spawn(&ShareConsumer::fetch, this, broker);
  }
}

Task<void> ShareConsumer::fetch(ShareConsumer* self, BrokerId broker) {
  BrokerSession& session = self->sessions_.at(broker);
  const Patience patience = self->cluster_.one_attempt({Deadline::never(), self->stop_.token()});
  const Result<void> done = co_await self->fetch_once(broker, session, false, patience);
  session.is_fetching = false;
  if (!done) {
    session.may_have_records = false;
    session.not_before = self->env_.executor.now() + kRetryBackoff;
    co_await self->refresh_topics(self->cluster_.one_attempt({Deadline::never(), self->stop_.token()}));
  }
  self->changed_.notify_all();
}

// If the request fails, the broker releases the unacknowledged records when their locks expire.
Task<Result<void>> ShareConsumer::fetch_once(BrokerId broker, BrokerSession& session, bool is_last, Patience patience) {
  using Request = protocol::ShareFetchRequest;
  Request request;
  request.group_id = options_.group;
  request.member_id = member_id_;
  request.share_session_epoch = is_last ? kEndsSession : session.epoch;
  request.max_wait_ms = is_last ? 0 : static_cast<int32_t>(options_.wait_max / 1ms);
  request.min_bytes = 1;
  request.max_bytes = options_.bytes_max;
  request.max_records = options_.records_max;
  request.batch_size = options_.records_max;
  const std::set<PartitionId> wanted = is_last ? std::set<PartitionId>() : partitions_led_by(broker);
  const auto row_of = [&](const PartitionId& key) -> Request::FetchPartition& {
    auto topic = std::ranges::find(request.topics, key.first, &Request::FetchTopic::topic_id);
    if (topic == request.topics.end()) topic = request.topics.insert(topic, {.topic_id = key.first, .partitions = {}});
    auto partition = std::ranges::find(topic->partitions, key.second, &Request::FetchPartition::partition_index);
    if (partition == topic->partitions.end()) partition = topic->partitions.insert(partition, {.partition_index = key.second});
    return *partition;
  };
  for (const PartitionId& key : wanted) {
    if (!session.partitions.contains(key)) (void)row_of(key);
  }
  for (const Ack& ack : std::exchange(session.acks, {})) {
    if (session.epoch == 0) continue;  // its session no longer exists
    row_of(ack.key).acknowledgement_batches.push_back(
        {.first_offset = ack.first, .last_offset = ack.last, .acknowledge_types = {static_cast<int8_t>(ack.type)}});
  }
  for (const PartitionId& key : session.partitions) {
    if (!is_last && !wanted.contains(key))
      request.forgotten_topics_data.push_back({.topic_id = key.first, .partitions = {key.second}});
  }
  WEIR_CO_TRY(const ConnectionPtr connection, co_await cluster_.broker(broker, lane_, patience));
  auto response = co_await connection->call(std::move(request), patience);
  if (!response || response->error_code != ErrorCode::kNone) {
    session.epoch = 0;
    session.partitions.clear();
    if (!response) co_return fail(response.error());
    co_return fail(response->error_code, response->error_message.value_or(""));
  }
  session.epoch = next_session_epoch(session.epoch);
  session.partitions = wanted;
  session.may_have_records = false;
  Result<void> outcome;
  for (auto& topic : response->responses) {
    for (auto& partition : topic.partitions) {
      if (partition.error_code != ErrorCode::kNone) outcome = fail(partition.error_code);
      const PartitionId id{topic.topic_id, partition.partition_index};
      const MonoTime now = env_.executor.now();
      const bool has_storage_error = partition.error_code == ErrorCode::kKafkaStorageError;
      if (has_storage_error || partition.weir_is_downloading) {
        Stall& stall = stalls_.try_emplace(id, Stall{now, now}).first->second;
        stall.last = now;
        stall.has_storage_error = stall.has_storage_error || has_storage_error;
        session.may_have_records = true;
      }
      if (partition.acquired_records.empty()) continue;
      session.may_have_records = true;
      stalls_.erase(id);
      FetchedRecords one{.from = broker, .key = id, .bytes = partition.records.joined(), .ranges = {}};
      for (const auto& range : partition.acquired_records) one.ranges.push_back({range.first_offset, range.last_offset});
      fetched_.push_back(std::move(one));
      ++session.buffered;
    }
  }
  co_return outcome;
}

bool ShareConsumer::expects_records() const {
  if (topics_.empty()) return true;  // the first fetch waits for the metadata
  return std::ranges::any_of(sessions_, [](const auto& one) { return one.second.is_fetching && one.second.may_have_records; });
}

std::optional<Error> ShareConsumer::stall(Duration at_least) const {
  constexpr Duration kStallLifetime = 10s;  // another member may have received the records
  const MonoTime now = env_.executor.now();
  for (const auto& [id, stall] : stalls_) {
    const auto topic = topics_.find(id.first);
    if (topic == topics_.end() || now - stall.first < at_least || now - stall.last > kStallLifetime) continue;
    if (!stall.has_storage_error) {
      return Error(ErrorCode::kRequestTimedOut,
                   fmt::format("the broker has not returned the records of {}-{} yet; tiered storage may be slow or throttled",
                               topic->second->name, id.second));
    }
    return Error(ErrorCode::kKafkaStorageError,
                 fmt::format("the broker cannot read {}-{} from its disk or tiered storage; run weir doctor", topic->second->name,
                             id.second));
  }
  return std::nullopt;
}

void ShareConsumer::acknowledge(const Ack& ack) {
  if (ack.last < ack.first) return;
  std::vector<Ack>& acks = sessions_[last_poll_broker_].acks;
  const bool is_contiguous =
      !acks.empty() && acks.back().key == ack.key && acks.back().last.next() == ack.first && acks.back().type == ack.type;
  if (is_contiguous)
    acks.back().last = ack.last;
  else
    acks.push_back(ack);
}

// Offsets without a record stay accepted, so that they do not become dead letters.
void ShareConsumer::apply_ack_type(std::span<const record::Record> records) {
  if (options_.ack_type == ShareAckType::kAccept) return;
  auto next = records.begin();
  for (Ack rest : std::exchange(last_poll_acks_, {})) {
    for (; next != records.end() && next->offset <= rest.last; ++next) {
      if (rest.first < next->offset) last_poll_acks_.push_back({rest.key, rest.first, next->offset.prev()});
      last_poll_acks_.push_back({rest.key, next->offset, next->offset, options_.ack_type});
      rest.first = next->offset.next();
    }
    last_poll_acks_.push_back(rest);
  }
}

void ShareConsumer::acknowledge_last_poll() {
  for (const Ack& one : std::exchange(last_poll_acks_, {})) {
    acknowledge({one.key, one.first, std::min(one.last, release_from_.prev()), one.type});
    acknowledge({one.key, std::max(one.first, release_from_), one.last, ShareAckType::kRelease});
  }
  release_from_ = Offset(INT64_MAX);
}

// Returns the acquired records of the next buffered batch. All acquired offsets are acknowledged later, including gaps.
Result<std::optional<ConsumedBatch>> ShareConsumer::next_records() {
  while (!fetched_.empty()) {
    FetchedRecords& buffered = fetched_.front();
    if (buffered.at >= buffered.bytes.size()) {
      --sessions_[buffered.from].buffered;
      fetched_.pop_front();
      continue;
    }
    const SharedBytes rest = buffered.bytes.slice(buffered.at, buffered.bytes.size() - buffered.at);
    WEIR_TRY(const record::BatchView batch, record::BatchView::parse(rest.view()));
    buffered.at += batch.size_bytes();
    ConsumedBatch found;
    found.bytes = rest;
    const auto topic = topics_.find(buffered.key.first);
    if (topic != topics_.end()) found.topic = topic->second->name;
    found.partition = buffered.key.second;
    found.leader_epoch = batch.leader_epoch();
    for (const Range& range : buffered.ranges) {
      const Offset first = std::max(range.first, batch.base_offset());
      const Offset last = std::min(range.last, batch.last_offset());
      if (first <= last) last_poll_acks_.push_back({buffered.key, first, last});
    }
    last_poll_broker_ = buffered.from;
    // Apache Kafka also delivers transaction markers.
    if (batch.is_control()) {
      acknowledge_last_poll();
      continue;
    }
    WEIR_TRY(record::Records records, record::Records::open(batch, codecs_, kSharedBatchBytesMax, found.scratch));
    for (;;) {
      WEIR_TRY(const std::optional<record::Record> one, records.next());
      if (!one) break;
      const auto contains = [&](const Range& range) { return range.first <= one->offset && one->offset <= range.last; };
      if (std::ranges::any_of(buffered.ranges, contains)) found.records.push_back(*one);
    }
    apply_ack_type(found.records);
    if (!found.records.empty()) return found;
    acknowledge_last_poll();
  }
  return std::nullopt;
}

Task<Result<std::optional<ConsumedBatch>>> ShareConsumer::poll(Patience patience) {
  acknowledge_last_poll();
  for (;;) {
    if (fatal_) co_return fail(*fatal_);
    Result<std::optional<ConsumedBatch>> found = next_records();
    if (!found) release_from_ = Offset(0);  // the caller has not seen these records
    if (!found || *found) co_return found;
    start_fetches();
    const Deadline next = Deadline::at(std::min(patience.deadline.when, env_.executor.now() + kRetryBackoff));
    const Result<void> woken = co_await changed_.wait(env_.executor, next, patience.stop);
    if (woken || fetched_.size() > 0) continue;
    if (woken.error().code() == ErrorCode::kCancelled) co_return fail(ErrorCode::kCancelled);
    if (env_.executor.now() >= patience.deadline.when) co_return std::nullopt;
  }
}

Task<Result<void>> ShareConsumer::close(Patience patience) {
  acknowledge_last_poll();
  stop_.request_stop();
  (void)co_await tasks_.join();
  Result<void> done;
  for (auto& [broker, session] : sessions_) {
    if (session.epoch == 0) continue;
    const Result<void> sent = co_await fetch_once(broker, session, true, patience);
    if (!sent) done = sent;
  }
  if (member_epoch_ == 0) co_return done;
  const auto left = co_await heartbeat(kLeavesGroup, patience);
  if (!left) co_return fail(left.error());
  co_return done;
}

}  // namespace weir::client
