// A simulated metadata quorum. Each node runs a real Replica on its own disk, behind a minimal server for Kafka frames on the
// simulated network.
//
//   Cluster cluster(seed);
//   cluster.add({.id = 1});                                   // a quorum of one
//   cluster.add({.id = 2, .bootstrap = {1}});                 // follows it
//   cluster.world.run_until_true([&] { return cluster.ready(2); }, 10s);
//   cluster.append("value");
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/raft/recorder_test.h"
#include "weir/runtime/sim/world.h"

namespace weir::raft {

class Cluster {
 public:
  struct Node {
    int32_t id = 1;
    std::vector<int32_t> bootstrap;  // the nodes that it contacts to find the quorum
    bool wants_vote = false;
    uint64_t retention_bytes = 100 << 20;
    uint16_t port = 9093;  // of its controller listener; bootstrap lists always use 9093
  };

  explicit Cluster(uint64_t seed, runtime::SimOptions options = {}) : world(seed, options) {}

  static Uuid directory_of(int32_t id) { return {7, static_cast<uint64_t>(id)}; }
  void add(Node node);
  void crash(int32_t id);
  void restart(int32_t id);
  // Closes the node's quorum until restart().
  void stop(int32_t id);

  Quorum* quorum(int32_t id) { return state_of(id).quorum; }  // null while it is not open
  bool ready(int32_t id) { return quorum(id) != nullptr && state_of(id).ready; }
  Node& node(int32_t id) { return state_of(id).node; }  // changes take effect at restart()
  // Sends a request to a node, as a peer would.
  template <protocol::WireMessage Request>
  typename Request::Response call(int32_t id, Request request) {
    auto response = world.run(machine(id), quorum(id)->answer(std::move(request), {}));
    WEIR_ASSERT(response.has_value());
    return std::move(*response);
  }
  runtime::SimNode& machine(int32_t id) { return state_of(id).machine; }
  const Recorder& recorder(int32_t id) { return *state_of(id).recorder; }
  // The node that considers itself the leader, or 0.
  int32_t leader();
  // Appends at the current leader. Returns false unless the value is known to be committed.
  bool append(const std::string& value);
  Result<SnapshotId> snapshot(int32_t id);
  // Whether all open nodes have applied the same values.
  bool agree();
  // The errors from opening, running and closing the nodes.
  const std::vector<std::string>& errors() const { return errors_; }

  runtime::SimWorld world;

 private:
  struct NodeState {
    explicit NodeState(runtime::SimNode& machine) : machine(machine) {}
    Node node;
    runtime::SimNode& machine;
    std::unique_ptr<Recorder> recorder;
    Quorum* quorum = nullptr;
    bool ready = false;
    runtime::StopSource stop;
  };
  NodeState& state_of(int32_t id);
  void begin(NodeState& state);
  QuorumOptions options_of(const Node& node);
  static runtime::Task<void> run_node(Cluster* cluster, NodeState* state);

  std::vector<std::unique_ptr<NodeState>> nodes_;
  std::vector<std::string> errors_;
};

}  // namespace weir::raft
