// Quotas on a whole simulated broker: the throttle times that clients get, and their effective rates.
#include <gtest/gtest.h>

#include "weir/node/broker_fixture_test.h"
#include "weir/protocol/add_partitions_to_txn.h"
#include "weir/protocol/alter_client_quotas.h"
#include "weir/protocol/describe_client_quotas.h"
#include "weir/protocol/metadata.h"
#include "weir/protocol/read_share_group_state.h"
#include "weir/protocol/write_txn_markers.h"

namespace weir::node {
namespace {

class Quotas : public testing::Test {
 protected:
  void begin(const SimBroker::Adjust& adjust = {}) {
    broker_ = std::make_unique<SimBroker>(21, SimBroker::quiet(), adjust);
    ASSERT_TRUE(broker_->start()) << broker_->outcome().error().describe();
  }
  void limit(const std::string& type, std::optional<std::string> name, const std::string& quota, double rate) {
    Wire wire = broker_->connect();
    protocol::AlterClientQuotasRequest request;
    auto& entry = request.entries.emplace_back();
    entry.entity.push_back({type, std::move(name)});
    entry.ops.push_back({quota, rate, false});
    const auto response = wire.call(request, 1);
    ASSERT_TRUE(response.has_value()) << response.error().describe();
    ASSERT_EQ(response->entries.at(0).error_code, ErrorCode::kNone);
  }

