#include "weir/replication/fetcher.h"

#include <algorithm>

#include "weir/protocol/list_offsets.h"
#include "weir/replication/fetched_checksums.h"
#include "weir/replication/partition_manager.h"

namespace weir::replication {

using protocol::FetchRequest;
using protocol::FetchResponse;
using protocol::ListOffsetsRequest;
using protocol::ListOffsetsResponse;

namespace {

constexpr int64_t kEarliestOffset = -2;
constexpr int64_t kLatestOffset = -1;
constexpr int16_t kFirstFetchWithReplicaState = 15;

LeaderResponse response_of(FetchResponse::PartitionData data, storage::Checksums checksums) {
  LeaderResponse result{.error = data.error_code,
                        .diverging = {},
                        .records = std::move(data.records),
                        .log_start = data.log_start_offset,
                        .high_watermark = data.high_watermark,
                        .flush_offset = data.weir_flush_offset,
                        .checksums = checksums};
  if (data.diverging_epoch.end_offset != kNoOffset) {
    result.diverging = storage::EpochEnd{data.diverging_epoch.epoch, data.diverging_epoch.end_offset};
  }
  return result;
}

}  // namespace

Fetcher::Fetcher(runtime::Environment& environment, PartitionManager& partitions, rpc::Pool& pool,
                 StartOffsetSaver& start_offsets, const ReplicaIdentity& self, BrokerId leader)
    : environment_(environment),
      partitions_(partitions),
      pool_(pool),
      start_offsets_(start_offsets),
      self_(self),
      leader_(leader) {}

void Fetcher::set_endpoint(std::optional<runtime::Endpoint> endpoint) {
  if (endpoint == endpoint_) return;
  endpoint_ = std::move(endpoint);
  changed_.set();
}

void Fetcher::mark_dirty(const PartitionId& id, PartitionFetchState& followed) {
  if (std::exchange(followed.is_dirty, true)) return;
  dirty_partitions_.push_back(id);
  changed_.set();
}

void Fetcher::follow(const PartitionId& partition) {
  PartitionFetchState& followed = followed_[partition];
  followed.is_assigned = true;
  mark_dirty(partition, followed);
}

void Fetcher::remove_partition(const PartitionId& partition) {
  const auto found = followed_.find(partition);
  if (found == followed_.end()) return;
  found->second.is_assigned = false;
  mark_dirty(partition, found->second);
}

// The next request opens a new session with all partitions.
void Fetcher::reset_session() {
  session_id_ = session_epoch_ = 0;
  session_size_ = 0;
  for (auto& [id, followed] : followed_) {
    followed.requested.reset();
    mark_dirty(id, followed);
  }
}

Task<void> Fetcher::run(runtime::StopToken stop) {
  runtime::Executor& executor = environment_.executor;
  bool is_reachable = true;
  while (!stop.stop_requested()) {
    changed_.reset();
    co_await begin_following_dirty_partitions();
    if (!endpoint_ || (dirty_partitions_.empty() && session_size_ == 0)) {
      (void)co_await changed_.wait(executor, Deadline::never(), stop);
      continue;
    }
    const Result<rpc::ConnectionPtr> connection =
        co_await pool_.connection(*endpoint_, rpc::Lane::kOwn, {Deadline::at(executor.now() + kRequestTimeout), stop});
    if (!connection && std::exchange(is_reachable, false) && !stop.stop_requested()) {
      environment_.log.warning("cannot fetch from broker {}: {}", leader_, connection.error().describe());
    }
    bool has_response = connection.has_value();
    if (connection) {
      is_reachable = true;
      if (*connection != connection_) reset_session();
      connection_ = *connection;
      Round round = prepare_round();
      if (!round.ranges.empty()) co_await fetch_offset_ranges(**connection, std::move(round.ranges), stop);
      if (session_size_ == 0) {
        session_id_ = session_epoch_ = 0;
        (void)co_await changed_.wait(executor, Deadline::at(executor.now() + round.wait), stop);
        continue;
      }
      round.fetch.max_wait_ms = static_cast<int32_t>(std::chrono::duration_cast<std::chrono::milliseconds>(round.wait).count());
      has_response = co_await fetch(**connection, std::move(round.fetch), stop);
    }
    if (!has_response) (void)co_await runtime::sleep_until(executor, executor.now() + kRetryBackoff, stop);
  }
}

Task<void> Fetcher::begin_following_dirty_partitions() {
  const std::vector<PartitionId> due = dirty_partitions_;
  for (const PartitionId& id : due) {
    const PartitionRef partition = partitions_.find(id.topic_id, id.index);
    if (partition && partition->must_begin_following()) co_await partition->begin_following();
  }
}

Fetcher::Round Fetcher::prepare_round() {
  Round round;
  FetchRequest& request = round.fetch;
  request.replica_state = {.replica_id = self_.id, .replica_epoch = self_.epoch};
  request.min_bytes = kBytesMin;
  request.max_bytes = kBytesMax;
  request.session_id = session_id_;
  request.session_epoch = session_epoch_;
  std::vector<PartitionId> due = std::exchange(dirty_partitions_, {});
  std::ranges::sort(due);
  for (const PartitionId& id : due) {
    const auto found = followed_.find(id);
    WEIR_ASSERT(found != followed_.end() && found->second.is_dirty);
    found->second.is_dirty = false;
    add_to_round(round, id, found->second);
    if (!found->second.is_assigned) followed_.erase(found);
  }
  changed_.reset();  // the partitions that are due again were just examined
  return round;
}

void Fetcher::add_to_round(Round& round, const PartitionId& id, PartitionFetchState& followed) {
  const PartitionRef partition = followed.is_assigned ? partitions_.find(id.topic_id, id.index) : PartitionRef();
  std::optional<FetchPosition> position = partition ? partition->next_fetch() : std::nullopt;
  const MonoTime now = environment_.executor.now();
  const bool is_throttled = position && partitions_.fetched().should_throttle(id, partitions_.described(id), self_.id, now);
  if (is_throttled) position.reset();
  if (!position || position->kind == RequestKind::kOffsetRange) remove_from_session(round, id, followed);
  if (!partition) return;
  if (!position) {
    const MonoTime at = is_throttled ? now + kThrottleBackoff : partition->next_fetch_time();
    if (at == kFarFuture) return;
    // The partition is backing off, throttled or waiting for its disk.
    round.wait = std::clamp<Duration>(at - now, kRetryBackoff, round.wait);
    mark_dirty(id, followed);
    return;
  }
  if (position->kind == RequestKind::kOffsetRange) {
    round.ranges.emplace_back(id, *position);
    mark_dirty(id, followed);
    return;
  }
  const Offset start = partition->saved_start_offset();
  if (partition->has_unsaved_start_offset()) {
    start_offsets_.schedule(id);
    mark_dirty(id, followed);
  }
  if (followed.requested == position && followed.reported_start == start && start >= followed.leader_start) return;
  followed.reported_start = start;
  if (!followed.requested) ++session_size_;
  followed.requested = position;
  if (round.fetch.topics.empty() || round.fetch.topics.back().topic_id != id.topic_id) {
    round.fetch.topics.push_back({.topic = partition->name().topic, .topic_id = id.topic_id, .partitions = {}});
  }
  round.fetch.topics.back().partitions.push_back({.partition = id.index,
                                                  .current_leader_epoch = position->leader_epoch,
                                                  .fetch_offset = position->offset,
                                                  .last_fetched_epoch = position->last_fetched_epoch,
                                                  .log_start_offset = start,
                                                  .partition_max_bytes = kPartitionBytesMax});
}

void Fetcher::remove_from_session(Round& round, const PartitionId& id, PartitionFetchState& followed) {
  if (!followed.requested) return;
  --session_size_;
  followed.requested.reset();
  auto& topics = round.fetch.forgotten_topics_data;
  if (topics.empty() || topics.back().topic_id != id.topic_id) topics.emplace_back().topic_id = id.topic_id;
  topics.back().partitions.push_back(id.index);
}

// Returns false if the request failed or the session is invalid. The next request then opens a new session.
Task<bool> Fetcher::fetch(rpc::Connection& connection, FetchRequest request, runtime::StopToken stop) {
  const Result<int16_t> version = connection.version_of(protocol::ApiKey::kFetch);
  if (!version || *version < kFirstFetchWithReplicaState) {
    environment_.log.error("cannot replicate from broker {}: it does not support Fetch version 15 or later", leader_);
    reset_session();
    co_return false;
  }
  const Deadline deadline = Deadline::at(environment_.executor.now() + kRequestTimeout);
  FetchResponse response;
  rpc::ResponsePrecheck precheck{.passes = fetched_checksums_match};
  rpc::Call call(request, response);
  call.precheck = &precheck;
  const Result<void> called = co_await connection.call(call, {deadline, stop});
  if (!called || response.error_code != ErrorCode::kNone) {
    reset_session();
    co_return false;
  }
  session_id_ = response.session_id;
  session_epoch_ = session_epoch_ == INT32_MAX ? 1 : session_epoch_ + 1;
  // After a failed precheck, the logs find out which partition is affected.
  const auto checksums = precheck.has_passed ? storage::Checksums::kVerified : storage::Checksums::kUnverified;
  co_await process_response(std::move(response), checksums);
  if (session_id_ == 0) reset_session();  // the leader did not create a session
  co_return true;
}

Task<void> Fetcher::process_response(FetchResponse response, storage::Checksums checksums) {
  std::vector<PartitionRef> grown;
  bool has_new_start = false;
  for (auto& topic : response.responses) {
    for (FetchResponse::PartitionData& data : topic.partitions) {
      const PartitionId id{topic.topic_id, data.partition_index};
      const auto found = followed_.find(id);
      partitions_.fetched().count(id, data.records.size(), environment_.executor.now());
      if (found == followed_.end() || !found->second.requested) continue;
      mark_dirty(id, found->second);
      found->second.leader_start = data.log_start_offset;
      const FetchPosition requested = *found->second.requested;
      PartitionRef partition = partitions_.find(id.topic_id, id.index);
      if (!partition) continue;
      const bool has_records = !data.records.empty();
      co_await partition->apply_response(requested, response_of(std::move(data), checksums));
      if (partition->has_unsaved_start_offset()) {
        start_offsets_.schedule(id);
        has_new_start = true;
      }
      if (has_records) grown.push_back(std::move(partition));
    }
  }
  const Deadline deadline = Deadline::at(environment_.executor.now() + kSyncTimeout);
  for (const PartitionRef& partition : grown) (void)co_await partition->wait_persisted(deadline);
  // Otherwise the new log start offset would be reported only after the next long poll.
  if (has_new_start) co_await start_offsets_.wait_idle(deadline);
}

Task<void> Fetcher::fetch_offset_ranges(rpc::Connection& connection, std::vector<std::pair<PartitionId, FetchPosition>> ranges,
                                        runtime::StopToken stop) {
  std::map<std::pair<std::string, PartitionIndex>, LeaderResponse> responses;
  for (const int64_t timestamp : {kEarliestOffset, kLatestOffset}) {
    ListOffsetsRequest request;
    request.replica_id = self_.id;
    for (const auto& [id, position] : ranges) {
      const PartitionRef partition = partitions_.find(id.topic_id, id.index);
      if (!partition) continue;
      const std::string& name = partition->name().topic;
      if (request.topics.empty() || request.topics.back().name != name) request.topics.emplace_back().name = name;
      request.topics.back().partitions.push_back(
          {.partition_index = id.index, .current_leader_epoch = position.leader_epoch, .timestamp = timestamp});
      if (timestamp == kEarliestOffset) responses[{name, id.index}].error = ErrorCode::kRequestTimedOut;
    }
    const Deadline deadline = Deadline::at(environment_.executor.now() + kRequestTimeout);
    const Result<ListOffsetsResponse> response = co_await connection.call(std::move(request), {deadline, stop});
    if (!response) break;
    for (const auto& topic : response->topics) {
      for (const auto& row : topic.partitions) {
        LeaderResponse& result = responses[{topic.name, row.partition_index}];
        (timestamp == kEarliestOffset ? result.log_start : result.log_end) = row.offset;
        if (timestamp == kLatestOffset || row.error_code != ErrorCode::kNone) result.error = row.error_code;
      }
    }
  }
  for (const auto& [id, position] : ranges) {
    const PartitionRef partition = partitions_.find(id.topic_id, id.index);
    if (!partition) continue;
    const auto found = responses.find({partition->name().topic, id.index});
    if (found != responses.end()) co_await partition->apply_response(position, found->second);
  }
}

}  // namespace weir::replication
