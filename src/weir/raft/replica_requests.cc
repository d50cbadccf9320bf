// The handlers for requests from other nodes on the controller listener.
#include <algorithm>

#include "weir/base/internal_topics.h"
#include "weir/protocol/api_keys.h"
#include "weir/raft/replica.h"

namespace weir::raft {

using protocol::ApiKey;

namespace {

constexpr size_t kResponseBytesMax = 8u << 20;  // of records, regardless of the request's limit
constexpr Duration kWriteTimeout = 1s;          // for appended records to become readable

template <typename Wire>
const Wire& request_of(const rpc::Call& call) {
  return *static_cast<const Wire*>(call.request);
}
template <typename Wire>
typename Wire::Response& response_of(const rpc::Call& call) {
  return *static_cast<typename Wire::Response*>(call.answer);
}

// The message for the operator who requested a voter change.
std::string_view reason_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::kDuplicateVoter: return "a voter with that ID already exists";
    case ErrorCode::kVoterNotFound: return "no voter has that ID and directory ID";
    case ErrorCode::kRequestTimedOut:
      return "the node has not caught up with the metadata log, or another voter change is in progress; try again";
    case ErrorCode::kInvalidRequest: return "the last voter cannot be removed";
    case ErrorCode::kUnsupportedVersion: return "this cluster has a static voter set (kraft.version 0)";
    case ErrorCode::kNotLeaderOrFollower: return "this node is not the leader of the metadata quorum";
    default: return name_of(code);
  }
}

}  // namespace

Task<Result<void>> Replica::answer(rpc::Call call, runtime::StopToken stop) {
  // Do not check closing_: a leader that is about to resign needs fetches to commit its last appends.
  if (failure_) co_return fail(ErrorCode::kUnavailable, failure_->message());
  if (core_stopped_) co_return fail(ErrorCode::kUnavailable, "this node is leaving the metadata quorum");
  const RequestScope here(*this);
  switch (static_cast<ApiKey>(call.request_type.key)) {
    case ApiKey::kFetch:
      co_return co_await handle_fetch(request_of<protocol::FetchRequest>(call), response_of<protocol::FetchRequest>(call), stop);
    case ApiKey::kFetchSnapshot:
      co_return co_await handle_fetch_snapshot(request_of<protocol::FetchSnapshotRequest>(call),
                                               response_of<protocol::FetchSnapshotRequest>(call), stop);
    case ApiKey::kVote: co_return co_await handle_election_request<protocol::VoteRequest>(call, stop);
    case ApiKey::kBeginQuorumEpoch: co_return co_await handle_election_request<protocol::BeginQuorumEpochRequest>(call, stop);
    case ApiKey::kEndQuorumEpoch: co_return co_await handle_election_request<protocol::EndQuorumEpochRequest>(call, stop);
    case ApiKey::kAddRaftVoter: co_return co_await handle_voter_change<protocol::AddRaftVoterRequest>(call, stop);
    case ApiKey::kRemoveRaftVoter: co_return co_await handle_voter_change<protocol::RemoveRaftVoterRequest>(call, stop);
    case ApiKey::kUpdateRaftVoter: co_return co_await handle_voter_change<protocol::UpdateRaftVoterRequest>(call, stop);
    default: WEIR_UNREACHABLE(call.request_type.key);
  }
}

// Passes `message` to the core and waits for its response.
Task<Result<CoreResponse>> Replica::submit(Request message, runtime::StopToken stop, Deadline deadline) {
  PendingRequest mine(next_request_++);
  pending_requests_.push_back(mine);
  post_event(RequestReceived{mine.id, std::move(message)});
  while (!mine.response) {
    if (core_stopped_) co_return fail(ErrorCode::kUnavailable, "this node is leaving the metadata quorum");
    const Result<void> woken = co_await mine.waiter.wait(environment_.executor, deadline, stop);
    if (woken || mine.response) continue;
    if (woken.error().code() != ErrorCode::kDeadlineExceeded) co_return fail(ErrorCode::kUnavailable, "the request was canceled");
    co_return CoreResponse{.error = ErrorCode::kRequestTimedOut};
  }
  co_return std::move(*mine.response);
}

void Replica::deliver_replies(std::vector<Reply>& replies) {
  for (Reply& reply : replies) {
    pending_requests_.for_each([&](PendingRequest& pending) {
      if (pending.id != reply.request) return;
      pending.response = std::move(reply.response);
      pending.waiter.notify_all();
      pending.unlink();
    });
  }
}