  std::unique_ptr<SimBroker> broker_;
};

// Property: a producer above its quota gets an immediate response with a throttle time, and its next request is delayed by that
// time. A client without a quota is not. Fails if the response is delayed instead, or the connection is not muted.
TEST_F(Quotas, respond_at_once_and_mute_the_connection) {
  begin();
  broker_->create_topic("t");
  limit("client-id", "robust", "producer_byte_rate", 1000);
  Wire wire = broker_->connect();
  const MonoTime began = broker_->world.now();
  const auto first = wire.call(SimBroker::produce("t", broker_->batch({std::string(20'000, 'x')})), 9);
  ASSERT_TRUE(first.has_value()) << first.error().describe();
  EXPECT_EQ(first->responses.at(0).partition_responses.at(0).error_code, ErrorCode::kNone);
  EXPECT_LE(broker_->world.now() - began, 1s);
  EXPECT_GE(first->throttle_time_ms, 10'000);
  EXPECT_LE(first->throttle_time_ms, 10'300);  // including the request's overhead
  const auto second = wire.call(SimBroker::fetch("t", Offset(0), 0), 12);
  ASSERT_TRUE(second.has_value());
  EXPECT_GE(broker_->world.now() - began, 10s);
  EXPECT_LE(broker_->world.now() - began, 11s);
  EXPECT_EQ(second->throttle_time_ms, 0);
}

// Property: a fetch returns no more than the consumer's quota allows, and is throttled for what it returned. Fails if one large
// fetch throttles a consumer with a small quota for minutes.
TEST_F(Quotas, limit_the_size_of_a_fetch) {
  begin();
  broker_->create_topic("t");
  Wire producer = broker_->connect();
  for (int i = 0; i < 30; ++i) {
    ASSERT_TRUE(producer.call(SimBroker::produce("t", broker_->batch({std::string(1000, 'x')})), 9).has_value());
  }
  limit("user", std::nullopt, "consumer_byte_rate", 1000);
  Wire consumer = broker_->connect();
  const auto first = consumer.call(SimBroker::fetch("t", Offset(0), 0), 12);
  ASSERT_TRUE(first.has_value());
  const size_t got = first->responses.at(0).partitions.at(0).records.size();
  EXPECT_GE(got, 8'000u);
  EXPECT_LE(got, 10'000u);
  EXPECT_EQ(first->throttle_time_ms, 0);
  const auto second = consumer.call(SimBroker::fetch("t", Offset(9), 0), 12);
  ASSERT_TRUE(second.has_value());
  EXPECT_GE(second->throttle_time_ms, 7'000);
}

// Property: topics above the mutation rate are rejected individually with a throttle time, older clients get all topics and are
// throttled, and failed mutations are free. Fails if the quota applies only from the next request.
TEST_F(Quotas, limit_controller_mutations) {
  begin();
  limit("client-id", "robust", "controller_mutation_rate", 1);  // a burst of eleven
  protocol::CreateTopicsRequest request;
  for (const char* const name : {"a", "b", "c"}) {
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    topic.num_partitions = 10;
    topic.replication_factor = 1;
  }
  Wire wire = broker_->connect();
  const auto response = wire.call(request, 7);
  ASSERT_TRUE(response.has_value()) << response.error().describe();
  std::map<std::string, ErrorCode> codes;
  for (const auto& topic : response->topics) codes[topic.name] = topic.error_code;
  EXPECT_EQ(codes["a"], ErrorCode::kNone);
  EXPECT_EQ(codes["b"], ErrorCode::kNone);
  EXPECT_EQ(codes["c"], ErrorCode::kThrottlingQuotaExceeded);
  EXPECT_GE(response->throttle_time_ms, 8'000);
  EXPECT_LE(response->throttle_time_ms, 9'000);
  Wire old = broker_->connect();
  request.topics.erase(request.topics.begin(), request.topics.begin() + 2);
  const auto permitted = old.call(request, 5);
  ASSERT_TRUE(permitted.has_value());
  EXPECT_EQ(permitted->topics.at(0).error_code, ErrorCode::kNone);
  EXPECT_GE(permitted->throttle_time_ms, 17'000);
}

// Property: inter-broker requests are not charged to any quota, and client requests are. Fails if a default user quota delays
// transaction markers.
TEST_F(Quotas, exempt_inter_broker_requests) {
  begin([](NodeOptions& options) {
    options.server.busy_clock = [] {
      static Duration now{0};
      return now += 1s;  // the CPU time of each request
    };
  });
  limit("user", std::nullopt, "request_percentage", 10);
  Wire wire = broker_->connect();
  for (int i = 0; i < 5; ++i) {
    EXPECT_TRUE(wire.call(protocol::WriteTxnMarkersRequest(), 1).has_value());
    EXPECT_EQ(wire.call(protocol::AddPartitionsToTxnRequest(), 4)->throttle_time_ms, 0);
    EXPECT_TRUE(wire.call(protocol::ReadShareGroupStateRequest(), 0).has_value());
  }
  EXPECT_EQ(wire.call(protocol::MetadataRequest(), 12)->throttle_time_ms, 0);
  EXPECT_GT(wire.call(protocol::MetadataRequest(), 12)->throttle_time_ms, 0);
}

// Property: connections above the rate for their IP address are closed without being served. Fails if an IP quota is stored but
// not enforced.
TEST_F(Quotas, limit_connections_per_ip) {
  begin();
  broker_->world.run_for(1s);
  limit("ip", std::nullopt, "connection_creation_rate", 1);
  int served = 0;
  for (int i = 0; i < 20; ++i) served += broker_->serves_newcomers() ? 1 : 0;
  EXPECT_GE(served, 9);
  EXPECT_LE(served, 15);
}

// Property: quotas can be described by name, by default and by entity type, and survive a restart. Fails if the default is
// confused with the empty client ID.
TEST_F(Quotas, can_be_described) {
  begin();
  limit("client-id", "a", "producer_byte_rate", 5);
  limit("client-id", std::nullopt, "consumer_byte_rate", 6);
  ASSERT_TRUE(broker_->power_cycle());
  Wire wire = broker_->connect();
  protocol::DescribeClientQuotasRequest request;
  request.components.push_back({.entity_type = "client-id", .match_type = 2, .match = std::nullopt});
  EXPECT_EQ(wire.call(request, 1)->entries->size(), 2u);
  request.components[0].match_type = 1;
  const auto any = wire.call(request, 1);
  ASSERT_EQ(any->entries->size(), 1u);
  EXPECT_EQ(any->entries->at(0).values.at(0).value, 6);
  request.components[0] = {.entity_type = "client-id", .match_type = 0, .match = "a"};
  EXPECT_EQ(wire.call(request, 0)->entries->at(0).values.at(0).key, "producer_byte_rate");
  request.components[0] = {.entity_type = "group", .match_type = 2, .match = std::nullopt};
  EXPECT_EQ(wire.call(request, 1)->error_code, ErrorCode::kUnsupportedVersion);
}

}  // namespace
}  // namespace weir::node
