// One node of the metadata quorum: feeds the core with what happens, and carries out what it says.
//
// Owner    whoever called Quorum::open.
// Shard    the metadata shard.
// Holds    - the actions of a step are carried out, or for appends queued, before the next step
//          - the state machine is called from one task only, outside of any step
//          - after a failure of the log nothing is decided, appended or applied any more
//
// Tasks: one syncs the log, one applies what is committed; one for each request to another node, and for a snapshot that is
// fetched. Files: replica.cc (life, steps and actions), replica_leading.cc (appends, snapshots, what others see),
// replica_requests.cc (requests of other nodes).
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
  // After a start that failed: nothing of the log may be left running when this is destroyed.
  runtime::Task<void> abandon();

  runtime::Task<Result<void>> ready(rpc::Patience patience) override;
  void seek_vote() override;
  bool leads() const override { return leading_.has_value(); }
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
  // What the core is told, with the records that came with it.
  struct Input {
    Event event;
    SharedBytes records;
  };
  // An append that waits until it is committed and applied. In the frame of its coroutine.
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
  // A request of another node that waits for the core's answer. In the frame of its coroutine.
  struct PendingRequest : ListHook {
    explicit PendingRequest(RequestId id) : id(id) {}
    const RequestId id;
    std::optional<CoreResponse> response;
    runtime::WaitQueue waiter;
  };
  struct Received {
    SnapshotId id;
    LoadedSnapshot snapshot;
  };

  // A request of another node that is being answered: close() waits for it.
  struct RequestScope {
    explicit RequestScope(Replica& replica) : replica(replica) { ++replica.active_requests_; }
    ~RequestScope() {
      if (--replica.active_requests_ == 0) replica.settled_.notify_all();
    }
    RequestScope(const RequestScope&) = delete;
    RequestScope& operator=(const RequestScope&) = delete;
    Replica& replica;
  };

  // replica.cc
  std::optional<Error> unavailable_error() const;
  void fail_with(const Error& error);
  void leave();
  std::string describe_wait() const;
  void feed(Event event, SharedBytes records = {});
  void process_inputs();
  bool refresh_event(Event& event) const;
  void step(Input input);
  static runtime::Task<void> write_first(Replica* self, Actions actions);
  runtime::Task<Result<void>> write_files(const Actions& actions);
  void finish(Actions actions);
  Result<void> append_fetched(size_t batches);
  Result<void> append_control(const ControlAppend& control);
  void on_fire() override { feed(Tick()); }
  static runtime::Task<void> send(Replica* self, Send send);
  void on_response(const Send& send, const Result<DecodedResponse>& decoded);
  static runtime::Task<void> fetch_snapshot(Replica* self, SnapshotId id, uint64_t attempt);
  runtime::Task<Result<LoadedSnapshot>> receive_snapshot(SnapshotId id, uint64_t attempt);
  static runtime::Task<void> sync_loop(Replica* self);
  static runtime::Task<void> apply_loop(Replica* self);
  runtime::Task<Result<bool>> apply_some();
  void notify_leadership();

  // replica_requests.cc
  runtime::Task<Result<CoreResponse>> submit(Request message, runtime::StopToken stop, Deadline deadline = Deadline::never());
  void deliver_replies(std::vector<Reply>& replies);
  std::vector<KnownNode> leader_of(const CoreResponse& response) const;
  bool is_other_cluster(const std::optional<std::string>& cluster_id) const;
  template <typename Wire>
  bool is_for_other(const Wire& request) const;
  template <typename Wire>
  runtime::Task<Result<void>> handle_election_request(rpc::Call call, runtime::StopToken stop);
  template <typename Wire>
  runtime::Task<Result<void>> handle_voter_change(rpc::Call call, runtime::StopToken stop);
  runtime::Task<Result<void>> handle_fetch(const protocol::FetchRequest& request, protocol::FetchResponse& response,
                                           runtime::StopToken stop);
  runtime::Task<protocol::Records> records_from(Offset offset, size_t bytes_max);
  runtime::Task<Result<void>> handle_fetch_snapshot(const protocol::FetchSnapshotRequest& request,
                                                    protocol::FetchSnapshotResponse& response, runtime::StopToken stop);

  runtime::Environment& environment_;
  const QuorumOptions options_;
  StateMachine& machine_;
  Store store_;
  Applier applier_;
  Peers peers_;
  std::unique_ptr<Core> core_;  // from the end of start() on
  int16_t kraft_version_ = 0;

  std::deque<Input> inputs_;
  SharedBytes fetched_;       // with the step under way
  bool writing_ = false;      // a step's files are being written: the next one waits
  uint64_t truncations_ = 0;  // of the log
  uint64_t snapshot_attempts_ = 0;
  std::optional<Received> received_;   // fetched, not yet asked for
  std::optional<Received> installed_;  // the log goes on after it; the machine has not seen it
  RequestId next_request_ = 1;
  IntrusiveList<PendingRequest> pending_requests_;
  IntrusiveList<PendingAppend> pending_appends_;
  size_t active_requests_ = 0;
  size_t pending_resignations_ = 0;  // under way

  std::optional<LeaderEpoch> leading_;                                           // as the machine knows
  std::pair<BrokerId, LeaderEpoch> notified_leader_{kNoBroker, kNoLeaderEpoch};  // of the leader
  std::optional<Offset> leader_high_watermark_;  // by the leader, when this node had its first records from it
  bool caught_up_ = false;                       // has applied all of that
  std::optional<Error> cluster_mismatch_;        // by a node of another cluster
  std::optional<Error> last_failure_;            // why the latest request that failed did
  runtime::WaitQueue changed_;                   // whoever waits for ready()
  runtime::WaitQueue settled_;                   // an append, an answer or a farewell has ended
  runtime::WaitQueue to_sync_;
  runtime::WaitQueue to_apply_;

  std::optional<Error> failure_;
  bool closing_ = false;      // takes no work
  bool leaving_ = false;      // the core was told, and makes no step any more
  bool stopping_ = false;     // loops end
  runtime::StopSource stop_;  // requests to other nodes
  runtime::TaskGroup tasks_;  // last: its frames use what is above
};

}  // namespace weir::raft
