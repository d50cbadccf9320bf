// One node of the metadata quorum, and the driver of its core: it feeds events to the core and performs the resulting actions.
//
// One task syncs the log and one applies committed batches. Each outgoing request and each snapshot fetch has its own task. The
// code is in replica.cc (lifecycle, steps, actions), replica_leader.cc (appends, snapshots, describe()) and replica_requests.cc
// (incoming requests).
//
// Owner: the caller of Quorum::open.
//
// Shard: the metadata shard.
//
// Invariants:
// - The actions of a step are performed before the next step; log appends have been queued by then, but not necessarily written.
// - The state machine is called from one task only, never inside a step.
// - After a log failure the node no longer votes, appends or applies.
#pragma once

#include <deque>

#include "weir/raft/applier.h"
#include "weir/raft/peers.h"
#include "weir/raft/quorum_core.h"
#include "weir/raft/store.h"
#include "weir/runtime/task_group.h"

namespace weir::raft {

class Replica final : public Quorum, private runtime::Timer {
 public:
  Replica(storage::LogServices services, QuorumOptions options, StateMachine& machine);

  runtime::Task<Result<void>> start();
  // Must be called after a failed start(), so that no log task is running at destruction.
  runtime::Task<void> abandon();

  runtime::Task<Result<void>> ready(rpc::Patience patience) override;
  void seek_vote() override;
  void stop_seeking_vote() override;
  void set_members(const std::vector<Member>& members) override { core_->set_members(members); }
  bool leads() const override { return leader_epoch_.has_value(); }
  std::optional<runtime::Endpoint> leader_endpoint() const override;
  runtime::Task<Result<void>> answer(rpc::Call call, runtime::StopToken stop) override;
  Offset next_offset() const override { return store_.log().end_offset(); }
  LeaderEpoch epoch() const override { return core_->epoch(); }
  runtime::Task<Result<Offset>> append_all(std::vector<std::vector<Bytes>> batches) override;
  runtime::Task<Result<SnapshotId>> write_snapshot(std::vector<Bytes> values, TimestampMs last_timestamp) override;
  uint64_t bytes_since_snapshot() const override { return applier_.bytes_since_snapshot(); }
  QuorumDescription describe() const override;
  runtime::Task<void> hand_over() override;
  runtime::Task<Result<void>> close() override;

 private:
  // An event for the core, with the records that arrived with it.
  struct Input {
    Event event;
    SharedBytes records;
  };
  // An append that is waiting to be committed and applied. Stored in the frame of the waiting coroutine.
  struct PendingAppend : ListHook {
    explicit PendingAppend(Offset end) : end(end) {}
    const Offset end;
    std::optional<Result<void>> outcome;
    runtime::WaitQueue waiter;
    void finish(Result<void> result) {
      unlink();
      outcome = std::move(result);
      waiter.notify_all();
    }
  };
  // An incoming request that is waiting for the core's response. Stored in the frame of the waiting coroutine.
  struct PendingRequest : ListHook {
    explicit PendingRequest(RequestId id) : id(id) {}
    const RequestId id;
    std::optional<CoreResponse> response;
    runtime::WaitQueue waiter;
  };
  struct DownloadedSnapshot {
    SnapshotId id;
    LoadedSnapshot snapshot;
  };

  // Counts an incoming request while it is handled, so that close() can wait for the request to complete.
  struct RequestScope {
    explicit RequestScope(Replica& replica) : replica(replica) { ++replica.active_requests_; }
    ~RequestScope() {
      if (--replica.active_requests_ == 0) replica.operation_completed_.notify_all();
    }
    RequestScope(const RequestScope&) = delete;
    RequestScope& operator=(const RequestScope&) = delete;
    Replica& replica;
  };

