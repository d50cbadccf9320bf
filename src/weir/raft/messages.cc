#include "weir/raft/messages.h"

#include <algorithm>

#include "weir/base/internal_topics.h"
#include "weir/raft/control_records.h"
#include "weir/raft/snapshot.h"
#include "weir/record/batches.h"

namespace weir::raft {
namespace {

constexpr PartitionIndex kOnlyPartition{0};

// An incarnation is sent as the replica epoch of a Fetch request, which Kafka's metadata quorum sets to -1 and does not read.
constexpr int64_t kIncarnationIds = int64_t{Incarnation::kIdMax} + 1;
constexpr int64_t kUptimeMaxMs = int64_t{1} << 40;

BrokerEpoch replica_epoch_of(const Incarnation& incarnation) {
  if (incarnation.id == 0) return kNoBrokerEpoch;
  return BrokerEpoch(std::min<int64_t>(incarnation.uptime / 1ms, kUptimeMaxMs) * kIncarnationIds + incarnation.id);
}
Incarnation incarnation_of(BrokerEpoch epoch) {
  if (epoch.value() <= 0) return {};
  return {static_cast<uint32_t>(epoch.value() % kIncarnationIds), std::min(epoch.value() / kIncarnationIds, kUptimeMaxMs) * 1ms};
}

template <typename Listener>
std::vector<Listener> wire_listeners(const Voter& voter) {
  std::vector<Listener> listeners;
  for (const ListenerAddress& endpoint : voter.endpoints) listeners.push_back({endpoint.name, endpoint.host, endpoint.port});
  return listeners;
}
template <typename Listener>
std::vector<ListenerAddress> listeners_of(const std::vector<Listener>& listeners) {
  std::vector<ListenerAddress> endpoints;
  for (const Listener& listener : listeners) endpoints.push_back({listener.name, listener.host, listener.port});
  return endpoints;
}

// A request with one topic and one partition, for the caller to fill in.
template <typename Request>
Request metadata_log_request(const Sender& sender) {
  Request request;
  request.cluster_id = sender.cluster_id;
  request.topics.emplace_back();
  request.topics[0].partitions.emplace_back();
  return request;
}
template <typename Request>
Request metadata_log_request_by_name(const Sender& sender) {
  Request request = metadata_log_request<Request>(sender);
  request.topics[0].topic_name = std::string(kMetadataTopic);
  return request;
}

// The request's partition; null unless it has exactly one.
template <typename Request>
auto only_partition(const Request& request) -> decltype(&request.topics[0].partitions[0]) {
  if (request.topics.size() != 1 || request.topics[0].partitions.size() != 1) return nullptr;
  return &request.topics[0].partitions[0];
}
template <typename Request>
auto partition_by_name(const Request& request) -> decltype(&request.topics[0].partitions[0]) {
  const auto* partition = only_partition(request);
  const bool ours = partition != nullptr && request.topics[0].topic_name == kMetadataTopic;
  return ours && partition->partition_index == kOnlyPartition ? partition : nullptr;
}
std::unexpected<Error> other_partition() {
  return fail(ErrorCode::kInvalidRequest, "the request must refer only to the metadata log partition");
}

template <typename Node>
std::vector<NodeEndpoint> nodes_of(const std::vector<Node>& nodes) {
  std::vector<NodeEndpoint> known;
  for (const Node& node : nodes) known.push_back({node.node_id, {node.host, static_cast<uint16_t>(node.port)}});
  return known;
}
template <typename Node>
std::vector<Node> wire_nodes(const std::vector<NodeEndpoint>& known) {
  std::vector<Node> nodes;
  for (const NodeEndpoint& node : known) {
    Node& one = nodes.emplace_back();
    one.node_id = node.id;
    one.host = node.endpoint.host;
    one.port = node.endpoint.port;
  }
  return nodes;
}

// The responses to Vote, BeginQuorumEpoch and EndQuorumEpoch have the same shape.
template <typename Response>
DecodedResponse decode_election_response(const Response& response) {
  DecodedResponse decoded;
  decoded.response.error = response.error_code;
  decoded.response.epoch = kNoLeaderEpoch;
  decoded.nodes = nodes_of(response.node_endpoints);
  const auto* partition = partition_by_name(response);
  if (partition == nullptr) return decoded;
  if (decoded.response.error == ErrorCode::kNone) decoded.response.error = partition->error_code;
  decoded.response.leader = partition->leader_id;
  decoded.response.epoch = partition->leader_epoch;
  return decoded;
}
template <typename Response>
auto& fill_election_response(const CoreResponse& core_response, const std::vector<NodeEndpoint>& leader, Response& response) {
  response.topics.emplace_back();
  response.topics[0].topic_name = std::string(kMetadataTopic);
  auto& partition = response.topics[0].partitions.emplace_back();
  partition.error_code = core_response.error;
  partition.leader_id = core_response.leader;
  partition.leader_epoch = core_response.epoch;
  response.node_endpoints = wire_nodes<typename std::remove_reference_t<decltype(response.node_endpoints)>::value_type>(leader);
  return partition;
}

// Outlines the whole batches and verifies their checksums. A partial last batch is ignored and fetched again.
Result<std::vector<BatchOutline>> outline_of(ByteView records) {
  std::vector<BatchOutline> outlines;
  record::Batches batches(records);
  for (;;) {
    WEIR_TRY(const std::optional<record::AnyBatch> any, batches.next());
    if (!any) return outlines;
    const record::BatchView* batch = any->v2();
    if (batch == nullptr || !batch->crc_matches()) {
      return fail(ErrorCode::kCorruptMessage, "received a corrupt batch of the metadata log");
    }
    BatchOutline& outline = outlines.emplace_back();
    outline = {batch->base_offset(), batch->next_offset(), batch->leader_epoch(), std::nullopt};
    if (!batch->is_control()) continue;
    ControlState control;
    WEIR_CHECK(read_control_batch(*batch, control));
    if (!control.voters.empty()) outline.voters = VoterSet(std::move(control.voters));
  }
}

}  // namespace

protocol::FetchRequest to_wire(const FetchRequest& message, const Sender& sender) {
  auto request = metadata_log_request<protocol::FetchRequest>(sender);
  request.replica_state.replica_id = message.replica.id;
  request.replica_state.replica_epoch = replica_epoch_of(message.incarnation);
  request.max_wait_ms = static_cast<int32_t>(message.wait / 1ms);
  request.max_bytes = kFetchBytesMax;
  request.topics[0].topic = std::string(kMetadataTopic);
  request.topics[0].topic_id = kMetadataTopicId;
  auto& partition = request.topics[0].partitions[0];
  partition.current_leader_epoch = message.epoch;
  partition.fetch_offset = message.offset;
  partition.last_fetched_epoch = message.last_epoch;
  partition.partition_max_bytes = kFetchBytesMax;
  partition.replica_directory_id = message.replica.directory_id;
  partition.high_watermark = message.high_watermark;
  return request;
}

protocol::VoteRequest to_wire(const VoteRequest& message, const Sender& sender, const ReplicaKey& to) {
  auto request = metadata_log_request_by_name<protocol::VoteRequest>(sender);
  request.voter_id = to.id;
  auto& partition = request.topics[0].partitions[0];
  partition.replica_epoch = message.epoch.value();
  partition.replica_id = message.candidate.id;
  partition.replica_directory_id = message.candidate.directory_id;
  partition.voter_directory_id = to.directory_id;
  partition.last_offset_epoch = message.last_epoch.value();
  partition.last_offset = message.log_end;
  partition.pre_vote = message.pre_vote;
  return request;
}

protocol::BeginQuorumEpochRequest to_wire(const BeginEpochRequest& message, const Sender& sender, const ReplicaKey& to) {
  auto request = metadata_log_request_by_name<protocol::BeginQuorumEpochRequest>(sender);
  request.voter_id = to.id;
  request.leader_endpoints = wire_listeners<protocol::BeginQuorumEpochRequest::LeaderEndpoint>(sender.self);
  auto& partition = request.topics[0].partitions[0];
  partition.voter_directory_id = to.directory_id;
  partition.leader_id = message.leader;
  partition.leader_epoch = message.epoch;
  return request;
}

protocol::EndQuorumEpochRequest to_wire(const EndEpochRequest& message, const Sender& sender, const VoterSet& voters) {
  auto request = metadata_log_request_by_name<protocol::EndQuorumEpochRequest>(sender);
  request.leader_endpoints = wire_listeners<protocol::EndQuorumEpochRequest::LeaderEndpoint>(sender.self);
  auto& partition = request.topics[0].partitions[0];
  partition.leader_id = message.leader;
  partition.leader_epoch = message.epoch;
  for (const BrokerId successor : message.successors) {
    const Voter* voter = voters.find(successor);
    partition.preferred_successors.push_back(successor.value());
    partition.preferred_candidates.push_back({successor, voter == nullptr ? kZeroUuid : voter->directory_id});
  }
  return request;
}

protocol::AddRaftVoterRequest make_add_voter_request(const Sender& sender, Duration timeout) {
  protocol::AddRaftVoterRequest request;
  request.cluster_id = sender.cluster_id;
  request.timeout_ms = static_cast<int32_t>(timeout / 1ms);
  request.voter_id = sender.self.id;
  request.voter_directory_id = sender.self.directory_id;
  request.listeners = wire_listeners<protocol::AddRaftVoterRequest::Listener>(sender.self);
  request.ack_when_committed = false;
  return request;
}

protocol::UpdateRaftVoterRequest make_update_voter_request(const Sender& sender, LeaderEpoch epoch) {
  protocol::UpdateRaftVoterRequest request;
  request.cluster_id = sender.cluster_id;
  request.current_leader_epoch = epoch;
  request.voter_id = sender.self.id;
  request.voter_directory_id = sender.self.directory_id;
  request.listeners = wire_listeners<protocol::UpdateRaftVoterRequest::Listener>(sender.self);
  request.kraft_version_feature = {sender.self.kraft_version_min, sender.self.kraft_version_max};
  return request;
}

protocol::FetchSnapshotRequest make_fetch_snapshot_request(const Sender& sender, LeaderEpoch epoch, SnapshotId id,
                                                           int64_t position) {
  auto request = metadata_log_request<protocol::FetchSnapshotRequest>(sender);
  request.replica_id = sender.self.id;
  request.max_bytes = kFetchBytesMax;
  request.topics[0].name = std::string(kMetadataTopic);
  auto& partition = request.topics[0].partitions[0];
  partition.current_leader_epoch = epoch;
  partition.snapshot_id = {id.end, id.epoch};
  partition.position = position;
  partition.replica_directory_id = sender.self.directory_id;
  return request;
}

Result<DecodedResponse> from_wire(const protocol::FetchResponse& response) {
  DecodedResponse decoded;
  decoded.response.error = response.error_code;
  decoded.response.epoch = kNoLeaderEpoch;
  decoded.nodes = nodes_of(response.node_endpoints);
  if (response.responses.size() != 1 || response.responses[0].partitions.size() != 1) return decoded;
  const auto& partition = response.responses[0].partitions[0];
  decoded.response.leader = partition.current_leader.leader_id;
  decoded.response.epoch = partition.current_leader.leader_epoch;
  if (decoded.response.error == ErrorCode::kNone) decoded.response.error = partition.error_code;
  if (decoded.response.error != ErrorCode::kNone) return decoded;
  FetchResult& result = decoded.response.fetch.emplace();
  result.high_watermark = partition.high_watermark;
  if (partition.diverging_epoch.end_offset >= Offset(0)) {
    result.diverging = EpochEnd{partition.diverging_epoch.epoch, partition.diverging_epoch.end_offset};
  } else if (partition.snapshot_id.end_offset >= Offset(0)) {
    result.snapshot = SnapshotId{partition.snapshot_id.end_offset, partition.snapshot_id.epoch};
  } else {
    decoded.records = partition.records.joined();
    WEIR_TRY(result.batches, outline_of(decoded.records));
  }
  return decoded;
}

DecodedResponse from_wire(const protocol::VoteResponse& response) {
  DecodedResponse decoded = decode_election_response(response);
  const auto* partition = partition_by_name(response);
  decoded.response.vote_granted = partition != nullptr && partition->vote_granted;
  return decoded;
}
DecodedResponse from_wire(const protocol::BeginQuorumEpochResponse& response) { return decode_election_response(response); }
DecodedResponse from_wire(const protocol::EndQuorumEpochResponse& response) { return decode_election_response(response); }
DecodedResponse from_wire(const protocol::AddRaftVoterResponse& response) {
  return {{.error = response.error_code, .epoch = kNoLeaderEpoch}, {}, {}};
}
DecodedResponse from_wire(const protocol::UpdateRaftVoterResponse& response) {
  const auto& leader = response.current_leader;
  DecodedResponse decoded{{.error = response.error_code, .leader = leader.leader_id, .epoch = leader.leader_epoch}, {}, {}};
  if (!leader.host.empty()) decoded.nodes.push_back({leader.leader_id, {leader.host, static_cast<uint16_t>(leader.port)}});
  return decoded;
}

Result<SnapshotChunk> chunk_of(const protocol::FetchSnapshotResponse& response, uint64_t position) {
  if (response.error_code != ErrorCode::kNone) return fail(response.error_code);
  if (response.topics.size() != 1 || response.topics[0].partitions.size() != 1) return other_partition();
  const auto& partition = response.topics[0].partitions[0];
  if (partition.error_code != ErrorCode::kNone) return fail(partition.error_code);
  const bool fits = partition.position >= 0 && static_cast<uint64_t>(partition.position) == position &&
                    !partition.unaligned_records.empty() && partition.size >= 0 &&
                    position + partition.unaligned_records.size() <= static_cast<uint64_t>(partition.size);
  if (!fits || static_cast<uint64_t>(partition.size) > kSnapshotBytesMax) {
    return fail(ErrorCode::kMalformedFrame, "the snapshot chunk does not match the request");
  }
  return SnapshotChunk{partition.unaligned_records.joined(), static_cast<uint64_t>(partition.size)};
}

Result<FetchRequest> from_wire(const protocol::FetchRequest& request) {
  const auto* partition = only_partition(request);
  if (partition == nullptr || partition->partition != kOnlyPartition) return other_partition();
  const auto& topic = request.topics[0];
  if (topic.topic != kMetadataTopic && topic.topic_id != kMetadataTopicId) return other_partition();
  const bool sane = partition->fetch_offset >= Offset(0) && partition->last_fetched_epoch >= LeaderEpoch(0) &&
                    partition->current_leader_epoch >= LeaderEpoch(0) && request.max_wait_ms >= 0;
  if (!sane) return fail(ErrorCode::kInvalidRequest, "the fetch offset, epochs and wait time must not be negative");
  const BrokerId replica = std::max(request.replica_state.replica_id, request.replica_id);
  return FetchRequest{.replica = {replica, partition->replica_directory_id},
                      .epoch = partition->current_leader_epoch,
                      .offset = partition->fetch_offset,
                      .last_epoch = partition->last_fetched_epoch,
                      .high_watermark = partition->high_watermark,
                      .wait = request.max_wait_ms * 1ms,
                      .incarnation = incarnation_of(request.replica_state.replica_epoch)};
}

Result<VoteRequest> from_wire(const protocol::VoteRequest& request) {
  const auto* partition = partition_by_name(request);
  if (partition == nullptr) return other_partition();
  const int32_t epoch_max = partition->replica_epoch - (partition->pre_vote ? 0 : 1);
  const bool sane = partition->last_offset >= Offset(0) && partition->last_offset_epoch >= 0 &&
                    partition->last_offset_epoch <= epoch_max && partition->replica_id >= BrokerId(0);
  if (!sane) return fail(ErrorCode::kInvalidRequest, "invalid candidate ID, last offset or last epoch");
  return VoteRequest{.candidate = {partition->replica_id, partition->replica_directory_id},
                     .epoch = LeaderEpoch(partition->replica_epoch),
                     .last_epoch = LeaderEpoch(partition->last_offset_epoch),
                     .log_end = partition->last_offset,
                     .pre_vote = partition->pre_vote};
}

Result<BeginEpochRequest> from_wire(const protocol::BeginQuorumEpochRequest& request) {
  const auto* partition = partition_by_name(request);
  if (partition == nullptr || partition->leader_id < BrokerId(0)) return other_partition();
  return BeginEpochRequest{partition->leader_id, partition->leader_epoch};
}

Result<EndEpochRequest> from_wire(const protocol::EndQuorumEpochRequest& request) {
  const auto* partition = partition_by_name(request);
  if (partition == nullptr || partition->leader_id < BrokerId(0)) return other_partition();
  EndEpochRequest end{partition->leader_id, partition->leader_epoch, {}};
  for (const auto& candidate : partition->preferred_candidates) end.successors.push_back(candidate.candidate_id);
  if (!end.successors.empty()) return end;
  for (const int32_t successor : partition->preferred_successors) end.successors.push_back(BrokerId(successor));
  return end;
}

Result<VoterRequest> from_wire(const protocol::AddRaftVoterRequest& request) {
  if (request.voter_id < BrokerId(0) || request.voter_directory_id.is_zero() || request.listeners.empty()) {
    return fail(ErrorCode::kInvalidRequest, "a voter ID, a directory ID and a listener are required");
  }
  return VoterRequest{request.ack_when_committed ? VoterRequest::Kind::kAdd : VoterRequest::Kind::kJoin,
                      Voter{request.voter_id, request.voter_directory_id, listeners_of(request.listeners)}};
}

Result<VoterRequest> from_wire(const protocol::RemoveRaftVoterRequest& request) {
  if (request.voter_id < BrokerId(0) || request.voter_directory_id.is_zero()) {
    return fail(ErrorCode::kInvalidRequest, "a voter ID and a directory ID are required");
  }
  return VoterRequest{VoterRequest::Kind::kRemove, Voter{request.voter_id, request.voter_directory_id, {}}};
}

Result<VoterRequest> from_wire(const protocol::UpdateRaftVoterRequest& request) {
  if (request.voter_id < BrokerId(0) || request.listeners.empty()) {
    return fail(ErrorCode::kInvalidRequest, "a voter ID and a listener are required");
  }
  const auto& versions = request.kraft_version_feature;
  return VoterRequest{VoterRequest::Kind::kUpdate,
                      Voter{request.voter_id, request.voter_directory_id, listeners_of(request.listeners),
                            versions.min_supported_version, versions.max_supported_version},
                      request.current_leader_epoch};
}

void to_wire(const CoreResponse& core_response, const std::vector<NodeEndpoint>& leader, protocol::VoteResponse& response) {
  fill_election_response(core_response, leader, response).vote_granted = core_response.vote_granted;
}
void to_wire(const CoreResponse& core_response, const std::vector<NodeEndpoint>& leader,
             protocol::BeginQuorumEpochResponse& response) {
  fill_election_response(core_response, leader, response);
}
void to_wire(const CoreResponse& core_response, const std::vector<NodeEndpoint>& leader,
             protocol::EndQuorumEpochResponse& response) {
  fill_election_response(core_response, leader, response);
}
void to_wire(const CoreResponse& core_response, const std::vector<NodeEndpoint>& leader,
             protocol::UpdateRaftVoterResponse& response) {
  response.error_code = core_response.error;
  response.current_leader.leader_id = core_response.leader;
  response.current_leader.leader_epoch = core_response.epoch;
  if (leader.empty()) return;
  response.current_leader.host = leader[0].endpoint.host;
  response.current_leader.port = leader[0].endpoint.port;
}

void to_wire(const CoreResponse& core_response, const std::vector<NodeEndpoint>& leader, protocol::FetchResponse& response) {
  response.node_endpoints = wire_nodes<protocol::FetchResponse::NodeEndpoint>(leader);
  auto& topic = response.responses.emplace_back();
  topic.topic = std::string(kMetadataTopic);
  topic.topic_id = kMetadataTopicId;
  auto& partition = topic.partitions.emplace_back();
  partition.error_code = core_response.error;
  partition.current_leader = {core_response.leader, core_response.epoch};
  partition.high_watermark = core_response.fetch ? core_response.fetch->high_watermark : kNoOffset;
  if (!core_response.fetch) return;
  if (const auto& diverging = core_response.fetch->diverging) partition.diverging_epoch = {diverging->epoch, diverging->end};
  if (const auto& snapshot = core_response.fetch->snapshot) partition.snapshot_id = {snapshot->end, snapshot->epoch};
}

}  // namespace weir::raft
