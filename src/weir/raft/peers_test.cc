#include "weir/raft/peers.h"

#include <gtest/gtest.h>

#include "weir/runtime/sim/world.h"

namespace weir::raft {
namespace {

// Property: a controller is reached at the listener with this node's listener name, even if others report a different listener,
// and at its new address after it moves. Fails if a quorum cannot migrate to another listener in a rolling restart.
TEST(Peers, are_reached_at_the_listener_with_the_same_name) {
  runtime::SimWorld world(1);
  runtime::SimNode& machine = world.add_node("node1");
  Peers peers(machine.environment(), {.node_id = BrokerId(1), .listeners = {{"NODES", "n1", 9095}, {"CONTROLLER", "n1", 9093}}});
  const Voter other{.id = BrokerId(2), .directory_id = {}, .endpoints = {{"CONTROLLER", "n2", 9093}, {"NODES", "n2", 9095}}};
  const auto at = [&] { return peers.find(BrokerId(2)).value_or(runtime::Endpoint()).text(); };
  peers.update_endpoints(VoterSet({other}));
  EXPECT_EQ(at(), "n2:9095");
  peers.update_endpoints({NodeEndpoint{BrokerId(2), {"n2", 9093}}});
  EXPECT_EQ(at(), "n2:9095");
  peers.update_endpoints({NodeEndpoint{BrokerId(2), {"n9", 9093}}});
  EXPECT_EQ(at(), "n9:9093");
  peers.update_endpoints(BrokerId(2), {{"CONTROLLER", "n9", 9093}, {"NODES", "n9", 9095}});
  EXPECT_EQ(at(), "n9:9095");
  peers.update_endpoints(VoterSet({other}));  // the log has not recorded the move yet
  EXPECT_EQ(at(), "n9:9095");
  world.run(machine, peers.shut_down());
}

}  // namespace
}  // namespace weir::raft
