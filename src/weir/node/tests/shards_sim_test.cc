// A broker with three shards whose connections move at almost every read. Most other simulations get shards by their seed.
#include <gtest/gtest.h>

#include "weir/node/broker_fixture_test.h"
#include "weir/protocol/incremental_alter_configs.h"
#include "weir/record/batches.h"
#include "weir/record/builder.h"

namespace weir::node {
namespace {

constexpr int16_t kShardedProduceVersion = 9;

struct ShardedBroker {
  explicit ShardedBroker(uint64_t seed)
      : broker(seed, SimBroker::quiet(), [this](NodeOptions& options) { options.server.shards = &shards; }),
        shards(broker.machine.executor(), 3, seed) {
    shards.set_move_percent(90);
    EXPECT_TRUE(broker.start());
  }
  ShardedBroker(const ShardedBroker&) = delete;
  ShardedBroker& operator=(const ShardedBroker&) = delete;
  ~ShardedBroker() { broker.world.crash(broker.machine); }

  Result<protocol::ProduceResponse::PartitionProduceResponse> produce(Wire& wire, SharedBytes batch) {
    WEIR_TRY(const auto response, wire.call(SimBroker::produce("t", std::move(batch)), kShardedProduceVersion));
    return response.responses.at(0).partition_responses.at(0);
  }
  // Produces until the connection is on another shard than the control shard and knows the topic's rules. It then stays there.
  Wire connect_to_worker() {
    Wire wire = broker.connect();
    shards.set_move_percent(90);
    for (uint64_t messages = 0; messages == 0;) {
      EXPECT_TRUE(produce(wire, broker.batch({"move"})));
      shards.set_move_percent(0);
      broker.world.run_for(1s);
      const uint64_t before = shards.messages();
      for (int i = 0; i < 3; ++i) EXPECT_TRUE(produce(wire, broker.batch({"learn"})));
      messages = shards.messages() - before;
      if (messages == 0) shards.set_move_percent(90);
    }
    broker.world.run_for(1s);
    return wire;
  }
  void configure_topic(const std::string& name, const std::string& value) {
    protocol::IncrementalAlterConfigsRequest request;
    request.resources.push_back({.resource_type = 2, .resource_name = "t", .configs = {{name, 0, value}}});
    EXPECT_EQ(broker.connect().call(request, 1).value().responses.at(0).error_code, ErrorCode::kNone);
  }

