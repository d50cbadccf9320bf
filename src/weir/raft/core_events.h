// What goes into the quorum's core and what comes out of it.
//
// Owner    the driver makes events from messages, disk and clock, and carries out actions.
// Format   the messages are Kafka's Vote, Fetch, FetchSnapshot, BeginQuorumEpoch, EndQuorumEpoch, AddRaftVoter,
//          RemoveRaftVoter and UpdateRaftVoter, less what the driver fills in by itself (topic, cluster id, endpoints, bytes)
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

using CallId = uint64_t;     // of a request that this node sent
using RequestId = uint64_t;  // of a request that this node got; the driver's

// ---- Requests between nodes. `epoch` is the sender's.

struct VoteRequest {
  ReplicaKey candidate;
  LeaderEpoch epoch;  // with pre_vote the present one, else the one to lead
  LeaderEpoch last_epoch;
  Offset log_end;
  bool pre_vote = false;
};
struct FetchRequest {
  ReplicaKey replica;
  LeaderEpoch epoch;
  Offset offset;
  LeaderEpoch last_epoch;  // of the record before `offset`
  Offset high_watermark;
  Duration wait = 500ms;  // an empty answer is held back so long
  bool snapshot = false;  // a FetchSnapshot: it only shows that the replica is there
};
struct BeginEpochRequest {
  BrokerId leader;
  LeaderEpoch epoch;
};
struct EndEpochRequest {
  BrokerId leader;
  LeaderEpoch epoch;
  std::vector<BrokerId> successors;  // the best first
};
// AddRaftVoter, RemoveRaftVoter, UpdateRaftVoter.
struct VoterRequest {
  enum class Kind : uint8_t { kAdd, kJoin, kRemove, kUpdate };
  Kind kind = Kind::kAdd;  // kJoin: the node asks for itself (ack_when_committed=false); it may have to ask again
  Voter voter;
  LeaderEpoch epoch = kNoLeaderEpoch;  // kUpdate, which a voter asks for itself too: the one it knows
};
using Request = std::variant<VoteRequest, FetchRequest, BeginEpochRequest, EndEpochRequest, VoterRequest>;

// ---- Answers

// One of three: records, where the logs part, or the snapshot to begin with.
struct FetchResult {
  Offset high_watermark;
  std::optional<EpochEnd> diverging;
  std::optional<SnapshotId> snapshot;
  // Whole batches from the offset asked for, if there are any. The leader's driver reads them when it sends the answer, and not
  // if the log was truncated since; the follower's driver tells here what came.
  std::vector<BatchOutline> batches;
};
struct CoreResponse {
  ErrorCode error = ErrorCode::kNone;
  BrokerId leader = kNoBroker;  // known to who answers, in `epoch`
  LeaderEpoch epoch;
  bool vote_granted = false;
  std::optional<FetchResult> fetch;
};

// ---- Events

struct Tick {};  // wake_at() has come
struct RequestReceived {
  RequestId request;
  Request message;
};
struct ResponseReceived {
  CallId call;
  BrokerId from;
  CoreResponse response;
};
struct RequestFailed {  // the connection failed, or nobody answered in time
  CallId call;
  bool refused = false;  // nobody listens there: the process is gone
};
struct Saved {};  // one Actions::save is on disk, in the order they were given
// The leader's driver put records at the end of the log, in the present epoch.
struct Appended {
  Offset end;
};
// Everything below `end` is on disk. What a truncation cut away is never reported.
struct Synced {
  Offset end;
};
struct SnapshotProgress {};  // another piece of the snapshot came from the leader
struct SnapshotFetched {     // it is on disk, complete
  SnapshotId id;
  VoterSet voters;
};
struct SnapshotFailed {};
struct SnapshotsChanged {  // written or removed here; the log begins after `oldest`
  SnapshotId oldest;
  SnapshotId newest;
};
struct Leaving {};  // this node stops: a leader hands over, and nobody here stands for election again

using Event = std::variant<Tick, RequestReceived, ResponseReceived, RequestFailed, Saved, Appended, Synced, SnapshotProgress,
                           SnapshotFetched, SnapshotFailed, SnapshotsChanged, Leaving>;

// ---- Actions

struct Send {
  BrokerId to;  // kNoBroker: the next of the addresses that the node was given to find its quorum
  CallId call;
  Request message;
};
struct Reply {
  RequestId request;
  CoreResponse response;
};
// The one batch of control records that the core writes itself.
struct ControlAppend {
  BatchOutline batch;          // one record, or with `voters` KRaftVersion and Voters beside or instead
  bool leader_change = false;  // it opens the epoch
};

// Carried out in this order. Nothing here speaks of an election state that is not on disk: the core holds it back.
struct Actions {
  std::optional<ElectionState> save;         // write and sync, then Saved
  std::optional<SnapshotId> install;         // empty the log; it goes on after this snapshot, which was just fetched
  std::optional<Offset> truncate;            // the log ends here
  size_t append_fetched = 0;                 // append so many batches of the answer just given; sync, then Synced
  std::optional<ControlAppend> append;       // append; sync, then Synced
  std::optional<SnapshotId> fetch_snapshot;  // from the leader; SnapshotProgress, then SnapshotFetched or SnapshotFailed
  std::optional<Offset> commit;              // the high watermark, exclusive
  std::vector<Send> send;
  std::vector<Reply> reply;
  // The quorum contradicts what was committed here: this node must stop and say so.
  std::optional<Error> failure;
};

}  // namespace weir::raft
