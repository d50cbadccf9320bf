// What other nodes ask on the controller listener.
#include <algorithm>

#include "weir/base/internal_topics.h"
#include "weir/protocol/api_keys.h"
#include "weir/raft/replica.h"

namespace weir::raft {

using protocol::ApiKey;
using runtime::Task;

namespace {

constexpr size_t kAnswerBytesMax = 8u << 20;  // of records, whatever was asked for
constexpr Duration kWriteTimeout = 1s;        // for what was just appended to become readable

template <typename Wire>
const Wire& request_of(const rpc::Call& call) {
  return *static_cast<const Wire*>(call.request);
}
template <typename Wire>
typename Wire::Response& answer_of(const rpc::Call& call) {
  return *static_cast<typename Wire::Response*>(call.answer);
}

// For the person who typed the command.
std::string_view reason_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::kDuplicateVoter: return "a voter has that id already";
    case ErrorCode::kVoterNotFound: return "no voter has that id and directory";
    case ErrorCode::kRequestTimedOut:
      return "the node has not caught up with the metadata log, or another change of the voters is under way: try again";
    case ErrorCode::kInvalidRequest: return "the last voter cannot be removed";
    case ErrorCode::kUnsupportedVersion: return "the voters of this cluster are fixed: its kraft.version is 0";
    case ErrorCode::kNotLeaderOrFollower: return "this node does not lead the metadata quorum";
    default: return name_of(code);
  }
}

}  // namespace

Task<Result<void>> Replica::answer(rpc::Call call, runtime::StopToken stop) {
  // A leader that is about to leave still commits what it appended, and others must fetch it for that.
  if (failure_) co_return fail(ErrorCode::kUnavailable, failure_->message());
  if (leaving_) co_return fail(ErrorCode::kUnavailable, "this node leaves the metadata quorum");
  const Answering here(*this);
  switch (static_cast<ApiKey>(call.request_type.key)) {
    case ApiKey::kFetch:
      co_return co_await answer_fetch(request_of<protocol::FetchRequest>(call), answer_of<protocol::FetchRequest>(call), stop);
    case ApiKey::kFetchSnapshot:
      co_return co_await answer_snapshot(request_of<protocol::FetchSnapshotRequest>(call),
                                         answer_of<protocol::FetchSnapshotRequest>(call), stop);
    case ApiKey::kVote: co_return co_await answer_voter<protocol::VoteRequest>(call, stop);
    case ApiKey::kBeginQuorumEpoch: co_return co_await answer_voter<protocol::BeginQuorumEpochRequest>(call, stop);
    case ApiKey::kEndQuorumEpoch: co_return co_await answer_voter<protocol::EndQuorumEpochRequest>(call, stop);
    case ApiKey::kAddRaftVoter: co_return co_await answer_change<protocol::AddRaftVoterRequest>(call, stop);
    case ApiKey::kRemoveRaftVoter: co_return co_await answer_change<protocol::RemoveRaftVoterRequest>(call, stop);
    case ApiKey::kUpdateRaftVoter: co_return co_await answer_change<protocol::UpdateRaftVoterRequest>(call, stop);
    default: WEIR_UNREACHABLE(call.request_type.key);
  }
}

// Puts `ask` to the core and waits for what it says.
Task<Result<Answer>> Replica::put(Request ask, runtime::StopToken stop, Deadline deadline) {
  Asking mine(next_request_++);
  asking_.push_back(mine);
  feed(Asked{mine.id, std::move(ask)});
  while (!mine.answer) {
    if (leaving_) co_return fail(ErrorCode::kUnavailable, "this node leaves the metadata quorum");
    const Result<void> woken = co_await mine.waiter.wait(environment_.executor, deadline, stop);
    if (woken || mine.answer) continue;
    if (woken.error().code() != ErrorCode::kDeadlineExceeded)
      co_return fail(ErrorCode::kUnavailable, "the request was called off");
    Answer late;
    late.error = ErrorCode::kRequestTimedOut;
    co_return late;
  }
  co_return std::move(*mine.answer);
}

