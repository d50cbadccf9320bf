// Cluster discovery against nodes that respond like Apache Kafka 4.3.1.
#include "weir/node/join/join.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/base/internal_topics.h"
#include "weir/node/node_run_test.h"
#include "weir/protocol/api_versions.h"
#include "weir/protocol/decode.h"
#include "weir/protocol/describe_cluster.h"
#include "weir/protocol/describe_configs.h"
#include "weir/protocol/describe_quorum.h"
#include "weir/protocol/frame.h"
#include "weir/runtime/task_group.h"

namespace weir::node {
namespace {

using runtime::Endpoint;
using runtime::SimNode;
using runtime::SimWorld;
using testing::ElementsAre;
using testing::HasSubstr;

constexpr uint16_t kBrokerPort = 9092;
constexpr uint16_t kControllerPort = 9093;
constexpr std::string_view kSimulatedClusterId = "teBPfoPH19GEgl0xDE1A9Q";

// Three combined nodes, k1, k2 and k3; broker 5 is down. Node 2 becomes the quorum leader.
struct JoinScript {
  bool has_leader = true;
  int questions = 0;
};

Task<Result<void>> read_whole(runtime::Stream* stream, MutableBytes into) {
  while (!into.empty()) {
    WEIR_CO_TRY(const size_t count, co_await stream->read_some(into));
    if (count == 0) co_return fail(ErrorCode::kConnectionClosed);
    into = into.subspan(count);
  }
  co_return Result<void>();
}

protocol::ApiVersionsResponse versions_of(bool is_controller) {
  protocol::ApiVersionsResponse response;
  response.api_keys = {{18, 0, 4}, {32, 1, 4}, {55, 0, 2}, {60, 0, 2}};
  if (!is_controller) response.api_keys.push_back({3, 0, 13});
  response.finalized_features = {{"kraft.version", 1, 1}, {"metadata.version", 30, 30}};
  return response;
}

protocol::DescribeClusterResponse cluster_of(const JoinScript& script, bool is_controller,
                                             const protocol::DescribeClusterRequest& asked) {
  protocol::DescribeClusterResponse response;
  response.endpoint_type = asked.endpoint_type;
  if (is_controller != (asked.endpoint_type == 2)) {
    response.error_code = ErrorCode::kMismatchedEndpointType;
    response.error_message = "The request was sent to an endpoint of the wrong type";
    return response;
  }
  response.cluster_id = kSimulatedClusterId;
  response.controller_id = !is_controller ? BrokerId(3) : script.has_leader ? BrokerId(2) : kNoBroker;
  const int32_t port = is_controller ? kControllerPort : kBrokerPort;
  for (int32_t id = 1; id <= 3; ++id)
    response.brokers.push_back({.broker_id = BrokerId(id), .host = fmt::format("k{}", id), .port = port});
  if (asked.include_fenced_brokers)
    response.brokers.push_back({.broker_id = BrokerId(5), .host = "k5", .port = port, .is_fenced = true});
  return response;
}

protocol::DescribeQuorumResponse quorum_of(const JoinScript& script, bool asks_leader) {
  protocol::DescribeQuorumResponse response;
  auto& topic = response.topics.emplace_back();
  topic.topic_name = kMetadataTopic;
  auto& partition = topic.partitions.emplace_back();
  if (!script.has_leader || !asks_leader) {
    partition.error_code = ErrorCode::kNotLeaderOrFollower;
    return response;
  }
  partition.leader_id = BrokerId(2);
  for (int32_t id = 1; id <= 3; ++id) {
    partition.current_voters.push_back({.replica_id = BrokerId(id), .log_end_offset = Offset(100)});
    auto& node = response.nodes.emplace_back();
    node.node_id = BrokerId(id);
    node.listeners.push_back({"CONTROLLER", fmt::format("k{}", id), kControllerPort});
  }
  partition.observers.push_back({.replica_id = BrokerId(4), .log_end_offset = Offset(99)});
  return response;
}

Task<Result<void>> answer_questions(JoinScript* script, runtime::Stream* stream, bool is_controller, bool leads) {
  for (;;) {
    std::byte size_bytes[protocol::kFrameSizeBytes];
    WEIR_CO_CHECK(co_await read_whole(stream, size_bytes));
    Bytes frame(static_cast<size_t>(load_be<int32_t>(size_bytes)));
    WEIR_CO_CHECK(co_await read_whole(stream, frame));
    WEIR_CO_TRY(const protocol::RequestHead head, protocol::read_request_head(frame));
    const ByteView body = ByteView(frame).subspan(head.body_at);
    const auto framed = [&](const auto& response) {
      return protocol::response_frame(response, head.api_version, head.correlation_id);
    };
    Result<std::vector<SharedBytes>> answer;
    ++script->questions;
    if (head.api_key == 18) {
      answer = framed(versions_of(is_controller));
    } else if (head.api_key == 60) {
      WEIR_CO_TRY(const auto asked, protocol::decode<protocol::DescribeClusterRequest>(body, head.api_version));
      answer = framed(cluster_of(*script, is_controller, asked));
    } else if (head.api_key == 55) {
      answer = framed(quorum_of(*script, !is_controller || leads));  // a broker forwards it
    } else {
      protocol::DescribeConfigsResponse response;
      response.results.emplace_back();  // Kafka omits the unknown option
      answer = framed(response);
    }
    if (!answer) co_return fail(answer.error());
    for (const SharedBytes& slice : *answer) {
      const ByteView parts[] = {slice.view()};
      WEIR_CO_CHECK(co_await stream->write_all(parts));
    }
  }
}

Task<void> hold_conversation(JoinScript* script, std::shared_ptr<runtime::Stream> stream, bool is_controller, bool leads) {
  (void)co_await answer_questions(script, stream.get(), is_controller, leads);
  stream->close();
}

Task<void> serve_port(runtime::Environment env, JoinScript* script, uint16_t port, bool leads) {
  auto listener = co_await env.network.listen({"", port});
  runtime::TaskGroup conversations(env.executor);
  for (;;) {
    auto stream = co_await (*listener)->accept();
    if (!stream) co_return;
    conversations.spawn(&hold_conversation, script, std::shared_ptr<runtime::Stream>(std::move(*stream)), port == kControllerPort,
                        leads);
  }
}

struct JoinWorld {
  JoinWorld() : world(1, quiet()), us(world.add_node("us")) {
    for (const std::string name : {"k1", "k2", "k3"}) {
      SimNode& node = world.add_node(name);
      for (const uint16_t port : {kBrokerPort, kControllerPort})
        node.spawn(&serve_port, node.environment(), &script, port, name == "k2");
    }
    world.run_for(10ms);
  }
  static runtime::SimOptions quiet() {
    runtime::SimOptions options;
    options.log_level = LogLevel::kError;
    return options;
  }
  Result<DiscoveredCluster> ask(std::vector<Endpoint> join) {
    return world.run(us, try_find_cluster(us.environment(), std::move(join), {Deadline::at(us.executor().now() + 30s), {}}));
  }