  SimBroker broker;
  runtime::SimShardPool shards;
};

// Property: pipelined idempotent batches reach the log, and are acknowledged, in the order in which they were sent. Fails with
// OUT_OF_ORDER_SEQUENCE_NUMBER if one overtakes another during a move.
TEST(ShardsSim, pipelined_requests_keep_their_order) {
  for (uint64_t seed = 0; seed < rounds(10); ++seed) {
    ShardedBroker node(seed);
    node.broker.create_topic("t");
    Wire wire = node.broker.connect();
    Prng prng(seed);
    constexpr int32_t kInFlight = 16;
    constexpr int32_t kBatches = 200;
    for (int32_t i = 0; i < kBatches + kInFlight; ++i) {
      if (i < kBatches) {
        const SharedBytes batch = node.broker.batch({std::string(prng.below(20'000), 'v')}, ProducerId(7), i);
        wire.ask(SimBroker::produce("t", batch), kShardedProduceVersion);
      }
      if (i < kInFlight) continue;
      const auto response = wire.answer<protocol::ProduceRequest>(kShardedProduceVersion);
      ASSERT_TRUE(response) << "seed " << seed;
      ASSERT_EQ(response->responses.at(0).partition_responses.at(0).base_offset, Offset(i - kInFlight)) << "seed " << seed;
    }
    EXPECT_GT(node.shards.messages(), 100U);
  }
}

// Property: a topic's new rules apply to the next batch, although the connection's shard has validated it by the old ones, and a
// corrupt batch is still rejected. Fails if the handler trusts a stale result.
TEST(ShardsSim, a_precheck_is_used_only_under_its_rules) {
  ShardedBroker node(1);
  node.broker.create_topic("t");
  Wire wire = node.connect_to_worker();
  const SharedBytes corrupt = node.broker.batch({"value"});
  corrupt.mutable_view().back() ^= std::byte{1};
  EXPECT_EQ(node.produce(wire, corrupt).value().error_code, ErrorCode::kCorruptMessage);

  node.configure_topic("message.timestamp.type", "LogAppendTime");
  for (int i = 0; i < 3; ++i) EXPECT_GT(node.produce(wire, node.broker.batch({"value"})).value().log_append_time_ms, 0);
  node.configure_topic("message.timestamp.type", "CreateTime");
  for (int i = 0; i < 3; ++i)
    EXPECT_EQ(node.produce(wire, node.broker.batch({"value"})).value().log_append_time_ms, kNoTimestamp);
  node.configure_topic("cleanup.policy", "compact");
  for (int i = 0; i < 3; ++i)
    EXPECT_EQ(node.produce(wire, node.broker.batch({"no key"})).value().error_code, ErrorCode::kInvalidRecord);
}

// Property: a batch that the connection's shard has recompressed is stored in that form, with a valid CRC.
TEST(ShardsSim, recompressed_batches_are_stored) {
  ShardedBroker node(2);
  node.broker.create_topic("t", 1, {{"compression.type", "zstd"}});
  Wire wire = node.connect_to_worker();
  const Offset offset = node.produce(wire, node.broker.batch({std::string(5000, 'v')})).value().base_offset;
  const SharedBytes stored =
      wire.call(SimBroker::fetch("t", offset), 12).value().responses.at(0).partitions.at(0).records.joined();
  const record::BatchView batch = record::BatchView::parse(stored).value();
  EXPECT_EQ(batch.compression(), record::Compression::kZstd);
  EXPECT_EQ(record::compute_crc(stored), batch.crc());
}

// The responses to seeded, pipelined Produce and Fetch requests, some of which fail, and then to a malformed one.
std::vector<std::string> responses_to_mixed_requests(unsigned move_percent) {
  ShardedBroker node(4);
  node.broker.create_topic("t");
  node.shards.set_move_percent(move_percent);
  Wire wire = node.broker.connect();
  Prng prng(1);
  codec::Codecs codecs;
  std::vector<std::string> responses;
  for (int round = 0; round < 40; ++round) {
    for (int i = 0; i < 4; ++i) {
      const std::string topic = prng.chance(10) ? "missing" : "t";
      const auto version = static_cast<int16_t>(4 + prng.below(9));
      record::BatchBuilder builder({});
      builder.add(1, std::nullopt, as_bytes(std::string(prng.below(1000), 'v')));
      const SharedBytes batch = SharedBytes::copy_of(std::move(builder).build(codecs).value());
      if (prng.chance(10)) batch.mutable_view().back() ^= std::byte{1};
      if (prng.chance(70)) {
        wire.ask(SimBroker::produce(topic, batch), version);
      } else {
        wire.ask(SimBroker::fetch(topic, Offset(2 * round)), version);
      }
    }
    for (int i = 0; i < 4; ++i) responses.emplace_back(as_text(wire.receive().value()));
  }
  const std::string_view produce_without_body("\0\0\0\12\0\0\0\7\0\0\0\1\0\0", 14);
  EXPECT_TRUE(wire.send(as_bytes(produce_without_body)));
  EXPECT_EQ(wire.receive().error().code(), ErrorCode::kConnectionClosed);
  return responses;
}

// Property: a client receives the same bytes, whichever shard decodes its requests and encodes the responses.
TEST(ShardsSim, responses_are_the_same_on_every_shard) {
  EXPECT_EQ(responses_to_mixed_requests(0), responses_to_mixed_requests(50));
}

// Property: a request costs two messages for its read and two for its response, however many partitions it has.
TEST(ShardsSim, a_request_costs_four_messages) {
  ShardedBroker node(3);
  node.broker.create_topic("t", 12);
  Wire wire = node.connect_to_worker();
  node.broker.world.core().options.network.split_percent = 0;
  protocol::ProduceRequest request = SimBroker::produce("t", node.broker.batch({"value"}));
  for (int32_t i = 1; i < 12; ++i) {
    request.topic_data[0].partition_data.push_back({PartitionIndex(i), protocol::Records(node.broker.batch({"value"}))});
  }
  const uint64_t before = node.shards.messages();
  ASSERT_TRUE(wire.call(request, kShardedProduceVersion));
  node.broker.world.run_for(100ms);
  EXPECT_EQ(node.shards.messages() - before, 4U);
}

// Property: the node stops cleanly, and a crash is harmless, at every step of a request on another shard. Fails by hanging, or
// under AddressSanitizer if a message refers to a connection that has ended.
TEST(ShardsSim, stops_and_crashes_at_any_step) {
  for (int steps = 0; steps < 60; ++steps) {
    ShardedBroker node(static_cast<uint64_t>(steps));
    node.broker.create_topic("t");
    Wire producer = node.broker.connect();
    Wire consumer = node.broker.connect();
    ASSERT_TRUE(node.produce(producer, node.broker.batch({"first"})));
    consumer.ask(SimBroker::fetch("t", Offset(1), 30'000), 12);
    producer.ask(SimBroker::produce("t", node.broker.batch({"second"})), kShardedProduceVersion);
    for (int i = 0; i < steps; ++i) node.broker.world.step(node.broker.world.now() + 10ms);
    if (steps % 3 == 0) consumer.close();
    if (steps % 2 == 0) continue;
    ASSERT_TRUE(node.broker.stop()) << steps;
    EXPECT_TRUE(node.broker.outcome()) << steps;
  }
}

}  // namespace
}  // namespace weir::node
