#include <gtest/gtest.h>

#include "weir/chain/fake_brokers_test.h"
#include "weir/chain/workload_test.h"
#include "weir/runtime/sim/world.h"

namespace weir::chain {
namespace {

constexpr uint64_t kModelSeeds = 40;

// Runs four clients for ten simulated seconds, with a change of leader now and then.
LogHistory run_log_model(uint64_t seed, std::string_view planted) {
  LogHistory history({"log"}, planted);
  runtime::SimWorld world(seed);
  runtime::SimNode& node = world.add_node("clients");
  FakeBrokers brokers(node.environment(), seed);
  brokers.fault_percent = static_cast<unsigned>(seed % 4 * 5);
  history.topic.id = brokers.create("log");
  for (int i = 0; i < 4; ++i) node.spawn(&LogClient::run, node.environment(), brokers.client_options(), &history);
  for (int turn = 0; turn < 5 && !history.violation; ++turn) {
    world.run_for(2s);
    brokers.elect(turn % 3 + 1);
  }
  history.is_ending = true;
  if (!world.run_until_idle(60s)) history.violate("the clients do not stop");
  if (!world.run(node, LogClient::audit(node.environment(), brokers.client_options(), &history)))
    history.violate("the audit failed");
  return history;
}

// Property: with stale writers, lost, late, reordered and doubled requests and a receding log start offset, all clients see the
// same frames, from a complete cycle on. Fails if they disagree, or if the seeds miss a situation.
TEST(ChainModel, ClientsAgreeOnTheFramesThatCount) {
  std::map<std::string_view, uint64_t> points;
  for (uint64_t seed = 1; seed <= kModelSeeds; ++seed) {
    const LogHistory history = run_log_model(seed, "");
    ASSERT_EQ(history.violation.value_or(""), "") << "seed " << seed;
    EXPECT_GT(history.acknowledged, 0U) << "seed " << seed;
    points.insert(history.points.begin(), history.points.end());
  }
  EXPECT_EQ(points.size(), 4U);
}

// Property: the model detects each planted bug. Fails if its checks or its faults become too weak.
TEST(ChainModel, DetectsEachPlantedBug) {
  for (const char* const bug :
       {"count_every_link", "trust_acknowledgement", "apply_partial_frame", "trust_log_start", "trim_before_naming"}) {
    uint64_t seed = 1;
    while (seed <= kModelSeeds && !run_log_model(seed, bug).violation) ++seed;
    EXPECT_LE(seed, kModelSeeds) << bug;
  }
}

}  // namespace
}  // namespace weir::chain