void Replica::give_answers(std::vector<Reply>& replies) {
  for (Reply& reply : replies) {
    asking_.for_each([&](Asking& asking) {
      if (asking.id != reply.request) return;
      asking.answer = std::move(reply.answer);
      asking.waiter.notify_all();
      asking.unlink();
    });
  }
}

std::vector<KnownNode> Replica::leader_of(const Answer& answer) const {
  const auto at = peers_.find(answer.leader);
  return at ? std::vector<KnownNode>{{answer.leader, *at}} : std::vector<KnownNode>();
}

bool Replica::is_other_cluster(const std::optional<std::string>& cluster_id) const {
  return cluster_id && *cluster_id != options_.cluster_id;
}

// Whether a request for a voter found another one: a node that was replaced has its address, or its id.
template <typename Wire>
bool Replica::is_for_other(const Wire& request) const {
  if constexpr (requires { request.voter_id; }) {
    const Uuid& directory = request.topics[0].partitions[0].voter_directory_id;
    return (request.voter_id != kNoBroker && request.voter_id != options_.node_id) ||
           (!directory.is_zero() && directory != options_.directory_id);
  }
  return false;
}

// Vote, BeginQuorumEpoch, EndQuorumEpoch.
template <typename Wire>
Task<Result<void>> Replica::answer_voter(rpc::Call call, runtime::StopToken stop) {
  const Wire& request = request_of<Wire>(call);
  typename Wire::Response& response = answer_of<Wire>(call);
  const auto ask = from_wire(request);
  if (is_other_cluster(request.cluster_id))
    response.error_code = ErrorCode::kInconsistentClusterId;
  else if (!ask)
    response.error_code = ask.error().code();
  if (response.error_code != ErrorCode::kNone) co_return Result<void>();
  Answer answer{.error = ErrorCode::kInvalidVoterKey, .leader = core_->leader(), .epoch = core_->epoch()};
  if (!is_for_other(request)) {
    if constexpr (requires { request.leader_endpoints; }) {
      std::vector<ListenerAddress> endpoints;
      for (const auto& one : request.leader_endpoints) endpoints.push_back({one.name, one.host, one.port});
      peers_.learn(ask->leader, std::move(endpoints));
    }
    WEIR_CO_TRY(answer, co_await put(*ask, stop));
  }
  to_wire(answer, leader_of(answer), response);
  co_return Result<void>();
}

// AddRaftVoter, RemoveRaftVoter, UpdateRaftVoter.
template <typename Wire>
Task<Result<void>> Replica::answer_change(rpc::Call call, runtime::StopToken stop) {
  const Wire& request = request_of<Wire>(call);
  typename Wire::Response& response = answer_of<Wire>(call);
  const auto ask = from_wire(request);
  Answer answer{.error = ErrorCode::kInconsistentClusterId, .leader = core_->leader(), .epoch = core_->epoch()};
  std::string reason = "the request is for another cluster";
  if (!is_other_cluster(request.cluster_id)) {
    if (ask) {
      Deadline deadline;
      if constexpr (requires { request.timeout_ms; }) {
        deadline = Deadline::at(environment_.executor.now() + std::max(request.timeout_ms, 0) * 1ms);
      }
      WEIR_CO_TRY(answer, co_await put(*ask, stop, deadline));
      reason = reason_of(answer.error);
    } else {
      answer.error = ask.error().code();
      reason = ask.error().message();
    }
  }
  if constexpr (requires { response.current_leader; }) {
    to_wire(answer, leader_of(answer), response);
  } else {
    response.error_code = answer.error;
    response.error_message.reset();
    if (answer.error != ErrorCode::kNone) response.error_message = std::move(reason);
  }
  co_return Result<void>();
}

// ---- Reading

