// Requests that are in progress when their coordinator moves, on three simulated nodes.
#include <array>
#include <deque>
#include <functional>

#include <fmt/format.h>

#include "weir/node/broker_fixture_test.h"
#include "weir/protocol/add_offsets_to_txn.h"
#include "weir/protocol/add_partitions_to_txn.h"
#include "weir/protocol/alter_share_group_offsets.h"
#include "weir/protocol/consumer_group_describe.h"
#include "weir/protocol/consumer_group_heartbeat.h"
#include "weir/protocol/delete_groups.h"
#include "weir/protocol/delete_share_group_offsets.h"
#include "weir/protocol/delete_share_group_state.h"
#include "weir/protocol/describe_groups.h"
#include "weir/protocol/describe_share_group_offsets.h"
#include "weir/protocol/describe_transactions.h"
#include "weir/protocol/end_txn.h"
#include "weir/protocol/find_coordinator.h"
#include "weir/protocol/heartbeat.h"
#include "weir/protocol/initialize_share_group_state.h"
#include "weir/protocol/join_group.h"
#include "weir/protocol/leave_group.h"
#include "weir/protocol/offset_commit.h"
#include "weir/protocol/offset_delete.h"
#include "weir/protocol/offset_fetch.h"
#include "weir/protocol/read_share_group_state.h"
#include "weir/protocol/read_share_group_state_summary.h"
#include "weir/protocol/response_errors.h"
#include "weir/protocol/share_group_describe.h"
#include "weir/protocol/share_group_heartbeat.h"
#include "weir/protocol/streams_group_describe.h"
#include "weir/protocol/streams_group_heartbeat.h"
#include "weir/protocol/sync_group.h"
#include "weir/protocol/txn_offset_commit.h"
#include "weir/protocol/write_share_group_state.h"

namespace weir::node {
namespace {

class CoordinatorMove : public ::testing::Test {
 protected:
  static constexpr size_t kNodes = 3;
  static constexpr PartitionIndex kFirst{0};

  void SetUp() override {
    for (size_t i = 0; i < kNodes; ++i) {
      machines_[i] = &world_.add_node(host(i));
      NodeOptions options = node_options({"/data/log"}, BrokerId(static_cast<int32_t>(i) + 1), {host(i), 9092}, {host(i), 9093});
      if (i > 0) options.join = {{host(0), 9092}};
      for (const char* name : {"offsets.topic.num.partitions", "transaction.state.log.num.partitions",
                               "share.coordinator.state.topic.num.partitions"}) {
        options.static_config[name] = "1";
      }
      ASSERT_TRUE(start_node(world_, *machines_[i], std::move(options), runs_[i])) << runs_[i].why();
    }
    world_.run_for(10s);  // until all are voters
    protocol::CreateTopicsRequest create;
    create.topics.push_back({.name = "t", .num_partitions = 1, .replication_factor = 3});
    topic_id_ = succeed(create, 7).topics.at(0).topic_id;
  }
  void TearDown() override {
    for (NodeRun& run : runs_) {
      if (run.node != nullptr) EXPECT_TRUE(stop_node(world_, run));
    }
  }

  // Later requests go to the coordinator of `key`.
  void find_coordinator(int8_t key_type, const std::string& key) {
    const auto found = succeed(protocol::FindCoordinatorRequest{.key_type = key_type, .coordinator_keys = {key}}, 6);
    coordinator_ = static_cast<size_t>(found.coordinators.at(0).node_id.value() - 1);
    world_.run_for(2s);
  }

  // Repeats the request until its response has no error.
  template <typename Request>
  Request::Response succeed(const Request& request, int16_t version) {
    Wire wire = connect();
    for (int attempt = 0; attempt < 50; ++attempt) {
      auto response = wire.call(request, version);
      if (response && protocol::errors_in(Request::Response::kMessage, &*response).empty()) return std::move(*response);
      world_.run_for(100ms);
    }
    ADD_FAILURE() << Request::kMessage.name << " did not succeed";
    return {};
  }

  // Keeps the coordinator's writes from being committed, for less than a session. The controller keeps its majority.
  void pause_a_follower() {
    const auto controller = static_cast<size_t>(runs_[0].node->metadata().quorum().describe().leader.value() - 1);
    size_t follower = 0;
    while (follower == coordinator_ || follower == controller) ++follower;
    world_.pause(*machines_.at(follower), 1400ms);
  }

