// Retention that waits for readers, on three simulated nodes that lose power and each other.
#include <array>

#include <fmt/format.h>

#include "weir/node/broker_fixture_test.h"
#include "weir/protocol/find_coordinator.h"
#include "weir/protocol/offset_commit.h"
#include "weir/protocol/response_errors.h"
#include "weir/replication/partition_manager.h"

namespace weir::node {
namespace {

class HeldCluster {
 public:
  static constexpr size_t kNodes = 3;
  static constexpr PartitionIndex kFirst{0};

  explicit HeldCluster(uint64_t seed) : world(seed, SimBroker::quiet()) {
    for (size_t i = 0; i < kNodes; ++i) {
      machines_.at(i) = &world.add_node(host(i));
      start(i);
      EXPECT_TRUE(world.run_until_true([&] { return runs_.at(i)->ready; }, 120s));
    }
    world.run_for(10s);  // until all are voters
  }
  HeldCluster(const HeldCluster&) = delete;
  HeldCluster& operator=(const HeldCluster&) = delete;
  ~HeldCluster() {
    for (const std::unique_ptr<NodeRun>& run : runs_) {
      if (run->node != nullptr) EXPECT_TRUE(stop_node(world, *run));
    }
  }

  void power_cycle(size_t node) {
    world.power_cycle(*machines_.at(node));
    start(node);
  }
  void isolate(size_t node) {
    for (size_t other = 0; other < kNodes; ++other) {
      if (other != node) world.network().cut_both(machines_.at(node)->id(), machines_.at(other)->id());
    }
  }

  // Tries each node in turn, until one responds without an error.
  template <typename Request>
  void succeed(const Request& request, int16_t version) {
    for (size_t attempt = 0; attempt < 600; ++attempt) {
      world.run_for(100ms);
      const Deadline soon = Deadline::at(visitor_.executor().now() + 1s);
      auto stream = world.run(visitor_, visitor_.environment().network.connect({host(attempt % kNodes), 9092}, soon));
      if (!stream) continue;
      Wire wire(world, visitor_, std::move(*stream));
      auto response = wire.call(request, version, 10s);
      if (response && protocol::errors_in(Request::Response::kMessage, &*response).empty()) return;
    }
    ADD_FAILURE() << Request::kMessage.name << " did not succeed";
  }
  void produce() {
    record::BatchBuilder builder{record::BatchOptions()};
    builder.add(visitor_.clock().wall_ms(), std::nullopt, as_bytes(std::string_view("value")));
    const Result<Bytes> built = std::move(builder).build(codecs_);
    succeed(SimBroker::produce("t", SharedBytes::copy_of(*built), -1, 5000), 9);
  }
  void commit(const std::string& group, Offset offset) {
    succeed(protocol::FindCoordinatorRequest{.key_type = 0, .coordinator_keys = {group}}, 6);
    protocol::OffsetCommitRequest request{.group_id = group};
    request.topics.push_back({.name = "t", .partitions = {{.partition_index = kFirst, .committed_offset = offset}}});
    succeed(request, 8);
  }

  // Of the replicas that are being served.
  std::vector<Offset> starts() const {
    std::vector<Offset> found;
    for (const std::unique_ptr<NodeRun>& run : runs_) {
      if (!run->ready || run->node == nullptr) continue;
      if (const auto partition = run->node->partitions().find(std::string_view("t"), kFirst))
        found.push_back(partition->log_start_offset());
    }
    return found;
  }

  runtime::SimWorld world;

 private:
  static std::string host(size_t index) { return fmt::format("node{}", index + 1); }

  void start(size_t i) {
    NodeOptions options = node_options({"/data/log"}, BrokerId(static_cast<int32_t>(i) + 1), {host(i), 9092}, {host(i), 9093});
    if (i > 0) options.join = {{host(0), 9092}};
    options.static_config["offsets.topic.num.partitions"] = "3";
    options.first_retention_check = options.retention_check = 200ms;
    runs_.at(i) = std::make_unique<NodeRun>();
    machines_.at(i)->spawn(&detail::run_node, machines_.at(i)->environment(), std::move(options), runs_.at(i).get());
  }

  runtime::SimNode& visitor_ = world.add_node("visitor");
  std::array<runtime::SimNode*, kNodes> machines_ = {};
  std::array<std::unique_ptr<NodeRun>, kNodes> runs_;
  codec::Codecs codecs_;
};

// Property: no replica's start passes the slowest reader, which only a prefix names, and all follow it in the end. Fails if a
// follower applies retention itself, or if a leader takes an unreachable or loading coordinator for one without groups.
TEST(RetentionHoldSim, no_replica_passes_a_reader) {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    SCOPED_TRACE(seed);
    HeldCluster cluster(seed);
    protocol::CreateTopicsRequest create;
    create.topics.push_back({.name = "t", .num_partitions = 1, .replication_factor = 3});
    create.topics.back().configs = {{.name = "retention.ms", .value = "100"},
                                    {.name = "segment.ms", .value = "1"},
                                    {.name = "weir.retention.readers", .value = "billing,ship-*"},
                                    {.name = "weir.retention.hold.max.ms", .value = "86400000"}};
    cluster.succeed(create, 7);
    const std::string slow = fmt::format("ship-{}", seed);
    cluster.commit(slow, Offset(0));
    cluster.commit("billing", Offset(1000));
    Offset read(0);
    for (size_t round = 0; round < 2 * HeldCluster::kNodes; ++round) {
      for (int i = 0; i < 3; ++i) cluster.produce();
      read = read.next();
      cluster.commit(slow, read);
      const size_t victim = (seed + round) % HeldCluster::kNodes;
      if (round % 2 == 0)
        cluster.isolate(victim);
      else
        cluster.power_cycle(victim);
      for (int tick = 0; tick < 150; ++tick) {
        if (tick == 70) cluster.world.network().mend_all();
        cluster.world.run_for(200ms);
        for (const Offset start : cluster.starts()) ASSERT_LE(start.value(), read.value()) << "round " << round;
      }
    }
    const std::vector<Offset> expected(HeldCluster::kNodes, read);
    EXPECT_TRUE(cluster.world.run_until_true([&] { return cluster.starts() == expected; }, 60s));
  }
}

}  // namespace
}  // namespace weir::node
