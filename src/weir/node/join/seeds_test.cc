// Cluster formation from seeds, and the detection of a second cluster, on the simulator.
#include "weir/node/join/seeds.h"

#include <algorithm>
#include <deque>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/node/node_run_test.h"

namespace weir::node {
namespace {

using testing::HasSubstr;

// Machines n1, n2 and n3.
struct SeedWorld {
  explicit SeedWorld(uint64_t seed) : world(seed, quiet()) {
    for (int i = 1; i <= 3; ++i) machines.push_back(&world.add_node(fmt::format("n{}", i)));
  }
  static runtime::SimOptions quiet() {
    runtime::SimOptions options;
    options.log_level = LogLevel::kError;
    return options;
  }
  // A node that has its data below `dir` and joins nobody.
  static NodeOptions alone(size_t index, const std::string& dir, uint16_t port = 9092) {
    const std::string host = fmt::format("n{}", index + 1);
    NodeOptions options = node_options({dir + "/log"}, BrokerId(1), {host, port}, {host, static_cast<uint16_t>(port + 1)});
    options.state_dir = dir + "/state";
    options.quorum.wants_vote = true;
    return options;
  }
  static NodeOptions seed(size_t index, const std::string& dir, uint16_t port = 9092) {
    NodeOptions options = alone(index, dir, port);
    options.seeds.addresses = {{"n1", port}, {"n2", port}, {"n3", port}};
    options.seeds.position = index;
    options.join = options.seeds.addresses;
    options.join.erase(options.join.begin() + static_cast<ptrdiff_t>(index));
    return options;
  }
  NodeRun& launch(size_t index, NodeOptions options) {
    NodeRun& run = runs.emplace_back();
    machines[index]->spawn(&detail::run_node, machines[index]->environment(), std::move(options), &run);
    return run;
  }
  // Starts the three seeds, and returns whether they become ready as one cluster.
  bool start_all(uint16_t port = 9092) {
    for (size_t i = 0; i < all.size(); ++i) all[i] = &launch(i, seed(i, "/data", port));
    const bool are_ready = world.run_until_true([&] { return std::ranges::all_of(all, &NodeRun::ready); }, 60s);
    return are_ready && all[0]->cluster_id == all[1]->cluster_id && all[0]->cluster_id == all[2]->cluster_id;
  }
  // Stops every node at once, and returns whether all end within `limit`.
  bool stop_all(Duration limit = 60s) {
    for (NodeRun& run : runs) run.stop.request_stop();
    return world.run_until_true([&] { return std::ranges::all_of(runs, &NodeRun::ended); }, limit);
  }