Task<Result<void>> Replica::answer_fetch(const protocol::FetchRequest& request, protocol::FetchResponse& response,
                                         runtime::StopToken stop) {
  const Result<FetchRequest> ask = from_wire(request);
  if (is_other_cluster(request.cluster_id))
    response.error_code = ErrorCode::kInconsistentClusterId;
  else if (!ask)
    response.error_code = ask.error().code();
  if (response.error_code != ErrorCode::kNone) co_return Result<void>();
  WEIR_CO_TRY(const Answer answer, co_await put(*ask, stop));
  // Versions that know directories know endpoints too.
  const bool endpoints = !ask->replica.directory_id.is_zero();
  to_wire(answer, endpoints ? leader_of(answer) : std::vector<KnownNode>(), response);
  auto& partition = response.responses[0].partitions[0];
  partition.log_start_offset = core_->log().start();
  if (!answer.fetch || answer.fetch->diverging || answer.fetch->snapshot) co_return Result<void>();
  const size_t bytes_max = std::clamp<size_t>(static_cast<size_t>(std::max(request.max_bytes, 0)), 1, kAnswerBytesMax);
  partition.records = co_await records_from(ask->offset, bytes_max);
  co_return Result<void>();
}

// Whole batches from `offset` on; none when they cannot be read now: the replica asks again.
Task<protocol::Records> Replica::records_from(Offset offset, size_t bytes_max) {
  protocol::Records records;
  storage::Log& log = store_.log();
  const uint64_t cuts = cuts_;
  const Offset end = core_->log().end();
  if (offset >= end) co_return records;
  const Result<void> written = co_await log.written(end, Deadline::at(environment_.executor.now() + kWriteTimeout));
  if (!written || cuts != cuts_) co_return records;
  const Result<storage::ReadResult> read = co_await log.read(offset, end, bytes_max, true);
  if (!read || cuts != cuts_) co_return records;
  for (const SharedBytes& slice : read->slices) records.add(slice);
  co_return records;
}

Task<Result<void>> Replica::answer_snapshot(const protocol::FetchSnapshotRequest& request,
                                            protocol::FetchSnapshotResponse& response, runtime::StopToken stop) {
  const bool ours = request.topics.size() == 1 && request.topics[0].name == kMetadataTopic &&
                    request.topics[0].partitions.size() == 1 && request.topics[0].partitions[0].partition == PartitionIndex(0);
  if (is_other_cluster(request.cluster_id))
    response.error_code = ErrorCode::kInconsistentClusterId;
  else if (!ours)
    response.error_code = ErrorCode::kUnknownTopicOrPartition;
  if (response.error_code != ErrorCode::kNone) co_return Result<void>();
  const auto& asked = request.topics[0].partitions[0];
  FetchRequest ask{.replica = {request.replica_id, asked.replica_directory_id}, .epoch = asked.current_leader_epoch};
  ask.snapshot = true;
  WEIR_CO_TRY(const Answer answer, co_await put(ask, stop));
  auto& topic = response.topics.emplace_back();
  topic.name = std::string(kMetadataTopic);
  auto& partition = topic.partitions.emplace_back();
  partition.current_leader = {answer.leader, answer.epoch};
  partition.snapshot_id = {asked.snapshot_id.end_offset, asked.snapshot_id.epoch};
  partition.position = asked.position;
  partition.error_code = answer.error;
  if (answer.error != ErrorCode::kNone) co_return Result<void>();
  const size_t bytes_max = std::clamp<size_t>(static_cast<size_t>(std::max(request.max_bytes, 0)), 1, kAnswerBytesMax);
  const SnapshotId id{asked.snapshot_id.end_offset, asked.snapshot_id.epoch};
  const Result<Store::Piece> piece = co_await store_.read_piece(id, asked.position, bytes_max);
  if (!piece) {
    partition.error_code = piece.error().code();
    co_return Result<void>();
  }
  partition.size = static_cast<int64_t>(piece->size_bytes);
  partition.unaligned_records = protocol::Records(piece->bytes);
  co_return Result<void>();
}

}  // namespace weir::raft
