#include "weir/runtime/shard_balancer.h"

#include <algorithm>
#include <set>
#include <vector>

#include <gmock/gmock.h>

namespace weir::runtime {
namespace {

using testing::Each;

// A broker whose work has a known cost: each interval, the shards use the CPU time of what the balancer has given them.
struct ModelBroker {
  ShardBalancer balancer;
  std::vector<double> loads;
  std::vector<size_t> streams;  // the shard of each
  size_t operation_bytes = 128 << 10;
  double control_load = 0;  // what only the control shard can do
  double stream_load = 0;   // of each
  double write_load = 0;    // in total
  double message_load = 0;  // on the control shard, for each stream on another one
  bool is_limited = false;  // no shard uses more than one core, so the throughput falls instead
  double throughput = 1;    // as a share of the demand
  int moves = 0;

  ModelBroker(size_t shards, double threshold, size_t stream_count)
      : balancer(shards, threshold), loads(shards), streams(stream_count, kControlShard) {}

  void run(int intervals) {
    constexpr size_t kOperations = 50;
    for (int interval = 0; interval < intervals; ++interval) {
      std::ranges::fill(loads, 0);
      loads[kControlShard] = control_load;
      for (size_t& shard : streams) {
        const auto operations = static_cast<size_t>(throughput * kOperations);
        const StreamTraffic traffic{.bytes = operations * operation_bytes, .operations = operations};
        const size_t chosen = balancer.place_stream(shard, traffic, ShardBalancer::kInterval);
        moves += std::exchange(shard, chosen) != chosen ? 1 : 0;
        loads[shard] += stream_load;
        if (shard != kControlShard) loads[kControlShard] += message_load;
      }
      const size_t writes = write_load > 0 ? kOperations * streams.size() : 0;
      for (size_t i = 0; i < writes; ++i) loads[balancer.place_work(operation_bytes)] += write_load / static_cast<double>(writes);
      throughput = is_limited ? 1 / std::max(1.0, busiest()) : 1;
      for (double& load : loads) load *= throughput;
      std::vector<Duration> cpu_times;
      cpu_times.reserve(loads.size());
      for (const double load : loads) cpu_times.push_back(std::chrono::duration_cast<Duration>(load * ShardBalancer::kInterval));
      balancer.update(cpu_times, ShardBalancer::kInterval);
    }
  }
  double busiest() const { return *std::ranges::max_element(loads); }
};

// Property: under load the shards are level within a second, although the control shard has work of its own, and the streams then
// stay where they are. Fails if all streams move at once to the same shard, or if writes ignore the load.
TEST(ShardBalancer, levels_streams_and_writes) {
  ModelBroker broker(4, 0.25, 8);
  broker.control_load = 0.2;
  broker.stream_load = 0.1;
  broker.write_load = 1.4;
  broker.run(20);
  broker.moves = 0;
  broker.run(40);
  EXPECT_LT(broker.busiest(), 1.1 * 2.4 / 4);
  EXPECT_EQ(broker.moves, 0);
}

// Property: many light streams are spread too. Fails if a stream must be busy by itself to move.
TEST(ShardBalancer, spreads_many_light_streams) {
  ModelBroker broker(4, 0.25, 500);
  broker.stream_load = 0.004;
  broker.run(20);
  EXPECT_LT(broker.busiest(), 1.1 * 2.0 / 4);
}

// Property: below the threshold everything runs on the control shard, also after a busy time. Fails if an idle broker keeps
// paying for messages.
TEST(ShardBalancer, returns_to_one_shard) {
  ModelBroker broker(4, 0.25, 8);
  broker.stream_load = 0.2;
  broker.run(10);
  EXPECT_LT(broker.busiest(), 0.7);
  broker.stream_load = 0.005;
  broker.write_load = 0.05;
  broker.run(20);
  EXPECT_THAT(broker.streams, Each(kControlShard));
  EXPECT_NEAR(broker.loads[kControlShard], 0.09, 1e-6);
}

// Property: small requests leave the control shard only when it is nearly saturated. Fails if they pay for messages earlier, or
// never scale.
TEST(ShardBalancer, spreads_small_operations_only_at_saturation) {
  ModelBroker broker(4, 0.25, 10);
  broker.operation_bytes = 1000;
  broker.stream_load = 0.06;
  broker.run(20);
  EXPECT_EQ(broker.moves, 0);
  broker.stream_load = 0.24;
  broker.run(20);
  EXPECT_LT(broker.busiest(), 0.75);
  std::set<size_t> writers;
  for (int i = 0; i < 40; ++i) writers.insert(broker.balancer.place_work(1000));
  EXPECT_GT(writers.size(), 1U);
}

// Property: small requests stay spread only if that raises the throughput. Fails if busy shards are taken for a gain.
TEST(ShardBalancer, keeps_small_operations_spread_only_for_more_throughput) {
  for (const bool is_gain : {true, false}) {
    ModelBroker broker(2, 0.25, 100);
    broker.operation_bytes = 1000;
    broker.is_limited = true;
    broker.stream_load = 0.02;
    broker.message_load = is_gain ? 0.005 : 0.022;
    broker.run(60);
    EXPECT_EQ(std::ranges::count(broker.streams, 1) > 0, is_gain) << broker.throughput;
    EXPECT_GT(broker.throughput, is_gain ? 0.6 : 0.49);
  }
}

// Property: small requests return soon if spreading them does not let the broker use much more CPU, as on a machine whose other
// cores are busy. Fails if they keep paying for messages, which lowers the throughput.
TEST(ShardBalancer, takes_back_small_operations_that_gain_nothing) {
  ModelBroker broker(4, 0.25, 10);
  broker.operation_bytes = 1000;
  broker.stream_load = 0.1;
  broker.run(16);
  EXPECT_GT(std::exchange(broker.moves, 0), 0);
  EXPECT_THAT(broker.streams, Each(kControlShard));
  broker.run(100);
  EXPECT_EQ(broker.moves, 0);
}

// Property: only the messages of small operations are batched. Fails if a large write must wait for the end of a turn.
TEST(ShardBalancer, tells_small_operations_from_large_ones) {
  ModelBroker broker(4, 0, 10);
  for (const size_t bytes : {1000U, 100'000U, 1000U}) {
    broker.operation_bytes = bytes;
    broker.run(1);
    EXPECT_EQ(broker.balancer.has_small_operations(), bytes == 1000);
  }
}

// Property: a few small writes join the shard that was used last, and many are still spread.
TEST(ShardBalancer, small_work_joins_the_recent_shard) {
  ModelBroker broker(4, 0, 10);
  broker.operation_bytes = 1000;
  broker.run(1);
  std::set<size_t> writers;
  for (int i = 0; i < 12; ++i) writers.insert(broker.balancer.place_work(1000, 2));
  EXPECT_THAT(writers, testing::ElementsAre(2));
  for (int i = 0; i < 200; ++i) writers.insert(broker.balancer.place_work(1000, 2));
  EXPECT_EQ(writers.size(), 4U);
}

// Property: a single stream does not move, because that would gain nothing. Fails if it jumps to whichever shard is idle.
TEST(ShardBalancer, leaves_a_single_stream_alone) {
  ModelBroker broker(4, 0.25, 1);
  broker.stream_load = 0.95;
  broker.run(40);
  EXPECT_EQ(broker.moves, 0);
}

// Property: with more than four shards, the control shard keeps only its own work.
TEST(ShardBalancer, spares_the_control_shard_of_a_large_pool) {
  ModelBroker broker(8, 0.25, 28);
  broker.control_load = 0.1;
  broker.stream_load = 0.1;
  broker.write_load = 2.1;
  broker.run(20);
  EXPECT_DOUBLE_EQ(broker.loads[kControlShard], 0.1);
  EXPECT_LT(broker.busiest(), 1.15 * 4.9 / 7);
}

// Property: a threshold of 0 spreads the streams of an idle broker, which is how the test suites exercise several shards.
TEST(ShardBalancer, a_threshold_of_zero_always_spreads) {
  ModelBroker broker(3, 0, 4);
  broker.operation_bytes = 10;
  broker.run(3);
  EXPECT_THAT(broker.streams, testing::UnorderedElementsAre(1, 1, 2, 2));
}

}  // namespace
}  // namespace weir::runtime