std::vector<NodeEndpoint> Replica::leader_endpoints_for(const CoreResponse& core_response) const {
  const auto at = peers_.find(core_response.leader);
  return at ? std::vector<NodeEndpoint>{{core_response.leader, *at}} : std::vector<NodeEndpoint>();
}

bool Replica::has_wrong_cluster_id(const std::optional<std::string>& cluster_id) const {
  return cluster_id && *cluster_id != options_.cluster_id;
}

void Replica::report_foreign_request(const std::optional<std::string>& cluster_id, BrokerId sender) const {
  if (options_.foreign_observer == nullptr || !cluster_id || *cluster_id == options_.cluster_id) return;
  options_.foreign_observer->on_foreign_request(*cluster_id, sender);
}

// Whether the request was meant for another voter, such as a replaced node with the same address or ID.
template <typename Wire>
bool Replica::has_wrong_voter_key(const Wire& request) const {
  if constexpr (requires { request.voter_id; }) {
    const Uuid& directory = request.topics[0].partitions[0].voter_directory_id;
    return (request.voter_id != kNoBroker && request.voter_id != options_.node_id) ||
           (!directory.is_zero() && directory != options_.directory_id);
  }
  return false;
}

// Vote, BeginQuorumEpoch, EndQuorumEpoch.
template <typename Wire>
Task<Result<void>> Replica::handle_election_request(rpc::Call call, runtime::StopToken stop) {
  const Wire& request = request_of<Wire>(call);
  typename Wire::Response& response = response_of<Wire>(call);
  const auto message = from_wire(request);
  if constexpr (requires { message->candidate; }) {
    if (message) report_foreign_request(request.cluster_id, message->candidate.id);
  } else {
    if (message) report_foreign_request(request.cluster_id, message->leader);
  }
  if (has_wrong_cluster_id(request.cluster_id))
    response.error_code = ErrorCode::kInconsistentClusterId;
  else if (!message)
    response.error_code = message.error().code();
  if (response.error_code != ErrorCode::kNone) co_return Result<void>();
  CoreResponse core_response{.error = ErrorCode::kInvalidVoterKey, .leader = core_->leader(), .epoch = core_->epoch()};
  if (!has_wrong_voter_key(request)) {
    if constexpr (requires { request.leader_endpoints; }) {
      std::vector<ListenerAddress> endpoints;
      for (const auto& one : request.leader_endpoints) endpoints.push_back({one.name, one.host, one.port});
      // The ID of an obsolete leader may belong to another node by now.
      if (message->epoch >= core_->epoch()) peers_.update_endpoints(message->leader, std::move(endpoints));
    }
    WEIR_CO_TRY(core_response, co_await submit(*message, stop));
  }
  to_wire(core_response, leader_endpoints_for(core_response), response);
  co_return Result<void>();
}

// AddRaftVoter, RemoveRaftVoter, UpdateRaftVoter.
template <typename Wire>
Task<Result<void>> Replica::handle_voter_change(rpc::Call call, runtime::StopToken stop) {
  const Wire& request = request_of<Wire>(call);
  typename Wire::Response& response = response_of<Wire>(call);
  const auto message = from_wire(request);
  CoreResponse core_response{.error = ErrorCode::kInconsistentClusterId, .leader = core_->leader(), .epoch = core_->epoch()};
  std::string reason = "the request is for another cluster";
  if (!has_wrong_cluster_id(request.cluster_id)) {
    if (message) {
      Deadline deadline;
      if constexpr (requires { request.timeout_ms; }) {
        deadline = Deadline::at(environment_.executor.now() + std::max(request.timeout_ms, 0) * 1ms);
      }
      WEIR_CO_TRY(core_response, co_await submit(*message, stop, deadline));
      reason = reason_of(core_response.error);
    } else {
      core_response.error = message.error().code();
      reason = message.error().message();
    }
  }
  if constexpr (requires { response.current_leader; }) {
    to_wire(core_response, leader_endpoints_for(core_response), response);
  } else {
    response.error_code = core_response.error;
    response.error_message.reset();
    if (core_response.error != ErrorCode::kNone) response.error_message = std::move(reason);
  }
  co_return Result<void>();
}

// ---- Reading

