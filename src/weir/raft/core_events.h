// The events that the quorum's core consumes and the actions that it produces.
//
// Owner: the driver (Replica) creates events from messages, the disk and the clock, and performs the actions.
//
// Format: the messages are Kafka's Vote, Fetch, FetchSnapshot, BeginQuorumEpoch, EndQuorumEpoch, AddRaftVoter, RemoveRaftVoter
// and UpdateRaftVoter, without the fields that the driver fills in (topic, cluster ID, endpoints, record bytes).
#pragma once

#include <optional>
#include <variant>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/time.h"
#include "weir/raft/log_outline.h"
#include "weir/raft/quorum_state.h"
#include "weir/raft/voter_set.h"

namespace weir::raft {

using CallId = uint64_t;     // identifies an outgoing request
using RequestId = uint64_t;  // identifies an incoming request; assigned by the driver

// ---- Requests between nodes. `epoch` is the sender's epoch.

struct VoteRequest {
  ReplicaKey candidate;
  LeaderEpoch epoch;  // the current epoch for a pre-vote, otherwise the candidate's new epoch
  LeaderEpoch last_epoch;
  Offset log_end;
  bool pre_vote = false;
};
struct FetchRequest {
  ReplicaKey replica;
  LeaderEpoch epoch;
  Offset offset;
  LeaderEpoch last_epoch;  // the epoch of the record before `offset`
  Offset high_watermark;
  Duration wait = 500ms;  // maximum time that the leader may wait for new records
  bool snapshot = false;  // true for a FetchSnapshot request, which only shows that the replica is alive
  Incarnation incarnation = {};
};
struct BeginEpochRequest {
  BrokerId leader;
  LeaderEpoch epoch;
};
struct EndEpochRequest {
  BrokerId leader;
  LeaderEpoch epoch;
  std::vector<BrokerId> successors;  // in order of preference
};
// An AddRaftVoter, RemoveRaftVoter or UpdateRaftVoter request.
struct VoterRequest {
  enum class Kind : uint8_t { kAdd, kJoin, kRemove, kUpdate };
  Kind kind = Kind::kAdd;  // kJoin: the node adds itself (ack_when_committed=false) and may need to retry
  Voter voter;
  LeaderEpoch epoch = kNoLeaderEpoch;  // for kUpdate: the epoch known to the voter
};
using Request = std::variant<VoteRequest, FetchRequest, BeginEpochRequest, EndEpochRequest, VoterRequest>;

// ---- Responses

// The result of a fetch. Contains either records, the diverging epoch, or the ID of the snapshot to fetch.
struct FetchResult {
  Offset high_watermark;
  std::optional<EpochEnd> diverging;
  std::optional<SnapshotId> snapshot;
  // Whole batches from the fetch offset. The leader's driver reads them when it sends the response, unless the log was truncated
  // in the meantime. The follower's driver lists the received batches here.
  std::vector<BatchOutline> batches;
};
struct CoreResponse {
  ErrorCode error = ErrorCode::kNone;
  BrokerId leader = kNoBroker;  // the leader of `epoch`, as known to the responder
  LeaderEpoch epoch;
  bool vote_granted = false;
  std::optional<FetchResult> fetch;
};

// ---- Events

struct Tick {};  // wake_at() was reached
struct RequestReceived {
  RequestId request;
  Request message;
};
struct ResponseReceived {
  CallId call;
  BrokerId from;
  CoreResponse response;
};
struct RequestFailed {  // a connection failure or a timeout
  CallId call;
  bool connection_refused = false;  // indicates that the peer's process has exited
};
struct ElectionStateSaved {};  // the oldest outstanding Actions::save is on disk
// The leader's driver appended records in the current epoch.
struct Appended {
  Offset end;
};
// Everything below `end` is on disk. Truncated records are never reported.
struct Synced {
  Offset end;
};
struct SnapshotProgress {};  // a chunk of the snapshot arrived from the leader
struct SnapshotFetched {     // the complete snapshot is on disk
  SnapshotId id;
  VoterSet voters;
};
struct SnapshotFailed {};
struct SnapshotsChanged {  // a local snapshot was written or deleted; the log starts after `oldest`
  SnapshotId oldest;
  SnapshotId newest;
};
struct ShutdownRequested {};  // a leader resigns, and this node starts no further election

using Event = std::variant<Tick, RequestReceived, ResponseReceived, RequestFailed, ElectionStateSaved, Appended, Synced,
                           SnapshotProgress, SnapshotFetched, SnapshotFailed, SnapshotsChanged, ShutdownRequested>;

// ---- Actions

struct Send {
  BrokerId to;  // kNoBroker selects the next bootstrap or previously learned address
  CallId call;
  Request message;
};
struct Reply {
  RequestId request;
  CoreResponse response;
};
// A batch of control records written by the core.
struct ControlAppend {
  BatchOutline batch;          // contains LeaderChange (plus KRaftVersion and Voters, if `voters` is set), or Voters alone
  bool leader_change = false;  // the first batch of the epoch
};

// The driver performs the actions in field order. The core withholds messages until the election state that they reflect is on
// disk.
struct Actions {
  std::optional<ElectionState> save;    // write and sync this state, then report ElectionStateSaved
  std::optional<SnapshotId> install;    // empty the log and continue after this fetched snapshot
  std::optional<Offset> truncate;       // the new log end offset
  size_t append_fetched = 0;            // append this many fetched batches, sync, then report Synced
  std::optional<ControlAppend> append;  // append this batch, sync, then report Synced
  // Download this snapshot; report progress, then SnapshotFetched or SnapshotFailed.
  std::optional<SnapshotId> fetch_snapshot;
  std::optional<Offset> commit;  // the high watermark, exclusive
  std::vector<Send> send;
  std::vector<Reply> reply;
  // Set if this node must stop and report the error: the leader's log conflicts with locally committed records, another process
  // uses a copy of this directory (kDuplicateBrokerRegistration), or the cluster was recovered without it (kFencedLeaderEpoch).
  std::optional<Error> failure;
};

}  // namespace weir::raft
