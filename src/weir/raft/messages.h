// Converts between the core's messages and Kafka's requests and responses. These pure functions are used by Peers for outgoing
// requests and by Replica for incoming ones.
//
// Format: API keys 1, 52 to 54, 59, and 80 to 82 in src/weir/protocol/schema. All requests refer to the single partition of
// __cluster_metadata.
#pragma once

#include <string>
#include <vector>

#include "weir/protocol/add_raft_voter.h"
#include "weir/protocol/begin_quorum_epoch.h"
#include "weir/protocol/end_quorum_epoch.h"
#include "weir/protocol/fetch.h"
#include "weir/protocol/fetch_snapshot.h"
#include "weir/protocol/remove_raft_voter.h"
#include "weir/protocol/update_raft_voter.h"
#include "weir/protocol/vote.h"
#include "weir/raft/core_events.h"
#include "weir/runtime/network.h"

namespace weir::raft {

inline constexpr int32_t kFetchBytesMax = 1 << 20;  // size limit for fetched records and for one snapshot chunk

struct NodeEndpoint {
  BrokerId id;
  runtime::Endpoint endpoint;
};

// ---- Outgoing requests

// The fields that every request carries in addition to the core's message.
struct Sender {
  std::string cluster_id;
  Voter self;
};

protocol::FetchRequest to_wire(const FetchRequest& message, const Sender& sender);
protocol::VoteRequest to_wire(const VoteRequest& message, const Sender& sender, const ReplicaKey& to);
protocol::BeginQuorumEpochRequest to_wire(const BeginEpochRequest& message, const Sender& sender, const ReplicaKey& to);
protocol::EndQuorumEpochRequest to_wire(const EndEpochRequest& message, const Sender& sender, const VoterSet& voters);
// These functions build the requests with which a node adds or updates itself as a voter.
protocol::AddRaftVoterRequest make_add_voter_request(const Sender& sender, Duration timeout);
protocol::UpdateRaftVoterRequest make_update_voter_request(const Sender& sender, LeaderEpoch epoch);
protocol::FetchSnapshotRequest make_fetch_snapshot_request(const Sender& sender, LeaderEpoch epoch, SnapshotId id,
                                                           int64_t position);

// A response converted to the core's types, with the node endpoints that it lists.
struct DecodedResponse {
  CoreResponse response;
  std::vector<NodeEndpoint> nodes;
  SharedBytes records;  // the fetched records; response.fetch->batches describes their complete batches
};
// Decodes a response. Errors: kCorruptMessage or kMalformedFile if the fetched records are invalid and must not be appended.
Result<DecodedResponse> from_wire(const protocol::FetchResponse& response);
DecodedResponse from_wire(const protocol::VoteResponse& response);
DecodedResponse from_wire(const protocol::BeginQuorumEpochResponse& response);
DecodedResponse from_wire(const protocol::EndQuorumEpochResponse& response);
DecodedResponse from_wire(const protocol::AddRaftVoterResponse& response);
DecodedResponse from_wire(const protocol::UpdateRaftVoterResponse& response);

// A part of a snapshot, received from the leader.
struct SnapshotChunk {
  SharedBytes bytes;
  uint64_t size_bytes = 0;  // total size of the snapshot
};
// Extracts the chunk from a response. Errors: the error code in the response, or kMalformedFrame if the chunk is empty or does
// not start at `position`.
Result<SnapshotChunk> chunk_of(const protocol::FetchSnapshotResponse& response, uint64_t position);

// ---- Incoming requests

// These functions decode a request. Errors: kInvalidRequest (invalid fields, or not the metadata partition).
Result<FetchRequest> from_wire(const protocol::FetchRequest& request);
Result<VoteRequest> from_wire(const protocol::VoteRequest& request);
Result<BeginEpochRequest> from_wire(const protocol::BeginQuorumEpochRequest& request);
Result<EndEpochRequest> from_wire(const protocol::EndQuorumEpochRequest& request);
Result<VoterRequest> from_wire(const protocol::AddRaftVoterRequest& request);
Result<VoterRequest> from_wire(const protocol::RemoveRaftVoterRequest& request);
Result<VoterRequest> from_wire(const protocol::UpdateRaftVoterRequest& request);

// These functions encode a response. `leader` holds the endpoint of the leader named in the response, if it is known.
void to_wire(const CoreResponse& core_response, const std::vector<NodeEndpoint>& leader, protocol::VoteResponse& response);
void to_wire(const CoreResponse& core_response, const std::vector<NodeEndpoint>& leader,
             protocol::BeginQuorumEpochResponse& response);
void to_wire(const CoreResponse& core_response, const std::vector<NodeEndpoint>& leader,
             protocol::EndQuorumEpochResponse& response);
void to_wire(const CoreResponse& core_response, const std::vector<NodeEndpoint>& leader,
             protocol::UpdateRaftVoterResponse& response);
// The caller adds the records.
void to_wire(const CoreResponse& core_response, const std::vector<NodeEndpoint>& leader, protocol::FetchResponse& response);

}  // namespace weir::raft