Task<Result<void>> Replica::handle_fetch(const protocol::FetchRequest& request, protocol::FetchResponse& response,
                                         runtime::StopToken stop) {
  const Result<FetchRequest> message = from_wire(request);
  // A node with an empty log has only been configured with this address.
  if (message && message->offset > Offset(0)) report_foreign_request(request.cluster_id, message->replica.id);
  if (has_wrong_cluster_id(request.cluster_id))
    response.error_code = ErrorCode::kInconsistentClusterId;
  else if (!message)
    response.error_code = message.error().code();
  if (response.error_code != ErrorCode::kNone) co_return Result<void>();
  WEIR_CO_TRY(const CoreResponse core_response, co_await submit(*message, stop));
  // Request versions with directory IDs also support node endpoints.
  const bool endpoints = !message->replica.directory_id.is_zero();
  to_wire(core_response, endpoints ? leader_endpoints_for(core_response) : std::vector<NodeEndpoint>(), response);
  auto& partition = response.responses[0].partitions[0];
  partition.log_start_offset = core_->log().start();
  if (!core_response.fetch || core_response.fetch->diverging || core_response.fetch->snapshot) co_return Result<void>();
  const size_t bytes_max = std::clamp<size_t>(static_cast<size_t>(std::max(request.max_bytes, 0)), 1, kResponseBytesMax);
  partition.records = co_await read_records(message->offset, bytes_max);
  co_return Result<void>();
}

// Whole batches from `offset`. Returns none if they cannot be read now; the replica then fetches again.
Task<protocol::Records> Replica::read_records(Offset offset, size_t bytes_max) {
  protocol::Records records;
  storage::Log& log = store_.log();
  const uint64_t truncations = truncation_count_;
  const Offset end = core_->log().end();
  if (offset >= end) co_return records;
  const Result<void> written = co_await log.written(end, Deadline::at(environment_.executor.now() + kWriteTimeout));
  if (!written || truncations != truncation_count_) co_return records;
  const Result<storage::ReadResult> read = co_await log.read(offset, end, bytes_max, true);
  if (!read || truncations != truncation_count_) co_return records;
  for (const SharedBytes& slice : read->slices) records.add(slice);
  co_return records;
}

Task<Result<void>> Replica::handle_fetch_snapshot(const protocol::FetchSnapshotRequest& request,
                                                  protocol::FetchSnapshotResponse& response, runtime::StopToken stop) {
  const bool ours = request.topics.size() == 1 && request.topics[0].name == kMetadataTopic &&
                    request.topics[0].partitions.size() == 1 && request.topics[0].partitions[0].partition == PartitionIndex(0);
  if (has_wrong_cluster_id(request.cluster_id))
    response.error_code = ErrorCode::kInconsistentClusterId;
  else if (!ours)
    response.error_code = ErrorCode::kUnknownTopicOrPartition;
  if (response.error_code != ErrorCode::kNone) co_return Result<void>();
  const auto& requested = request.topics[0].partitions[0];
  FetchRequest message{.replica = {request.replica_id, requested.replica_directory_id}, .epoch = requested.current_leader_epoch};
  message.snapshot = true;
  WEIR_CO_TRY(const CoreResponse core_response, co_await submit(message, stop));
  auto& topic = response.topics.emplace_back();
  topic.name = std::string(kMetadataTopic);
  auto& partition = topic.partitions.emplace_back();
  partition.current_leader = {core_response.leader, core_response.epoch};
  partition.snapshot_id = {requested.snapshot_id.end_offset, requested.snapshot_id.epoch};
  partition.position = requested.position;
  partition.error_code = core_response.error;
  if (core_response.error != ErrorCode::kNone) co_return Result<void>();
  const size_t bytes_max = std::clamp<size_t>(static_cast<size_t>(std::max(request.max_bytes, 0)), 1, kResponseBytesMax);
  const SnapshotId id{requested.snapshot_id.end_offset, requested.snapshot_id.epoch};
  const Result<Store::Chunk> chunk = co_await store_.read_chunk(id, requested.position, bytes_max);
  if (!chunk) {
    partition.error_code = chunk.error().code();
    co_return Result<void>();
  }
  partition.size = static_cast<int64_t>(chunk->size_bytes);
  partition.unaligned_records = protocol::Records(chunk->bytes);
  co_return Result<void>();
}

}  // namespace weir::raft
