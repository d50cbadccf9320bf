// Quotas against the whole broker on the simulator: what clients hear of them, and how fast they get on.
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
    const auto answer = wire.call(request, 1);
    ASSERT_TRUE(answer.has_value()) << answer.error().describe();
    ASSERT_EQ(answer->entries.at(0).error_code, ErrorCode::kNone);
  }

  std::unique_ptr<SimBroker> broker_;
};

// Property: a producer above its rate is answered at once and told how long to rest, and what it sends all the same waits for as
// long; a client without a quota does not. Fails when the answer is held back instead, or the connection is not.
TEST_F(Quotas, the_answer_comes_at_once_and_the_connection_rests) {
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
  EXPECT_LE(first->throttle_time_ms, 10'300);  // of what is around the record
  const auto second = wire.call(SimBroker::fetch("t", Offset(0), 0), 12);
  ASSERT_TRUE(second.has_value());
  EXPECT_GE(broker_->world.now() - began, 10s);
  EXPECT_LE(broker_->world.now() - began, 11s);
  EXPECT_EQ(second->throttle_time_ms, 0);
}

// Property: a consumer gets no more at once than its quota has room for, and rests for what it got. Fails when one large fetch
// makes a small consumer rest for minutes.
TEST_F(Quotas, a_consumer_gets_what_it_may) {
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

// Property: topics above the rate of changes are refused by name with the time to wait, older clients get all of them and rest,
// and what failed costs nothing. Fails when a quota takes effect only at the next request.
TEST_F(Quotas, changes_of_metadata) {
  begin();
  limit("client-id", "robust", "controller_mutation_rate", 1);  // eleven at once
  protocol::CreateTopicsRequest request;
  for (const char* const name : {"a", "b", "c"}) {
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    topic.num_partitions = 10;
    topic.replication_factor = 1;
  }
  Wire wire = broker_->connect();
  const auto answer = wire.call(request, 7);
  ASSERT_TRUE(answer.has_value()) << answer.error().describe();
  std::map<std::string, ErrorCode> codes;
  for (const auto& topic : answer->topics) codes[topic.name] = topic.error_code;
  EXPECT_EQ(codes["a"], ErrorCode::kNone);
  EXPECT_EQ(codes["b"], ErrorCode::kNone);
  EXPECT_EQ(codes["c"], ErrorCode::kThrottlingQuotaExceeded);
  EXPECT_GE(answer->throttle_time_ms, 8'000);
  EXPECT_LE(answer->throttle_time_ms, 9'000);
  Wire old = broker_->connect();
  request.topics.erase(request.topics.begin(), request.topics.begin() + 2);
  const auto permitted = old.call(request, 5);
  ASSERT_TRUE(permitted.has_value());
  EXPECT_EQ(permitted->topics.at(0).error_code, ErrorCode::kNone);
  EXPECT_GE(permitted->throttle_time_ms, 17'000);
}

// Property: what brokers ask of each other is charged to nobody, and a client pays for its own. Fails when a quota for all users
// holds up the markers of transactions.
TEST_F(Quotas, brokers_among_themselves_do_not_pay) {
  begin([](NodeOptions& options) {
    options.server.busy_clock = [] {
      static Duration now{0};
      return now += 1s;  // each request computes that long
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

// Property: connections above the rate of their address are closed, and not served before. Fails when a quota of addresses is
// only kept.
TEST_F(Quotas, connections_of_an_address) {
  begin();
  broker_->world.run_for(1s);
  limit("ip", std::nullopt, "connection_creation_rate", 1);
  int served = 0;
  for (int i = 0; i < 20; ++i) served += broker_->serves_newcomers() ? 1 : 0;
  EXPECT_GE(served, 9);
  EXPECT_LE(served, 15);
}

// Property: quotas are found again by name, by default and by type, and outlive a restart. Fails when the default and a client of
// the empty name are one.
TEST_F(Quotas, described) {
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