  // Sends a request that waits for a commit or a rebalance; move_coordinator() expects NOT_COORDINATOR.
  template <typename Request>
  void begin(const Request& request, int16_t version) {
    send(request, version, true);
  }
  // Sends a request that may be answered at once; move_coordinator() expects anything but UNKNOWN_SERVER_ERROR.
  template <typename Request>
  void ask(const Request& request, int16_t version) {
    send(request, version, false);
  }

  void move_coordinator() {
    world_.run_for(20ms);
    runs_[coordinator_].stop.request_stop();
    for (const auto& check : checks_) check();
  }

  Uuid topic_id() const { return topic_id_; }

  protocol::InitProducerIdResponse init(const std::string& id) {
    return succeed(protocol::InitProducerIdRequest{.transactional_id = id, .transaction_timeout_ms = 60'000}, 4);
  }
  static protocol::AddOffsetsToTxnRequest add_offsets(const std::string& id, const protocol::InitProducerIdResponse& producer) {
    return {
        .transactional_id = id, .producer_id = producer.producer_id, .producer_epoch = producer.producer_epoch, .group_id = id};
  }
  static protocol::OffsetCommitRequest commit(const std::string& group) {
    return {.group_id = group,
            .topics = {{.name = "t", .partitions = {{.partition_index = kFirst, .committed_offset = Offset(1)}}}}};
  }

 private:
  static std::string host(size_t index) { return fmt::format("node{}", index + 1); }

  Wire connect() {
    const Deadline soon = Deadline::at(visitor_.executor().now() + 10s);
    auto stream = world_.run(visitor_, visitor_.environment().network.connect({host(coordinator_), 9092}, soon));
    WEIR_ASSERT(stream.has_value());
    return {world_, visitor_, std::move(*stream)};
  }

  template <typename Request>
  void send(const Request& request, int16_t version, bool must_wait) {
    Wire* const wire = &wires_.emplace_back(connect());
    wire->ask(request, version);
    checks_.emplace_back([wire, version, must_wait] {
      const std::string_view name = Request::kMessage.name;
      auto response = wire->answer<Request>(version);
      ASSERT_TRUE(response.has_value()) << name << ": " << response.error().describe();
      const std::vector<ErrorCode*> errors = protocol::errors_in(Request::Response::kMessage, &*response);
      EXPECT_TRUE(!must_wait || !errors.empty()) << name << " succeeded";
      for (const ErrorCode* code : errors) {
        EXPECT_TRUE(must_wait ? *code == ErrorCode::kNotCoordinator : *code != ErrorCode::kUnknownServerError)
            << name << ": " << name_of(*code);
      }
    });
  }

  runtime::SimWorld world_{1, SimBroker::quiet()};
  runtime::SimNode& visitor_ = world_.add_node("visitor");
  std::array<runtime::SimNode*, kNodes> machines_{};
  std::array<NodeRun, kNodes> runs_;
  size_t coordinator_ = 0;
  Uuid topic_id_;
  std::deque<Wire> wires_;
  std::vector<std::function<void()>> checks_;
};

// Property: each API of the transaction coordinator reports a move as NOT_COORDINATOR. Fails if the canceled wait for the commit
// reaches the client, which treats UNKNOWN_SERVER_ERROR as fatal.
TEST_F(CoordinatorMove, transaction_requests_are_retriable) {
  find_coordinator(1, "any");
  const auto adding = init("adding");
  const auto offsets = init("offsets");
  const auto ending = init("ending");
  succeed(add_offsets("ending", ending), 3);
  init("again");
  pause_a_follower();
  begin(protocol::InitProducerIdRequest{.transactional_id = "again", .transaction_timeout_ms = 60'000}, 4);
  begin(protocol::AddPartitionsToTxnRequest{.v3_and_below_transactional_id = "adding",
                                            .v3_and_below_producer_id = adding.producer_id,
                                            .v3_and_below_producer_epoch = adding.producer_epoch.value(),
                                            .v3_and_below_topics = {{.name = "t", .partitions = {kFirst}}}},
        3);
  begin(add_offsets("offsets", offsets), 3);
  begin(protocol::EndTxnRequest{.transactional_id = "ending",
                                .producer_id = ending.producer_id,
                                .producer_epoch = ending.producer_epoch,
                                .committed = true},
        3);
  ask(protocol::DescribeTransactionsRequest{.transactional_ids = {"ending"}}, 0);
  move_coordinator();
}

// Property: the same for offsets and for classic, consumer, share and streams groups.
TEST_F(CoordinatorMove, group_requests_are_retriable) {
  find_coordinator(1, "any");
  const auto producer = init("txn");
  succeed(add_offsets("txn", producer), 3);
  find_coordinator(0, "any");
  const protocol::TxnOffsetCommitRequest txn_commit{
      .transactional_id = "txn",
      .group_id = "txn",
      .producer_id = producer.producer_id,
      .producer_epoch = producer.producer_epoch,
      .topics = {{.name = "t", .partitions = {{.partition_index = kFirst, .committed_offset = Offset(1)}}}}};
  succeed(txn_commit, 3);
  for (const char* group : {"deleted", "trimmed"}) succeed(commit(group), 8);
  pause_a_follower();
  begin(txn_commit, 3);
  begin(commit("offsets"), 8);
  begin(protocol::DeleteGroupsRequest{.groups_names = {"deleted"}}, 2);
  begin(protocol::OffsetDeleteRequest{.group_id = "trimmed",
                                      .topics = {{.name = "t", .partitions = {{.partition_index = kFirst}}}}},
        0);
  begin(protocol::JoinGroupRequest{.group_id = "classic",
                                   .session_timeout_ms = 30'000,
                                   .rebalance_timeout_ms = 30'000,
                                   .protocol_type = "consumer",
                                   .protocols = {{.name = "range"}}},
        3);
  const std::vector<std::string> topics{"t"};
  protocol::ConsumerGroupHeartbeatRequest consumer{
      .group_id = "consumer", .member_id = "m", .rebalance_timeout_ms = 30'000, .subscribed_topic_names = topics};
  consumer.topic_partitions.emplace();
  begin(consumer, 1);
  begin(protocol::ShareGroupHeartbeatRequest{.group_id = "share", .member_id = "m", .subscribed_topic_names = topics}, 1);
  protocol::StreamsGroupHeartbeatRequest streams{
      .group_id = "streams", .member_id = "m", .rebalance_timeout_ms = 30'000, .process_id = "p"};
  streams.topology.emplace().subtopologies.push_back({.subtopology_id = "0", .source_topics = topics});
  for (auto* tasks : {&streams.active_tasks, &streams.standby_tasks, &streams.warmup_tasks}) tasks->emplace();
  begin(streams, 0);
  ask(protocol::AlterShareGroupOffsetsRequest{.group_id = "altered",
                                              .topics = {{.topic_name = "t", .partitions = {{.partition_index = kFirst}}}}},
      0);
  ask(protocol::DeleteShareGroupOffsetsRequest{.group_id = "share", .topics = {{.topic_name = "t"}}}, 0);
  ask(protocol::DescribeShareGroupOffsetsRequest{.groups = {{.group_id = "share"}}}, 0);
  ask(protocol::OffsetFetchRequest{.groups = {{.group_id = "offsets"}}}, 8);
  ask(protocol::DescribeGroupsRequest{.groups = {"classic"}}, 5);
  ask(protocol::ConsumerGroupDescribeRequest{.group_ids = {"consumer"}}, 0);
  ask(protocol::ShareGroupDescribeRequest{.group_ids = {"share"}}, 1);
  ask(protocol::StreamsGroupDescribeRequest{.group_ids = {"streams"}}, 0);
  ask(protocol::HeartbeatRequest{.group_id = "classic", .member_id = "m"}, 3);
  ask(protocol::SyncGroupRequest{.group_id = "classic", .member_id = "m"}, 3);
  ask(protocol::LeaveGroupRequest{.group_id = "classic", .member_id = "m"}, 2);
  move_coordinator();
}

// Property: the same for the share coordinator.
TEST_F(CoordinatorMove, share_state_requests_are_retriable) {
  find_coordinator(2, "any:AAAAAAAAAAAAAAAAAAAAAQ:0");
  const auto of_group = [this]<typename Request>(Request request, const char* group) {
    request.group_id = group;
    auto& topic = request.topics.emplace_back();
    topic.topic_id = topic_id();
    topic.partitions.emplace_back().partition = kFirst;
    return request;
  };
  for (const char* group : {"written", "deleted"}) succeed(of_group(protocol::InitializeShareGroupStateRequest(), group), 0);
  pause_a_follower();
  begin(of_group(protocol::InitializeShareGroupStateRequest(), "new"), 0);
  begin(of_group(protocol::WriteShareGroupStateRequest(), "written"), 0);
  begin(of_group(protocol::DeleteShareGroupStateRequest(), "deleted"), 0);
  ask(of_group(protocol::ReadShareGroupStateRequest(), "written"), 0);
  ask(of_group(protocol::ReadShareGroupStateSummaryRequest(), "written"), 0);
  move_coordinator();
}

}  // namespace
}  // namespace weir::node
