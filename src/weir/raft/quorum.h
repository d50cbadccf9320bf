// The metadata quorum (KRaft) as its user sees it: records in, committed records out, in one order for everybody.
//
// Owner    metadata::MetadataService; one per node.
// Shard    the metadata shard.
// Format   docs/formats/metadata-log.md: `__cluster_metadata-0/` with Kafka's segments, quorum-state and snapshots.
// Holds    - every record handed to the StateMachine is on disk (fsynced) before it is handed over
//          - the StateMachine sees batches in offset order, each once, a snapshot first when the log begins after 0
//          - a failed write or fsync of the metadata log ends this quorum: every later call fails, nothing is retried
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/base/uuid.h"
#include "weir/rpc/connection.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/task.h"

namespace weir::auth {
struct Identity;
}
namespace weir::storage {
struct LogServices;
}

namespace weir::raft {

inline constexpr int16_t kKraftVersionMax = 1;  // 0: a fixed voter set; 1: one that the log carries (KIP-853)

struct ListenerAddress {
  std::string name;
  std::string host;
  uint16_t port = 0;
  friend bool operator==(const ListenerAddress&, const ListenerAddress&) = default;
};

struct Voter {
  BrokerId id;
  Uuid directory_id;
  std::vector<ListenerAddress> endpoints;
  int16_t kraft_version_min = 0;
  int16_t kraft_version_max = kKraftVersionMax;
  friend bool operator==(const Voter&, const Voter&) = default;
};

// A registered broker, as far as the choice of voters depends on it.
struct Member {
  BrokerId id;
  std::string rack;               // empty without broker.rack
  std::vector<Uuid> directories;  // empty if the cluster does not record them
  friend bool operator==(const Member&, const Member&) = default;
};

// Everything below `end` is in the snapshot; `epoch` is that of the last record it holds.
struct SnapshotId {
  Offset end{0};
  LeaderEpoch epoch{0};
  friend auto operator<=>(const SnapshotId&, const SnapshotId&) = default;
};

// Notified of each request in which a node of another cluster treats this node as one of its voters.
class ForeignClusterObserver {
 public:
  virtual void on_foreign_request(const std::string& cluster_id, BrokerId sender) = 0;

 protected:
  ~ForeignClusterObserver() = default;
};

struct QuorumOptions {
  std::string dir;  // the metadata log directory: holds __cluster_metadata-0
  BrokerId node_id;
  Uuid directory_id;                        // of `dir`, from its meta.properties
  std::vector<ListenerAddress> listeners;   // where this node's controller is reached; written into the voter set
  std::string cluster_id;                   // of meta.properties; nodes of another cluster are refused
  // Controllers to ask for the quorum's leader, beside those that the log names. A fresh log without any begins a quorum of
  // this node alone.
  std::vector<runtime::Endpoint> bootstrap;
  std::shared_ptr<const auth::Identity> identity = nullptr;  // for controllers that ask who comes
  bool wants_vote = false;  // as after seek_vote()
  uint64_t segment_bytes = 1ull << 30;      // metadata.log.segment.bytes
  uint64_t retention_bytes = 100ull << 20;  // metadata.max.retention.bytes: of snapshots and log together
  int64_t retention_ms = 7ll * 86'400'000;  // metadata.max.retention.ms
  // Addresses at which a voter is searched for if it does not respond at its recorded address.
  std::vector<runtime::Endpoint> candidates = {};
  size_t voter_count = 0;                              // the size of a quorum that the operator listed; 0: automatic
  ForeignClusterObserver* foreign_observer = nullptr;  // outlives the quorum
};

// Records committed together. The views live only during the call they are given to.
struct CommittedBatch {
  Offset base_offset;
  LeaderEpoch epoch;
  TimestampMs timestamp = kNoTimestamp;
  std::vector<ByteView> values;  // one metadata record frame each, offsets base_offset, +1, ...
};

// What the quorum drives. Errors stop the node: a state machine that cannot follow the log must not serve.
class StateMachine {
 public:
  virtual ~StateMachine() = default;
  // Forget everything; the content of snapshot `id` follows through apply_snapshot, then end_snapshot.
  virtual Result<void> begin_snapshot(SnapshotId id, TimestampMs last_timestamp) = 0;
  virtual Result<void> apply_snapshot(const std::vector<ByteView>& values) = 0;
  virtual Result<void> end_snapshot() = 0;
  // `batch.values` is empty for a control batch (a new leader's first): only the offset moves.
  virtual Result<void> apply(const CommittedBatch& batch) = 0;
  // Who leads the quorum, as far as this node knows; kNoBroker when nobody does.
  virtual void on_leader(BrokerId leader, LeaderEpoch epoch) {}
  // This node leads and has applied all that is committed: it may append from now on.
  virtual void on_leading(LeaderEpoch epoch) {}
  // It does not any more. What was appended and not applied may be lost, or come yet: only apply() says.
  virtual void on_leading_ended() {}
};

struct ReplicaDescription {
  BrokerId id;
  Uuid directory_id;
  Offset log_end;
  TimestampMs last_fetch = kNoTimestamp;
  TimestampMs last_caught_up = kNoTimestamp;
};

struct QuorumDescription {
  BrokerId leader = kNoBroker;
  LeaderEpoch epoch{0};
  int16_t kraft_version = 0;
  Offset high_watermark = kNoOffset;  // exclusive
  std::vector<ReplicaDescription> voters;
  std::vector<ReplicaDescription> observers;
  std::vector<Voter> voter_set;  // with the endpoints of each
  // This node leads or receives responses from the leader. If not, `leader` may name a node that has failed.
  bool has_leader_contact = false;
  bool is_committed_voter = false;  // this node, with its directory, is in the last voter set that it has applied
  bool has_initial_snapshot = false;  // at offset 0, from Kafka's storage tool
};

class Quorum {
 public:
  // Records of one append: one batch, all or none.
  static constexpr size_t kAppendRecordsMax = 10'000;
  static constexpr size_t kBatchBytesMax = 8u << 20;

