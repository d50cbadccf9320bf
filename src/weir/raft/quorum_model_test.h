// A whole quorum in one test: cores in simulated time, with a network that loses and delays, and disks that forget what was not
// synced when their node crashes. One seed gives one run.
//
// Owner    a test. What goes wrong, and when, is decided by who drives it.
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

Voter model_voter(int node);  // nodes count from 0, their ids from 1
VoterSet model_voters(std::initializer_list<int> nodes);

class QuorumModel {
 public:
  // Moments after which a fault hurts most.
  enum class Moment : uint8_t { kSaves, kNamesVoters, kCommits };

  struct Settings {
    uint64_t seed = 0;
    int nodes = 3;
    VoterSet initial_voters;  // formatted with this set; the others begin without one
    bool joins = false;       // all ask to become voters
    unsigned lost_percent = 0;
    unsigned slow_sync_percent = 10;
    PlantedBugs planted;
  };

  explicit QuorumModel(Settings settings);

  void run_until(MonoTime when);
  void after(Duration delay, std::function<void()> run);

  void start(int node);
  // Keeps what was synced, and some of the rest.
  void crash(int node);
  void leave(int node) { step(node, Leaving()); }
  void cut(int from, int to, bool off) { cut_[from][to] = off; }
  void heal();
  // A batch of the node that leads, or takes itself for the leader.
  bool append(int node);
  // Asks `node` for another voter set; nobody waits for the answer.
  void ask_for_voters(int node, VoterRequest::Kind kind, int voter);
  // A snapshot up to some committed batch; the log before it goes.
  void take_snapshot(int node);

  int nodes() const { return settings_.nodes; }
  bool up(int node) const { return nodes_[node].core != nullptr; }
  const Core& core(int node) const { return *nodes_[node].core; }
  const StoredLog& log(int node) const { return nodes_[node].log; }
  // The node that leads in the latest epoch and can commit; -1: none.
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
    std::vector<ElectionState> saves;  // under way, in order
    MonoTime saves_done;
    bool syncing = false;
    size_t sync_target = 0;
    LeaderEpoch led = kNoLeaderEpoch;
    StoredLog fetched_snapshot;
  };
  struct Due {
    MonoTime when;
    uint64_t order;
    mutable std::function<void()> run;  // moved out when its time has come
    bool operator<(const Due& other) const { return std::tie(other.when, other.order) < std::tie(when, order); }
  };
  // A request that somebody has yet to answer.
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
  int steps_now_ = 0;  // since time went on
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
