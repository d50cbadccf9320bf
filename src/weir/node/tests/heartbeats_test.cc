// Broker heartbeats during a large metadata change, and group member heartbeats.
#include "weir/node/broker_fixture_test.h"
#include "weir/protocol/broker_heartbeat.h"
#include "weir/protocol/consumer_group_heartbeat.h"
#include "weir/protocol/metadata.h"

namespace weir::node {
namespace {

// Applies metadata as slowly as a node that creates thousands of logs for one change.
struct BusySubscriber final : metadata::MetadataSubscriber {
  explicit BusySubscriber(runtime::Executor& executor) : executor(executor) {}
  Task<void> on_metadata(const metadata::MetadataDelta&, metadata::ImageRef image) override {
    for (const auto& [id, broker] : image->brokers) was_fenced |= broker->fenced;
    if (is_busy) (void)co_await runtime::sleep_until(executor, executor.now() + 30s);
  }
  runtime::Executor& executor;
  bool is_busy = false;
  bool was_fenced = false;
};

// Property: brokers keep their sessions during a change that takes longer than the session timeout, including the broker that
// forwarded it. Fails if a heartbeat waits for the change, or is queued behind it on a connection.
TEST(Heartbeats, are_served_during_a_large_change) {
  runtime::SimWorld world(1, SimBroker::quiet());
  runtime::SimNode& first = world.add_node("broker");
  runtime::SimNode& second = world.add_node("second");
  runtime::SimNode& visitor = world.add_node("visitor");
  NodeRun first_run;
  NodeRun second_run;
  ASSERT_TRUE(start_node(world, first, simulated_node(), first_run)) << first_run.why();
  NodeOptions joining = node_options({"/data/log"}, BrokerId(2), {"second", 9092}, {"second", 9093});
  joining.join = {{"broker", 9092}};
  ASSERT_TRUE(start_node(world, second, std::move(joining), second_run)) << second_run.why();
  BusySubscriber busy(first.executor());
  first.spawn([](metadata::MetadataService* service, BusySubscriber* to) -> Task<void> { co_await service->subscribe(*to); },
              &first_run.node->metadata(), &busy);
  world.run_for(1s);
  ASSERT_FALSE(busy.was_fenced);

  busy.is_busy = true;
  const Deadline soon = Deadline::at(visitor.executor().now() + 10s);
  auto stream = world.run(visitor, visitor.environment().network.connect({"second", 9092}, soon));
  ASSERT_TRUE(stream.has_value());
  Wire wire(world, visitor, std::move(*stream));
  protocol::CreateTopicsRequest request;
  request.timeout_ms = 60'000;
  auto& topic = request.topics.emplace_back();
  topic.name = "large";
  topic.num_partitions = 1;
  topic.replication_factor = 2;
  wire.ask(request, 7);
  world.run_for(20s);
  EXPECT_EQ(first_run.node->metadata().image()->topic("large"), nullptr) << "the change has already completed";
  busy.is_busy = false;
  world.run_for(30s);
  EXPECT_NE(first_run.node->metadata().image()->topic("large"), nullptr);
  EXPECT_FALSE(busy.was_fenced);
  first_run.node->metadata().unsubscribe(busy);
  EXPECT_TRUE(stop_node(world, second_run));
  EXPECT_TRUE(stop_node(world, first_run));
}

// Property: Metadata lists a broker even if all are fenced. Fails if the list is empty, which can disconnect librdkafka for good.
TEST(Heartbeats, the_last_fenced_broker_stays_listed) {
  runtime::SimWorld world(1, SimBroker::quiet());
  runtime::SimNode& machine = world.add_node("broker");
  runtime::SimNode& visitor = world.add_node("visitor");
  NodeRun run;
  ASSERT_TRUE(start_node(world, machine, simulated_node(), run)) << run.why();
  const auto connect = [&](uint16_t port) {
    return Wire(world, visitor,
                world.run(visitor, visitor.environment().network.connect({"broker", port}, Deadline::never())).value());
  };
  const auto registration = [&] { return *run.node->metadata().image()->broker(BrokerId(1)); };
  Wire client = connect(9092);
  protocol::BrokerHeartbeatRequest fence;
  fence.broker_id = registration().id;
  fence.broker_epoch = registration().epoch;
  fence.want_fence = true;
  EXPECT_TRUE(connect(9093).call(fence, 1).value().is_fenced);
  EXPECT_TRUE(registration().fenced);
  EXPECT_EQ(client.call(protocol::MetadataRequest(), 12).value().brokers.size(), 1U);
  EXPECT_TRUE(registration().fenced);
  EXPECT_TRUE(stop_node(world, run));
}

// Property: a member that contacts a broker other than its coordinator gets the error code and a null message. Fails if the
// message is an empty string, which Java clients show instead of their own.
TEST(Heartbeats, not_coordinator_has_a_null_error_message) {
  SimBroker broker(3);
  ASSERT_TRUE(broker.start()) << broker.outcome().error().describe();
  Wire wire = broker.connect();
  protocol::ConsumerGroupHeartbeatRequest request;
  request.group_id = "g";
  request.member_id = "m";
  request.rebalance_timeout_ms = 1000;
  request.subscribed_topic_names = {"t"};
  request.topic_partitions.emplace();
  const auto response = wire.call(request, 1);
  ASSERT_TRUE(response.has_value()) << response.error().describe();
  EXPECT_EQ(response->error_code, ErrorCode::kNotCoordinator);
  EXPECT_EQ(response->error_message, std::nullopt);
}

}  // namespace
}  // namespace weir::node