  JoinScript script;
  SimWorld world;
  SimNode& us;
};

void expect_three(const DiscoveredCluster& found) {
  EXPECT_EQ(found.cluster_id, kSimulatedClusterId);
  EXPECT_THAT(found.controllers, ElementsAre(Endpoint{"k2", 9093}, Endpoint{"k1", 9093}, Endpoint{"k3", 9093}));
  EXPECT_THAT(found.voters, ElementsAre(BrokerId(1), BrokerId(2), BrokerId(3)));
  EXPECT_EQ(found.is_weir, false);
  EXPECT_EQ(found.features.at("metadata.version"), 30);
}

// Property: a client address reveals the whole cluster, and the chosen ID is not in use, even by a broker that is down.
TEST(Join, through_a_broker) {
  JoinWorld one;
  const auto found = one.ask({{"k1", 9092}});
  ASSERT_TRUE(found) << found.error().message();
  expect_three(*found);
  EXPECT_TRUE(found->is_broker_list_complete);
  EXPECT_EQ(next_free_id(*found), BrokerId(6));
}

// Property: any controller address works, including a follower's. Fails if the leader is not contacted instead.
TEST(Join, through_a_controller) {
  JoinWorld one;
  const auto found = one.ask({{"k3", 9093}});
  ASSERT_TRUE(found) << found.error().message();
  expect_three(*found);
  EXPECT_FALSE(found->is_broker_list_complete);
  EXPECT_THAT(found->brokers, ElementsAre(BrokerId(4)));
  EXPECT_EQ(next_free_id(*found), BrokerId(5));
}

// Property: one responding address is enough. If none responds, the error names an address.
TEST(Join, one_responding_address_is_enough) {
  JoinWorld one;
  EXPECT_TRUE(one.ask({{"k1", 1}, {"nowhere", 9092}, {"k1", 9092}}));
  const auto nobody = one.ask({{"k1", 1}});
  ASSERT_FALSE(nobody);
  EXPECT_THAT(nobody.error().message(), HasSubstr("k1:1"));
}

Task<void> find_into(runtime::Environment env, std::vector<Endpoint> join, runtime::StopToken stop,
                     std::optional<Result<DiscoveredCluster>>* into) {
  *into = co_await find_cluster(env, join, stop);
}

// Property: discovery through either kind of address waits for a quorum leader and can be cancelled. Fails if the cluster ID is
// taken from a node that knows no leader.
TEST(Join, waits_for_a_leader) {
  for (const uint16_t port : {kBrokerPort, kControllerPort}) {
    JoinWorld one;
    one.script.has_leader = false;
    std::optional<Result<DiscoveredCluster>> found;
    one.us.spawn(&find_into, one.us.environment(), std::vector<Endpoint>{{"k1", port}}, runtime::StopToken(), &found);
    one.world.run_for(20s);
    EXPECT_FALSE(found.has_value());
    EXPECT_GT(one.script.questions, 10);
    one.script.has_leader = true;
    one.world.run_for(2s);
    ASSERT_TRUE(found.has_value() && *found);
    expect_three(**found);
  }
  JoinWorld one;
  runtime::StopSource stop;
  std::optional<Result<DiscoveredCluster>> found;
  one.us.spawn(&find_into, one.us.environment(), std::vector<Endpoint>{{"nowhere", 9092}}, stop.token(), &found);
  one.world.run_for(20s);
  stop.request_stop();
  one.world.run_for(1s);
  ASSERT_TRUE(found.has_value());
  EXPECT_EQ(found->error().code(), ErrorCode::kCancelled);
}

// Property: a Weir node is discovered like a Kafka node. Fails if Weir's responses lack something that discovery needs.
TEST(Join, through_a_weir_node) {
  SimWorld world(1, JoinWorld::quiet());
  SimNode& first = world.add_node("broker");
  SimNode& second = world.add_node("second");
  NodeRun run;
  ASSERT_TRUE(start_node(world, first, simulated_node(), run)) << run.why();
  const auto found = world.run(
      second, try_find_cluster(second.environment(), {{"broker", 9092}}, {Deadline::at(second.executor().now() + 30s), {}}));
  ASSERT_TRUE(found) << found.error().message();
  EXPECT_EQ(found->cluster_id, run.cluster_id);
  EXPECT_THAT(found->controllers, ElementsAre(Endpoint{"broker", 9093}));
  EXPECT_EQ(next_free_id(*found), BrokerId(2));
  EXPECT_TRUE(stop_node(world, run));
}

// Property: a directory of another cluster is rejected with an error that names both clusters.
TEST(Join, rejects_another_cluster) {
  const DiscoveredCluster found{.cluster_id = "theirs"};
  EXPECT_TRUE(check_same_cluster(found, "theirs", "/d"));
  const auto rejected = check_same_cluster(found, "ours", "/d");
  ASSERT_FALSE(rejected);
  EXPECT_EQ(rejected.error().code(), ErrorCode::kInconsistentClusterId);
  EXPECT_THAT(rejected.error().message(), HasSubstr("/d belongs to cluster ours, but --join points to cluster theirs"));
}

}  // namespace
}  // namespace weir::node
