#include "weir/client/producer.h"

#include <string>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/client/transaction_cluster_test.h"
#include "weir/runtime/sim/world.h"

namespace weir::client {
namespace {

Task<Result<void>> produce_batches(runtime::Environment env, ScriptedCluster* scripted, int count) {
  scripted->executor = &env.executor;
  ScriptedTransport transport(*scripted);
  Cluster cluster(env, {.bootstrap = {{"broker", 9092}}, .transport = &transport});
  Producer producer(cluster, {.batch_bytes = 1024});
  const Patience patience{Deadline::at(env.executor.now() + 60s), {}};
  const std::string value(1024, 'v');
  for (int i = 0; i < count; ++i) {
    const Result<Delivery> sent =
        co_await producer.send({.topic = "t", .partition = PartitionIndex(0), .value = as_bytes(value)}, patience);
    EXPECT_TRUE(sent);
  }
  const Result<void> flushed = co_await producer.flush(patience);
  co_await producer.close();
  co_await cluster.shut_down();
  co_return flushed;
}

// Property: batches are stored in order when a starting broker rejects the first one. Fails if the second is already in flight,
// because a broker accepts any sequence from a producer that it does not know.
TEST(Producer, the_first_batch_is_sent_alone) {
  ScriptedCluster cluster{.requires_transaction = false};
  bool is_starting = true;
  cluster.fault = [&](const std::string& request) {
    return request == "Produce" && std::exchange(is_starting, false) ? ErrorCode::kNotLeaderOrFollower : ErrorCode::kNone;
  };
  runtime::SimWorld world(1);
  runtime::SimNode& node = world.add_node("client");
  EXPECT_TRUE(world.run(node, produce_batches(node.environment(), &cluster, 3)));
  EXPECT_THAT(cluster.sequences, testing::ElementsAre(0, 1, 2));
}

// Property: a repeated batch is among the last five, which a broker remembers. Fails if later batches go on while its response is
// delayed, as after a change of the leader.
TEST(Producer, a_delayed_batch_stays_among_the_last_five) {
  ScriptedCluster cluster{.requires_transaction = false};
  int produced = 0;
  cluster.fault = [&](const std::string& request) {
    const bool is_lost = request == "Produce" && ++produced == 2;
    cluster.response_time = is_lost ? 1000ms : 1ms;
    return is_lost ? ErrorCode::kConnectionClosed : ErrorCode::kNone;
  };
  runtime::SimWorld world(1);
  runtime::SimNode& node = world.add_node("client");
  EXPECT_TRUE(world.run(node, produce_batches(node.environment(), &cluster, 10)));
  EXPECT_THAT(cluster.sequences, testing::ElementsAre(0, 1, 2, 3, 4, 5, 1, 6, 7, 8, 9));
}

}  // namespace
}  // namespace weir::client
