// The quorum's messages as Kafka's requests and responses, and back.
//
// Owner    nobody: pure functions. `Peers` speaks with them, `Answers` listens.
// Format   src/weir/protocol/schema: 01, 52 to 54, 59, 80 to 82. Each speaks of the one partition of __cluster_metadata.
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

inline constexpr int32_t kFetchBytesMax = 1 << 20;  // of records, and of one piece of a snapshot

struct KnownNode {
  BrokerId id;
  runtime::Endpoint at;
};

// ---- Asking

// What every request says beside the core's message.
struct Sender {
  std::string cluster_id;
  Voter self;
};

protocol::FetchRequest to_wire(const FetchRequest& message, const Sender& sender);
protocol::VoteRequest to_wire(const VoteRequest& message, const Sender& sender, const ReplicaKey& to);
protocol::BeginQuorumEpochRequest to_wire(const BeginEpochRequest& message, const Sender& sender, const ReplicaKey& to);
protocol::EndQuorumEpochRequest to_wire(const EndEpochRequest& message, const Sender& sender, const VoterSet& voters);
// What a node asks for itself.
protocol::AddRaftVoterRequest join_request(const Sender& sender, Duration timeout);
protocol::UpdateRaftVoterRequest update_request(const Sender& sender, LeaderEpoch epoch);
protocol::FetchSnapshotRequest snapshot_request(const Sender& sender, LeaderEpoch epoch, SnapshotId id, int64_t position);

// What an answer says to the core, and which nodes it names.
struct DecodedResponse {
  CoreResponse response;
  std::vector<KnownNode> nodes;
  SharedBytes records;  // of a fetch: answer.fetch->batches tells what whole batches they hold
};
// Errors: kCorruptMessage, kMalformedFile (records that nobody may append).
Result<DecodedResponse> from_wire(const protocol::FetchResponse& response);
DecodedResponse from_wire(const protocol::VoteResponse& response);
DecodedResponse from_wire(const protocol::BeginQuorumEpochResponse& response);
DecodedResponse from_wire(const protocol::EndQuorumEpochResponse& response);
DecodedResponse from_wire(const protocol::AddRaftVoterResponse& response);
DecodedResponse from_wire(const protocol::UpdateRaftVoterResponse& response);

// Errors: what the leader says, or kMalformedFrame: another piece than that at `position`, or an empty one.
struct SnapshotChunk {
  SharedBytes bytes;
  uint64_t size_bytes = 0;  // of the whole snapshot
};
Result<SnapshotChunk> chunk_of(const protocol::FetchSnapshotResponse& response, uint64_t position);

// ---- Answering

// Errors: kInvalidRequest (it speaks of another partition, or of none).
Result<FetchRequest> from_wire(const protocol::FetchRequest& request);
Result<VoteRequest> from_wire(const protocol::VoteRequest& request);
Result<BeginEpochRequest> from_wire(const protocol::BeginQuorumEpochRequest& request);
Result<EndEpochRequest> from_wire(const protocol::EndQuorumEpochRequest& request);
Result<VoterRequest> from_wire(const protocol::AddRaftVoterRequest& request);
Result<VoterRequest> from_wire(const protocol::RemoveRaftVoterRequest& request);
Result<VoterRequest> from_wire(const protocol::UpdateRaftVoterRequest& request);

// `leader`: where the one that the answer names is reached, if that is known.
void to_wire(const CoreResponse& core_response, const std::vector<KnownNode>& leader, protocol::VoteResponse& response);
void to_wire(const CoreResponse& core_response, const std::vector<KnownNode>& leader,
             protocol::BeginQuorumEpochResponse& response);
void to_wire(const CoreResponse& core_response, const std::vector<KnownNode>& leader, protocol::EndQuorumEpochResponse& response);
void to_wire(const CoreResponse& core_response, const std::vector<KnownNode>& leader,
             protocol::UpdateRaftVoterResponse& response);
// The records are the caller's to add.
void to_wire(const CoreResponse& core_response, const std::vector<KnownNode>& leader, protocol::FetchResponse& response);

}  // namespace weir::raft
