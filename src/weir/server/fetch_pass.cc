#include "weir/server/fetch_pass.h"

#include <algorithm>

#include "weir/server/audit/changes.h"
#include "weir/server/preferred_read_replica.h"
#include "weir/server/stale_leader.h"

namespace weir::server {
namespace {

constexpr int16_t kFirstFetchFromFollower = 11;
constexpr int16_t kFirstPassByTopicId = 13;
constexpr Offset kNoHighWatermark{-1};

FetchPartitionData watermarks_of(const replication::Partition& partition, PartitionIndex index) {
  FetchPartitionData data = refused_fetch(index, ErrorCode::kNone);
  data.high_watermark = partition.high_watermark();
  data.last_stable_offset = partition.last_stable_offset();
  data.log_start_offset = partition.log_start_offset();
  return data;
}

// The end of the newest epoch both sides know, when the fetcher's log is not a prefix of ours (KIP-595).
// Errors: kOffsetOutOfRange, when the fetcher's epoch is newer than any of this log.
Result<std::optional<storage::EpochEnd>> parting(const replication::Partition& partition, const FetchWish& wish) {
  if (wish.last_fetched_epoch == kNoLeaderEpoch) return std::nullopt;
  const storage::EpochEnd end = partition.log().end_offset_for_epoch(wish.last_fetched_epoch);
  if (end.end_offset == kNoOffset) return fail(ErrorCode::kOffsetOutOfRange);
  if (end.leader_epoch == wish.last_fetched_epoch && end.end_offset >= wish.fetch_offset) return std::nullopt;
  return end;
}

FetchPartitionData data_of(replication::FetchedRecords fetched, PartitionIndex index) {
  FetchPartitionData data = refused_fetch(index, ErrorCode::kNone);
  data.high_watermark = fetched.high_watermark;
  data.last_stable_offset = fetched.last_stable_offset;
  data.log_start_offset = fetched.log_start_offset;
  if (fetched.aborted) {
    data.aborted_transactions.emplace();
    for (const storage::AbortedTransaction& aborted : *fetched.aborted) {
      data.aborted_transactions->push_back({.producer_id = aborted.producer_id, .first_offset = aborted.first_offset});
    }
  }
  if (fetched.file) data.records = protocol::Records(std::move(*fetched.file));
  for (SharedBytes& slice : fetched.slices) data.records.add(std::move(slice));
  return data;
}

bool has_diverged(const FetchPartitionData& data) { return data.diverging_epoch.end_offset != kNoOffset; }

FetchOutcome outcome_of(const FetchPartitionData& data) {
  return {.error = data.error_code,
          .high_watermark = data.high_watermark,
          .log_start = data.log_start_offset,
          .has_records = !data.records.empty(),
          .has_diverging_epoch = has_diverged(data),
          .has_preferred_replica = data.preferred_read_replica != kNoBroker};
}

}  // namespace

FetchPartitionData refused_fetch(PartitionIndex index, ErrorCode error) {
  FetchPartitionData data;
  data.partition_index = index;
  data.error_code = error;
  data.high_watermark = kNoHighWatermark;
  // As Kafka says it: a list where nothing was looked up, none where the log was asked.
  const bool was_looked_up = error != ErrorCode::kUnknownTopicOrPartition && error != ErrorCode::kUnknownTopicId &&
                             error != ErrorCode::kTopicAuthorizationFailed;
  if (was_looked_up) data.aborted_transactions.reset();
  data.records = protocol::Records();
  return data;
}

Task<void> FetchPass::look(size_t bytes_max) {
  WEIR_ASSERT(partitions_.empty(), partitions_.size());
  ++looks_;
  std::vector<CachedPartitionRef> due = fetch_.session->take_due();
  const std::vector<CachedPartitionRef>& wanted = fetch_.is_incremental ? due : fetch_.all;   // a full answer names all
  partitions_.reserve(wanted.size());
  for (const CachedPartitionRef& cached : wanted) partitions_.push_back({.cached = cached, .partition = {}, .answer = {}});
  for (FetchedPartition& one : partitions_) {
    const size_t room = bytes_max > bytes_ ? bytes_max - bytes_ : 0;
    co_await look_at(one, room);
    one.was_read = true;
  }
}

Task<void> FetchPass::look_at(FetchedPartition& one, size_t room) {
  CachedPartition& cached = *one.cached;
  if (!may_read(cached.wish.key)) {
    one.answer = refused_fetch(cached.wish.key.partition, ErrorCode::kTopicAuthorizationFailed);
    must_answer_now_ = true;
    co_return;
  }
  const Result<replication::PartitionRef> partition = resolve(cached.wish.key);
  if (!partition) {
    const ErrorCode code = partition.error().code();
    const bool is_elsewhere = code == ErrorCode::kNotLeaderOrFollower;
    // As Kafka: a session that has seen the topic is told that it is gone, not that its id was never known.
    const bool is_gone = cached.was_known && !is_elsewhere;
    one.answer = refused_fetch(cached.wish.key.partition, is_gone ? ErrorCode::kUnknownTopicOrPartition : code);
    if (is_elsewhere) {
      must_answer_now_ = true;
    } else {
      ++unknown_;
    }
    co_return;
  }
  one.partition = *partition;
  cached.was_known = true;
  cached.follow(**partition, replica_.has_value());   // before it is read: what moves meanwhile makes it due again
  Result<FetchPartitionData> read_now = co_await read(**partition, cached.wish, room);
  if (read_now) {
    one.answer = std::move(*read_now);
    bytes_ += one.answer.records.size();
  } else {
    // An offset below the log start offset is out of range on any leader.
    const bool may_be_ahead = !replica_ && cached.wish.fetch_offset >= (*partition)->log_start_offset();
    const Error error = may_be_ahead ? unless_stale(context_, **partition, read_now.error()) : read_now.error();
    // A consumer without a rack takes this broker for the leader, and would reset its position because a follower lags.
    const bool is_misdirected = may_be_ahead && error.code() == ErrorCode::kOffsetOutOfRange && rack_.empty() && !(*partition)->is_leader();
    one.answer = refused_fetch(cached.wish.key.partition, is_misdirected ? ErrorCode::kNotLeaderOrFollower : error.code());
  }
  // While tiered storage fails, an immediate response would make the consumer retry without a pause.
  if (one.answer.error_code == ErrorCode::kKafkaStorageError && (*partition)->is_only_remote(cached.wish.fetch_offset)) co_return;
  if (!read_now || has_diverged(one.answer) || one.answer.preferred_read_replica != kNoBroker) must_answer_now_ = true;
  // A DeleteRecords request may be waiting for this follower.
  if (fetch_.is_incremental && has_new_start_for_follower(one) && !cached.was_told_start(one.answer.log_start_offset)) {
    must_answer_now_ = true;
  }
}

bool FetchPass::has_new_start_for_follower(const FetchedPartition& one) const {
  return replica_ && one.answer.error_code == ErrorCode::kNone && !has_diverged(one.answer) &&
         one.answer.log_start_offset > std::max(one.cached->wish.log_start_offset, Offset(0));
}

// Asked each time, for a session may outlive a right; and before the topic is looked up, so that a hidden one is like one that is not there.
bool FetchPass::may_read(const FetchKey& key) const {
  if (replica_) return true;  // access/topics.cc
  const bool is_by_name = context_.version() < kFirstPassByTopicId;
  const metadata::Topic* const topic = is_by_name ? nullptr : context_.image().topic(key.topic_id);
  if (!is_by_name && topic == nullptr) return true;
  if (context_.may(security::Operation::kRead, security::topic(is_by_name ? key.topic : topic->name))) return true;
  audit::record_denial(context_);
  return false;
}

// A copy that has yet to catch up, of which an operator has said how fast.
bool FetchPass::is_held_back(const replication::Partition& partition) const {
  if (!replica_) return false;
  const replication::PartitionId id = partition.id();
  const metadata::Partition* const state = context_.image().partition(id.topic_id, id.index);
  return context_.services().partitions.sent().should_throttle(id, state, replica_->id, context_.now());
}

Result<replication::PartitionRef> FetchPass::resolve(const FetchKey& key) const {
  return context_.version() >= kFirstPassByTopicId ? context_.partition(key.topic_id, key.partition)
                                                   : context_.partition(key.topic, key.partition);
}

Result<std::optional<storage::EpochEnd>> FetchPass::divergence(replication::Partition& partition, const FetchWish& wish) const {
  // A request that waits says nothing new: by now its sender may have asked again.
  return replica_ && looks_ == 1 ? record_follower_fetch(context_, *replica_, partition, wish) : parting(partition, wish);
}

// A follower serves what it knows to be committed. While its log is being cut it is no better than a broker without a copy.
Result<void> FetchPass::check_role(const replication::Partition& partition, LeaderEpoch expected) const {
  const Result<void> leads = partition.check_leader(expected);
  const bool is_follower = !leads && leads.error().code() == ErrorCode::kNotLeaderOrFollower && !partition.is_leader();
  const bool may_read_follower = !replica_ && context_.version() >= kFirstFetchFromFollower;
  if (!may_read_follower || !is_follower || partition.is_retired() || partition.is_truncating()) return leads;
  return {};
}

// What a leader sends a consumer to; whoever is out of the log's range is answered here.
BrokerId FetchPass::nearer_copy(const replication::Partition& partition, Offset wanted) const {
  if (rack_.empty() || !partition.is_leader()) return kNoBroker;
  if (wanted < partition.log_start_offset() || wanted > partition.high_watermark()) return kNoBroker;
  const metadata::Partition* const state = context_.image().partition(partition.topic_id(), partition.name().partition);
  if (state == nullptr) return kNoBroker;
  const BrokerId nearer = preferred_read_replica(context_.image(), *state, rack_, context_.request().session->listener->name);
  // A follower whose own retention has removed the offset would send the consumer back, again and again.
  return partition.follower_start_offset(nearer) > wanted ? kNoBroker : nearer;
}

Offset FetchPass::end_for_reader(const replication::Partition& partition) const {
  return replica_ ? partition.log().written_end() : partition.readable_end(isolation_);
}

// Errors: what the partition has against being read as `wish` says. `wish` may change meanwhile, by a later request of the session.
Task<Result<FetchPartitionData>> FetchPass::read(replication::Partition& partition, const FetchWish& wish, size_t room) {
  const PartitionIndex index = wish.key.partition;
  WEIR_CO_CHECK(check_role(partition, wish.current_leader_epoch));
  if (const BrokerId nearer = nearer_copy(partition, wish.fetch_offset); nearer != kNoBroker) {
    FetchPartitionData data = watermarks_of(partition, index);
    data.preferred_read_replica = nearer;
    co_return data;
  }
  WEIR_CO_TRY(const std::optional<storage::EpochEnd> diverged, divergence(partition, wish));
  if (diverged) {
    FetchPartitionData data = watermarks_of(partition, index);
    data.diverging_epoch = {.epoch = diverged->leader_epoch, .end_offset = diverged->end_offset};
    co_return data;
  }
  if (is_held_back(partition)) co_return watermarks_of(partition, index);
  const size_t limit = std::min(room, static_cast<size_t>(std::max(wish.bytes_max, 0)));
  const Offset from = wish.fetch_offset;
  const bool is_at_records = from < end_for_reader(partition);
  Task<Result<replication::FetchedRecords>> reading = replica_ ? partition.fetch_for_follower(wish.fetch_offset, limit, bytes_ == 0)
                                                               : partition.fetch(wish.fetch_offset, isolation_, limit, bytes_ == 0, true);
  WEIR_CO_TRY(replication::FetchedRecords fetched, co_await std::move(reading));
  // A read returns at most one block of tiered storage, so waiting for min_bytes would not add to it.
  if (fetched.is_remote) (fetched.bytes > 0 ? must_answer_now_ : awaits_remote_) = true;
  FetchPartitionData data = data_of(std::move(fetched), index);
  if (replica_ && !data.records.empty() && from < partition.flush_offset()) data.weir_flush_offset = partition.flush_offset();
  // As Kafka says it: no list, rather than an empty one, where the first batch is larger than the room.
  if (is_at_records && data.records.empty() && limit > 0) data.aborted_transactions.reset();
  co_return data;
}

bool FetchPass::is_settled(const FetchedPartition& one) const {
  const FetchPartitionData& data = one.answer;
  if (!one.was_read || !one.partition || data.error_code != ErrorCode::kNone || !data.records.empty() || has_diverged(data)) return false;
  if (data.preferred_read_replica != kNoBroker) return false;
  const FetchWish& wish = one.cached->wish;
  if (!check_role(*one.partition, wish.current_leader_epoch)) return false;
  // If the partition appeared while this request waited, the next one must record the follower's position.
  if (replica_ && one.partition->follower_start_offset(replica_->id) == kNoOffset) return false;
  return wish.fetch_offset >= end_for_reader(*one.partition) &&
         one.cached->was_told(one.partition->high_watermark(), one.partition->log_start_offset());
}

void FetchPass::return_unsettled() const {
  // What was not served comes before what was, so that every partition gets its turn.
  for (const bool served : {false, true}) {
    for (const FetchedPartition& one : partitions_) {
      const bool has_records = one.was_read && !one.answer.records.empty();
      if (has_records == served && !is_settled(one)) fetch_.session->give_back(*one.cached);
    }
  }
}

void FetchPass::give_back() {
  return_unsettled();
  partitions_.clear();
  bytes_ = unknown_ = 0;
  must_answer_now_ = awaits_remote_ = false;
}

std::vector<FetchedPartition> FetchPass::finish() {
  for (FetchedPartition& one : partitions_) {
    one.must_answer = one.cached->must_answer(fetch_.is_incremental, outcome_of(one.answer));
    if (has_new_start_for_follower(one)) {
      // Followers of earlier Weir releases adopt the log start offset without reporting it. Any other follower names the
      // partition in its next request, which replaces this value before it is recorded.
      one.cached->wish.log_start_offset = one.answer.log_start_offset;
      fetch_.session->give_back(*one.cached);
    }
    if (one.answer.records.empty()) continue;
    if (replica_) {
      context_.services().partitions.sent().count(one.partition->id(), one.answer.records.size(), context_.now());
    } else {
      one.partition->traffic().bytes_out += one.answer.records.size();
    }
  }
  return_unsettled();
  std::vector<FetchedPartition> named = std::exchange(partitions_, {});
  std::erase_if(named, [](const FetchedPartition& one) { return !one.must_answer; });
  return named;
}

}  // namespace weir::server
