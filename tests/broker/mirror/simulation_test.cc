// Two simulated clusters of three nodes mirror a topic from A to B and back, under elections, power failures and clock steps.
#include <array>
#include <random>

#include <fmt/core.h>
#include <gtest/gtest.h>

#include "weir/admin/mirrors.h"
#include "weir/client/consumer.h"
#include "weir/client/producer.h"
#include "weir/node/node_run_test.h"

namespace weir::node {
namespace {

class MirrorSimulation : public testing::TestWithParam<uint64_t> {
 protected:
  static constexpr size_t kNodes = 3;
  using Records = std::map<int64_t, std::string>;  // keys by offset

  struct Side {
    std::string name;
    std::array<runtime::SimNode*, kNodes> machines = {};
    std::array<std::unique_ptr<NodeRun>, kNodes> runs = {};
    std::unique_ptr<client::Cluster> client = nullptr;

    std::string host(size_t index) const { return fmt::format("{}{}", name, index + 1); }
  };

  void SetUp() override {
    for (Side* side : {&a, &b}) {
      client::ClientOptions options;
      for (size_t i = 0; i < kNodes; ++i) {
        side->machines[i] = &world.add_node(side->host(i));
        start(*side, i);
        options.bootstrap.push_back({side->host(i), 9092});
      }
      side->client = std::make_unique<client::Cluster>(visitor.environment(), options);
    }
    world.run_for(10s);  // until all are voters
  }

  void TearDown() override {
    for (Side* side : {&a, &b}) {
      world.run(visitor, side->client->shut_down());
      side->client.reset();
      for (const auto& one : side->runs) EXPECT_TRUE(stop_node(world, *one));
    }
  }

  client::Patience patience() { return {Deadline::at(visitor.executor().now() + 300s), {}}; }

  template <typename T>
  T run(Task<Result<T>> task) {
    Result<T> result = world.run(visitor, std::move(task));
    EXPECT_TRUE(result) << result.error().describe();
    return std::move(result).value();
  }

  void start(Side& side, size_t i) {
    NodeOptions options =
        node_options({"/data"}, BrokerId(static_cast<int32_t>(i) + 1), {side.host(i), 9092}, {side.host(i), 9093});
    if (i > 0) options.join = {{side.host(0), 9092}};
    options.static_config["log.retention.ms"] = "-1";
    side.runs[i] = std::make_unique<NodeRun>();
    ASSERT_TRUE(start_node(world, *side.machines[i], std::move(options), *side.runs[i])) << side.runs[i]->why();
  }

  void inject_fault() {
    Side& side = random() % 2 == 0 ? a : b;
    const size_t i = random() % kNodes;
    world.run_for(std::chrono::milliseconds(random() % 1500));
    switch (random() % 4) {
      case 0:
        return world.jump_wall_clock(
            *side.machines[i],
            std::chrono::hours(side.machines[i]->clock().wall_ms() > visitor.clock().wall_ms() + 86'400'000 ? -48 : 48));
      case 1: return world.pause(*side.machines[i], 5s);
      case 2: EXPECT_TRUE(stop_node(world, *side.runs[i])); break;
      default: break;
    }
    world.power_cycle(*side.machines[i]);
    start(side, i);
    world.run_for(5s);
  }

  void write(Side& side, Records& acknowledged) {
    client::Producer producer(*side.client, {});
    for (int i = 0; i < 3; ++i) {
      const std::string key = std::to_string(random());
      client::Delivery delivery = run(producer.send(
          {.topic = "t", .partition = PartitionIndex(0), .key = as_bytes(key), .value = as_bytes(key)}, patience()));
      run(delivery.wait(visitor.executor(), patience()));
      acknowledged.emplace(std::ssize(acknowledged), key);
    }
    world.run(visitor, producer.close());
  }

  Records read(Side& side) {
    client::Admin offsets(*side.client);
    const int64_t end = run(offsets.list_offsets("t", {}, client::kLatest, patience())).at(0).offset.value();
    client::Consumer consumer(*side.client, {});
    consumer.assign("t", PartitionIndex(0), {});
    Records records;
    while (end > 0 && !records.contains(end - 1)) {
      const auto batch = run(consumer.poll(patience()));
      if (!batch) break;
      for (const record::Record& one : batch->records) records[one.offset.value()] = as_text(*one.key);
    }
    world.run(visitor, consumer.close());
    return records;
  }

  void create_mirror(const Side& from, Side& to) {
    MirrorDefinition mirror;
    mirror.name = "m";
    mirror.bootstrap = fmt::format("{0}1:9092,{0}2:9092,{0}3:9092", from.name);
    run(admin::create_mirror(*to.client, mirror, {}, patience()));
  }

  void write_under_faults(Side& side, Records& acknowledged) {
    for (int i = 0; i < 6; ++i) {
      inject_fault();
      write(side, acknowledged);
    }
  }

  static runtime::SimOptions quiet() {
    runtime::SimOptions options;
    options.log_level = LogLevel::kError;
    return options;
  }

  Side a{"a"};
  Side b{"b"};
  runtime::SimWorld world{GetParam(), quiet()};
  runtime::SimNode& visitor = world.add_node("visitor");
  std::mt19937_64 random{GetParam()};
};

// Fails if a record is lost, moved or repeated, if a truncated one remains on any leader, or if a promotion does not complete.
TEST_P(MirrorSimulation, fails_over_and_back) {
  client::Admin topics(*a.client);
  run(topics.create_topic({"t", 1, 3, {{"cleanup.policy", GetParam() % 2 == 0 ? "compact" : "delete"}}}, false, patience()));
  Records expected;
  write(a, expected);
  create_mirror(a, b);
  write_under_faults(a, expected);
  const bool is_forced = GetParam() % 3 != 0;
  run(admin::promote_mirror(*b.client, "m", {.is_forced = is_forced}, patience()));
  const Records copied = read(b);
  if (is_forced) expected.erase(expected.lower_bound(std::ssize(copied)), expected.end());
  ASSERT_EQ(copied, expected);

  Records truncated;
  write(a, truncated);
  write(b, expected);
  world.run_for(10s);
  create_mirror(b, a);
  const admin::MirrorStatus compared = run(admin::wait_for_comparison(*a.client, "m", patience()));
  EXPECT_EQ(compared.topics.at(0).partitions.at(0).common_end, Offset(std::ssize(copied)));
  run(admin::truncate_mirror(*a.client, "m", patience()));
  write_under_faults(b, expected);
  const admin::MirrorStatus promoted = run(admin::promote_mirror(*a.client, "m", {}, patience()));
  for (const admin::MirrorSkip& skip : promoted.skipped) EXPECT_FALSE(skip.needs_attention) << skip.reason;
  write(a, expected);
  for (size_t i = 0; i < kNodes; ++i) {
    world.run_for(10s);
    ASSERT_TRUE(stop_node(world, *a.runs[i]));
    EXPECT_EQ(read(a), expected);
    world.power_cycle(*a.machines[i]);
    start(a, i);
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, MirrorSimulation, testing::Range<uint64_t>(1, 61));

}  // namespace
}  // namespace weir::node