  virtual ~Quorum() = default;

  // Opens or creates the log below `options.dir`, drives `machine` with the latest snapshot, and takes part in the quorum from
  // then on: `machine` follows. `services` are those of the directory `options.dir` (LogManager::services()); what they refer to
  // must outlive the quorum. Errors: kMalformedFile (a file that is not what it should be; the sentence names it), kDiskError.
  static runtime::Task<Result<std::unique_ptr<Quorum>>> open(storage::LogServices services, QuorumOptions options,
                                                             StateMachine& machine);

  // Resolves when this node leads, or has applied all that was committed when it found the leader. Errors: kDeadlineExceeded
  // (the sentence says what it waits for), kCancelled, kInconsistentClusterId, and what ended the quorum.
  virtual runtime::Task<Result<void>> ready(rpc::Patience patience) = 0;

  // From now on this node asks to be made a voter while there are fewer than three; else it only follows.
  virtual void seek_vote() = 0;
  virtual void stop_seeking_vote() {}
  // Reports the registered brokers, from which a leader chooses voters (voter_changes.h).
  virtual void set_members(const std::vector<Member>& members) {}

  // Between on_leading() and on_leading_ended().
  virtual bool leads() const = 0;
  // Where the controller that leads is reached; nothing while nobody does.
  virtual std::optional<runtime::Endpoint> leader_endpoint() const = 0;

  // What other nodes ask on the controller listener: Fetch and FetchSnapshot of the metadata log, Vote, BeginQuorumEpoch,
  // EndQuorumEpoch, AddRaftVoter, RemoveRaftVoter, UpdateRaftVoter. A Fetch may wait as long as it asks, or until `stop`.
  // Errors: kUnavailable (closed or failed); everything else is in the answer.
  template <protocol::WireMessage Request>
  runtime::Task<Result<typename Request::Response>> answer(Request request, runtime::StopToken stop) {
    Result<typename Request::Response> response;
    if (Result<void> done = co_await answer(rpc::Call(request, *response), stop); !done) response = fail(std::move(done).error());
    co_return response;
  }
  virtual runtime::Task<Result<void>> answer(rpc::Call call, runtime::StopToken stop) = 0;

  // The offset the next appended record gets. With one writer it is exact (a registration record needs its own offset).
  virtual Offset next_offset() const = 0;
  virtual LeaderEpoch epoch() const = 0;

  // Appends `values` as one batch and resolves with the offset of its last record once it is committed and applied.
  // Concurrent appends commit in call order. Errors: kNotController (this node does not lead, or stopped leading before the
  // values were committed: then nobody knows yet whether they will be), kDiskError, kNoSpace, kUnavailable (closed or failed),
  // kRecordListTooLarge.
  runtime::Task<Result<Offset>> append(std::vector<Bytes> values) {
    std::vector<std::vector<Bytes>> one;
    one.push_back(std::move(values));
    return append_all(std::move(one));
  }
  // The same with several batches, which follow each other without anything in between.
  virtual runtime::Task<Result<Offset>> append_all(std::vector<std::vector<Bytes>> batches) = 0;

  // Writes the snapshot that holds everything up to and including the records applied so far, then drops log segments and
  // snapshots that retention no longer wants. `values` are the records that rebuild the state.
  virtual runtime::Task<Result<SnapshotId>> write_snapshot(std::vector<Bytes> values, TimestampMs last_timestamp) = 0;

  // For the choice when to snapshot: record bytes committed, and time gone by, since the latest one (or the start).
  virtual uint64_t bytes_since_snapshot() const = 0;

  virtual QuorumDescription describe() const = 0;

  // Waits for appends under way, then takes part no more: if this node leads, another one does at once. Only close() comes after.
  virtual runtime::Task<void> hand_over() = 0;

  // The same, then closes files. The quorum refuses work from then on.
  virtual runtime::Task<Result<void>> close() = 0;
};

}  // namespace weir::raft
