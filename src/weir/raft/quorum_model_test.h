// A model of a whole quorum: cores in simulated time, a network that loses and delays messages, and disks that lose unsynced data
// in a crash. A seed determines the run.
//
// Owner: a test, which decides when faults occur.
#pragma once

#include <functional>
#include <memory>
#include <queue>
#include <string>
#include <tuple>
#include <unordered_map>
#include <vector>

#include "weir/base/prng.h"
#include "weir/raft/quorum_checker_test.h"
#include "weir/raft/quorum_core.h"

namespace weir::raft {

Voter model_voter(int node);  // nodes are numbered from 0, their IDs from 1
VoterSet model_voters(std::initializer_list<int> nodes);

class QuorumModel {
 public:
  // The moments at which a fault is most dangerous.
  enum class Moment : uint8_t { kSaves, kNamesVoters, kCommits };

  struct Settings {
    uint64_t seed = 0;
    int nodes = 3;
    VoterSet initial_voters;  // these nodes are formatted with the set; the others start without one
    bool auto_join = false;   // all nodes request to become voters
    unsigned lost_percent = 0;
    unsigned slow_sync_percent = 10;
    PlantedBugs planted;
  };

  explicit QuorumModel(Settings settings);

  void run_until(MonoTime when);
  void after(Duration delay, std::function<void()> run);

  void start(int node);
  // Keeps the synced data and a random part of the rest.
  void crash(int node);
  void leave(int node) { step(node, ShutdownRequested()); }
  void cut(int from, int to, bool off) { cut_[from][to] = off; }
  void heal();
  // Appends a batch if `node` considers itself the leader.
  bool append(int node);
  // Sends a voter change to `node` and ignores the response.
  void request_voter_change(int node, VoterRequest::Kind kind, int voter);
  // Takes a snapshot at a random committed batch and moves the log start to it.
  void load_snapshot(int node);

  int nodes() const { return settings_.nodes; }
  bool up(int node) const { return nodes_[node].core != nullptr; }
  const Core& core(int node) const { return *nodes_[node].core; }
  const StoredLog& log(int node) const { return nodes_[node].log; }
  // The node that leads the latest epoch and can commit, or -1.
  int serving_leader() const;
  MonoTime now() const { return now_; }
  Prng& random() { return random_; }
  QuorumChecker& checker() { return checker_; }
  const std::string& violation() const { return checker_.violation(); }
  std::function<void(int node, Moment)> on_moment = [](int, Moment) {};

 private:
  struct Node {
    // On disk
    VoterSet formatted;
    ElectionState election;
    StoredLog log;
    SnapshotId snapshot;
    size_t synced = 0;  // batches
    // In memory
    std::unique_ptr<Core> core;
    int process = 0;
    MonoTime wake_at = kFarFuture;
    std::vector<ElectionState> saves;  // in progress, in order
    MonoTime saves_done;
    bool syncing = false;
    size_t sync_target = 0;
    LeaderEpoch led = kNoLeaderEpoch;
    StoredLog fetched_snapshot;
  };
  struct Due {
    MonoTime when;
    uint64_t order;
    mutable std::function<void()> run;  // moved out when due
    bool operator<(const Due& other) const { return std::tie(other.when, other.order) < std::tie(when, order); }
  };
  // A request that awaits its response.
  struct PendingRequest {
    int from;
    int process;
    CallId call;
    Offset offset;
  };

  void step(int node, const Event& event, const StoredLog& fetched = {});
  void carry_out(int node, Actions& actions, const StoredLog& fetched);
  void write(int node, const BatchOutline& outline, uint64_t content);
  void save(int node, const ElectionState& election);
  void sync(int node);
  void fetch_snapshot(int node, SnapshotId id);
  void send(int node, const Send& send);
  void reply(int node, const Reply& reply);
  LogOutline outline(const Node& node) const;
  void after_in_process(int node, Duration delay, std::function<void()> run);
  bool lost(int from, int to) { return cut_[from][to] || random_.chance(settings_.lost_percent); }
  Duration delay();
  Duration disk_delay();

  Settings settings_;
  Prng random_;
  MonoTime now_{1};
  int steps_now_ = 0;  // since the time last advanced
  uint64_t order_ = 0;
  uint64_t next_content_ = 1;
  RequestId next_request_ = 1;
  std::priority_queue<Due> due_;
  std::vector<Node> nodes_;
  std::vector<std::vector<char>> cut_;
  std::unordered_map<RequestId, PendingRequest> pending_requests_;
  QuorumChecker checker_;
};

}  // namespace weir::raft