  // replica.cc
  std::optional<Error> unavailable_error() const;
  void fail_with(const Error& error);
  void stop_core();
  std::string describe_not_ready_reason() const;
  void post_event(Event event, SharedBytes records = {});
  void process_inputs();
  // Updates a queued event to match the current state of the store. Returns false if the event is obsolete.
  bool refresh_event(Event& event) const;
  void step(Input input);
  static runtime::Task<void> persist_then_perform(Replica* self, Actions actions);
  runtime::Task<Result<void>> write_files(const Actions& actions);
  void perform_actions(Actions actions);
  Result<void> append_fetched(size_t batches);
  Result<void> append_control(const ControlAppend& control);
  void on_fire() override { post_event(Tick()); }
  static runtime::Task<void> send(Replica* self, Send send);
  void on_response(const Send& send, const Result<DecodedResponse>& decoded);
  void on_cluster_mismatch(BrokerId peer);
  static runtime::Task<void> fetch_snapshot(Replica* self, SnapshotId id, uint64_t attempt);
  runtime::Task<Result<LoadedSnapshot>> receive_snapshot(SnapshotId id, uint64_t attempt);
  static runtime::Task<void> sync_loop(Replica* self);
  static runtime::Task<void> apply_loop(Replica* self);
  runtime::Task<Result<bool>> apply_next_batches();
  void notify_leadership();

  // replica_requests.cc
  runtime::Task<Result<CoreResponse>> submit(Request message, runtime::StopToken stop, Deadline deadline = Deadline::never());
  void deliver_replies(std::vector<Reply>& replies);
  std::vector<NodeEndpoint> leader_endpoints_for(const CoreResponse& response) const;
  bool has_wrong_cluster_id(const std::optional<std::string>& cluster_id) const;
  void report_foreign_request(const std::optional<std::string>& cluster_id, BrokerId sender) const;
  template <typename Wire>
  bool has_wrong_voter_key(const Wire& request) const;
  template <typename Wire>
  runtime::Task<Result<void>> handle_election_request(rpc::Call call, runtime::StopToken stop);
  template <typename Wire>
  runtime::Task<Result<void>> handle_voter_change(rpc::Call call, runtime::StopToken stop);
  runtime::Task<Result<void>> handle_fetch(const protocol::FetchRequest& request, protocol::FetchResponse& response,
                                           runtime::StopToken stop);
  runtime::Task<protocol::Records> read_records(Offset offset, size_t bytes_max);
  runtime::Task<Result<void>> handle_fetch_snapshot(const protocol::FetchSnapshotRequest& request,
                                                    protocol::FetchSnapshotResponse& response, runtime::StopToken stop);

  runtime::Environment& environment_;
  const QuorumOptions options_;
  StateMachine& machine_;
  Store store_;
  Applier applier_;
  Peers peers_;
  std::unique_ptr<Core> core_;  // set at the end of start()
  int16_t kraft_version_ = 0;

  std::deque<Input> inputs_;
  SharedBytes fetched_records_;    // the records of the current step
  bool writing_ = false;           // a step's files are being written; the next step waits
  uint64_t truncation_count_ = 0;  // lets a read detect a concurrent truncation
  uint64_t snapshot_attempts_ = 0;
  std::optional<DownloadedSnapshot> downloaded_snapshot_;  // fetched, not yet installed
  std::optional<DownloadedSnapshot> installed_snapshot_;   // installed in the log, not yet applied
  RequestId next_request_ = 1;
  IntrusiveList<PendingRequest> pending_requests_;
  IntrusiveList<PendingAppend> pending_appends_;
  size_t active_requests_ = 0;
  size_t pending_resignations_ = 0;  // EndQuorumEpoch requests in flight

  std::optional<LeaderEpoch> leader_epoch_;  // the epoch in which this node leads, as reported to the state machine
  std::pair<BrokerId, LeaderEpoch> notified_leader_{kNoBroker, kNoLeaderEpoch};  // the leader last reported to the state machine
  std::optional<Offset> leader_high_watermark_;  // the leader's high watermark at the first non-empty fetch
  bool caught_up_ = false;                       // all records below leader_high_watermark_ are applied
  std::optional<Error> cluster_mismatch_;        // a peer reported another cluster ID
  MonoTime next_mismatch_warning_;
  std::optional<Error> last_failure_;       // the error from the last request
  runtime::WaitQueue changed_;              // wakes the callers of ready()
  runtime::WaitQueue operation_completed_;  // notified when an append, request or resignation completes
  runtime::WaitQueue sync_needed_;
  runtime::WaitQueue apply_needed_;

  std::optional<Error> failure_;
  bool closing_ = false;       // no new work is accepted
  bool core_stopped_ = false;  // the core has taken its last step
  bool stopping_ = false;      // tells the sync and apply loops to exit
  runtime::StopSource stop_;   // cancels outgoing requests
  runtime::TaskGroup tasks_;   // declared last because its tasks use the other members
};

}  // namespace weir::raft