  std::deque<NodeRun> runs;
  std::vector<NodeRun*> all = std::vector<NodeRun*>(3);
  runtime::SimWorld world;
  std::vector<runtime::SimNode*> machines;
};

// Property: seeds form one cluster of three voters, stop together without waiting for a controlled shutdown to time out, and
// restart at other addresses. Fails if they wait for each other, for a controller that is gone, or at the old addresses.
TEST(Seeds, form_stop_and_move_together) {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    SeedWorld three(seed);
    ASSERT_TRUE(three.start_all()) << seed;
    EXPECT_EQ(three.all[0]->node->metadata().quorum().describe().voters.size(), 3u) << seed;
    const std::string formed = three.all[0]->cluster_id;
    ASSERT_TRUE(three.stop_all(6s)) << seed;
    ASSERT_TRUE(three.start_all(9192)) << seed;
    EXPECT_EQ(three.all[0]->cluster_id, formed);
    EXPECT_TRUE(three.stop_all());
  }
}

// Property: an emptied first seed forms no cluster while one seed has data, whether that seed is down or has no quorum. Fails if
// a silent seed counts as new, or a majority of new seeds is enough.
TEST(Seeds, one_seed_with_data_prevents_a_second_cluster) {
  SeedWorld three(1);
  ASSERT_TRUE(three.start_all());
  ASSERT_TRUE(three.stop_all());
  const NodeRun& first = three.launch(0, SeedWorld::seed(0, "/empty"));
  three.launch(1, SeedWorld::seed(1, "/empty"));
  three.world.run_for(60s);
  three.launch(2, SeedWorld::seed(2, "/data"));
  three.world.run_for(60s);
  EXPECT_FALSE(first.ready || first.ended) << first.why();
  EXPECT_TRUE(three.stop_all());
}

// Property: an emptied seed without a configured ID rejoins under its former ID. Fails if it leaves a dead broker and voter
// behind.
TEST(Seeds, an_emptied_seed_keeps_its_id) {
  SeedWorld three(1);
  ASSERT_TRUE(three.start_all());
  ASSERT_TRUE(stop_node(three.world, *three.all[0]));
  const NodeRun& first = three.launch(0, SeedWorld::seed(0, "/empty"));
  ASSERT_TRUE(three.world.run_until_true([&] { return first.ready; }, 60s)) << first.why();
  EXPECT_EQ(first.cluster_id, three.all[1]->cluster_id);
  EXPECT_EQ(first.node->metadata().image()->brokers.size(), 3u);
  EXPECT_TRUE(three.stop_all());
}

// Property: seeds with different secrets form no cluster. Fails if probes are not authenticated.
TEST(Seeds, must_have_the_same_secret) {
  SeedWorld three(1);
  for (size_t i = 0; i < 3; ++i) {
    NodeOptions options = SeedWorld::seed(i, "/data");
    options.join_secret = auth::Secret(i == 2 ? "another" : "ours");
    three.launch(i, std::move(options));
  }
  three.world.run_for(60s);
  EXPECT_TRUE(std::ranges::none_of(three.runs, &NodeRun::ready));
  EXPECT_TRUE(three.stop_all());
}

// Property: seeds form a cluster only with equal lists, distinct node IDs and one cluster ID. Fails if two nodes could each
// consider themselves first.
TEST(Seeds, must_agree) {
  const SeedStatus first{"a:1", "a:1,b:1", "1", ""};
  const auto with = [&](const SeedStatus& one, const SeedStatus& other) { return check_seeds_agree(std::vector{one, other}); };
  EXPECT_EQ(with(first, {"b:1", "a:1,b:1", "", ""}).value(), "");
  EXPECT_EQ(with(first, {"b:1", "a:1,b:1", "2", "x"}).value(), "x");
  EXPECT_THAT(with(first, {"b:1", "b:1,a:1", "2", ""}).error().message(), HasSubstr("same order"));
  EXPECT_THAT(with(first, {"a:1", "a:1,b:1", "2", ""}).error().message(), HasSubstr("two nodes have the address"));
  EXPECT_THAT(with(first, {"b:1", "a:1,b:1", "1", ""}).error().message(), HasSubstr("both have node.id 1"));
  EXPECT_EQ(with({"a:1", "a:1,b:1", "1", "x"}, {"b:1", "a:1,b:1", "2", "y"}).error().code(), ErrorCode::kInconsistentClusterId);
}

// Property: a new cluster at the address of a voter stops when the old members contact it, and does not start again. One that has
// run for days is not stopped, and the old members start in both cases. Fails if two clusters serve unnoticed, or if one cluster
// can stop an established one.
TEST(Seeds, only_a_new_second_cluster_stops) {
  for (const bool is_established : {false, true}) {
    SeedWorld three(1);
    ASSERT_TRUE(three.start_all());
    ASSERT_TRUE(three.stop_all());
    const NodeRun& second = three.launch(0, SeedWorld::alone(0, "/empty"));
    ASSERT_TRUE(three.world.run_until_true([&] { return second.ready; }, 60s));
    if (is_established) three.world.jump_wall_clock(*three.machines[0], std::chrono::hours(48));
    const NodeRun& two = three.launch(1, SeedWorld::seed(1, "/data"));
    const NodeRun& other = three.launch(2, SeedWorld::seed(2, "/data"));
    three.world.run_for(30s);
    EXPECT_TRUE(two.ready && !two.ended) << two.why();
    EXPECT_TRUE(other.ready && !other.ended) << other.why();
    EXPECT_EQ(second.ended, !is_established) << second.why();
    if (!is_established) {
      EXPECT_THAT(second.why(), HasSubstr("formed a second cluster"));
      ASSERT_TRUE(three.stop_all());
      const NodeRun& again = three.launch(0, SeedWorld::alone(0, "/empty"));
      three.world.run_for(10s);
      EXPECT_FALSE(again.ready);
      EXPECT_THAT(again.why(), HasSubstr("formed a second cluster"));
    }
    EXPECT_TRUE(three.stop_all());
  }
}

}  // namespace
}  // namespace weir::node
