// Transaction visibility, through the Kafka protocol on a whole simulated broker.
#include <map>

#include <gtest/gtest.h>

#include "weir/node/data_path_fixture_test.h"
#include "weir/protocol/add_partitions_to_txn.h"
#include "weir/protocol/describe_transactions.h"
#include "weir/protocol/end_txn.h"
#include "weir/protocol/find_coordinator.h"

namespace weir::node {
namespace {

constexpr int16_t kLastEndOfVersion1 = 4;
constexpr int16_t kEndOfVersion2 = 5;
constexpr int16_t kLastProduceOfVersion1 = 11;
constexpr int16_t kProduceOfVersion2 = 12;

// A transactional producer that sends each request explicitly.
struct TxnProducer {
  Wire wire;
  std::string id;
  ProducerId producer_id = kNoProducerId;
  ProducerEpoch epoch = kNoProducerEpoch;
  std::map<std::string, int32_t> sequences;  // by topic
};

class Transactions : public DataPath {
 protected:
  // Retries while the error is transient.
  template <typename Request, typename CodeOf>
  typename Request::Response settled(Wire& wire, const Request& request, int16_t version, CodeOf code_of) {
    for (int i = 0; i < 1'000; ++i) {
      Result<typename Request::Response> response = wire.call(request, version);
      EXPECT_TRUE(response.has_value());
      if (!response) break;
      const ErrorCode code = code_of(*response);
      const bool is_settled = code != ErrorCode::kConcurrentTransactions && code != ErrorCode::kCoordinatorLoadInProgress &&
                              code != ErrorCode::kNotCoordinator && code != ErrorCode::kCoordinatorNotAvailable;
      if (is_settled) return std::move(*response);
      broker().world.run_for(20ms);
    }
    ADD_FAILURE() << "the transient error persisted";
    return {};
  }
  TxnProducer come(const std::string& id, int32_t timeout_ms = 60'000) {
    TxnProducer producer{.wire = broker().connect(), .id = id};
    protocol::FindCoordinatorRequest find;
    find.key_type = 1;
    find.coordinator_keys = {id};
    (void)settled(producer.wire, find, 4, [](const auto& response) { return response.coordinators.at(0).error_code; });
    protocol::InitProducerIdRequest init;
    init.transactional_id = id;
    init.transaction_timeout_ms = timeout_ms;
    const auto response = settled(producer.wire, init, 5, [](const auto& response) { return response.error_code; });
    EXPECT_EQ(response.error_code, ErrorCode::kNone);
    producer.producer_id = response.producer_id;
    producer.epoch = response.producer_epoch;
    return producer;
  }
  ErrorCode add(TxnProducer& producer, const std::string& topic) {
    protocol::AddPartitionsToTxnRequest request;
    request.v3_and_below_transactional_id = producer.id;
    request.v3_and_below_producer_id = producer.producer_id;
    request.v3_and_below_producer_epoch = producer.epoch.value();
    request.v3_and_below_topics.push_back({.name = topic, .partitions = {PartitionIndex(0)}});
    const auto code_of = [](const auto& response) {
      return response.results_by_topic_v3_and_below.at(0).results_by_partition.at(0).partition_error_code;
    };
    return code_of(settled(producer.wire, request, 3, code_of));
  }
  ErrorCode write(TxnProducer& producer, const std::string& topic, const std::string& value, int16_t version) {
    record::BatchBuilder builder(record::BatchOptions{.producer_id = producer.producer_id,
                                                      .producer_epoch = producer.epoch,
                                                      .base_sequence = producer.sequences[topic]++,
                                                      .is_transactional = true});
    builder.add(broker().machine.clock().wall_ms(), std::nullopt, as_bytes(value));
    codec::Codecs codecs;
    const Result<Bytes> batch = std::move(builder).build(codecs);
    ProduceRequest request = SimBroker::produce(topic, SharedBytes::copy_of(*batch));
    request.transactional_id = producer.id;
    const auto code_of = [](const auto& response) { return response.responses.at(0).partition_responses.at(0).error_code; };
    return code_of(settled(producer.wire, request, version, code_of));
  }
  ErrorCode end(TxnProducer& producer, bool commit, int16_t version) {
    protocol::EndTxnRequest request;
    request.transactional_id = producer.id;
    request.producer_id = producer.producer_id;
    request.producer_epoch = producer.epoch;
    request.committed = commit;
    const auto response = settled(producer.wire, request, version, [](const auto& response) { return response.error_code; });
    if (version >= kEndOfVersion2 && response.error_code == ErrorCode::kNone) {
      producer.producer_id = response.producer_id;
      producer.epoch = response.producer_epoch;
      producer.sequences.clear();
    }
    return response.error_code;
  }
  void expect_state(const std::string& id, std::string_view state) {
    for (int i = 0; i < 500 && state_of(id) != state; ++i) broker().world.run_for(10ms);
    EXPECT_EQ(state_of(id), state);
  }
  std::string state_of(const std::string& id) {
    Wire wire = broker().connect();
    protocol::DescribeTransactionsRequest request;
    request.transactional_ids = {id};
    const auto response = wire.call(request, 0);
    return response ? response->transaction_states.at(0).transaction_state : "";
  }
  // The number of records, including markers, that a read_committed consumer may see.
  Offset stable_end(const std::string& topic) {
    Wire wire = broker().connect();
    FetchRequest request = SimBroker::fetch(topic, Offset(0), 0);
    request.isolation_level = 1;
    return fetched(wire.call(request, kByName)).last_stable_offset;
  }
  // After a restart, the coordinator may write a marker a second time.
  void expect_all_decided(const std::string& topic, int64_t end_min) {
    const auto is_decided = [&] {
      Wire wire = broker().connect();
      FetchRequest request = SimBroker::fetch(topic, Offset(0), 0);
      request.isolation_level = 1;
      const auto seen = fetched(wire.call(request, kByName));
      return seen.last_stable_offset >= Offset(end_min) && seen.last_stable_offset == seen.high_watermark;
    };
    for (int i = 0; i < 500 && !is_decided(); ++i) broker().world.run_for(10ms);
    EXPECT_TRUE(is_decided()) << topic;
  }
  void expect_stable_end(const std::string& topic, int64_t end) {
    for (int i = 0; i < 500 && stable_end(topic) != Offset(end); ++i) broker().world.run_for(10ms);
    EXPECT_EQ(stable_end(topic), Offset(end)) << topic;
  }
};

// Property: consumers see a transaction over several partitions when it commits and not before, for consecutive transactions of
// versions 1 and 2. Fails if a marker is missing, or the next transaction cannot begin.
TEST_F(Transactions, are_visible_after_commit) {
  begin(1);
  (void)broker().create_topic("a");
  (void)broker().create_topic("b");
  TxnProducer old = come("old");
  TxnProducer fresh = come("fresh");
  int64_t end_of_all = 0;
  for (int round = 0; round < 3; ++round) {
    for (const std::string topic : {"a", "b"}) {
      EXPECT_EQ(add(old, topic), ErrorCode::kNone);
      EXPECT_EQ(write(old, topic, "x", kLastProduceOfVersion1), ErrorCode::kNone);
      EXPECT_EQ(stable_end(topic), Offset(end_of_all));
    }
    EXPECT_EQ(end(old, round != 1, kLastEndOfVersion1), ErrorCode::kNone);
    for (const std::string topic : {"a", "b"}) expect_stable_end(topic, end_of_all + 2);
    end_of_all += 2;
    for (const std::string topic : {"a", "b"}) EXPECT_EQ(write(fresh, topic, "y", kProduceOfVersion2), ErrorCode::kNone);
    EXPECT_EQ(end(fresh, round != 1, kEndOfVersion2), ErrorCode::kNone);
    for (const std::string topic : {"a", "b"}) expect_stable_end(topic, end_of_all + 2);
    end_of_all += 2;
  }
}

// Property: an acknowledged commit survives a power failure at any later moment and is fully visible, and an open transaction is
// aborted at its timeout. Fails if the decision is not on disk before the response, or is not completed after the restart.
TEST_F(Transactions, survive_a_power_failure) {
  for (uint64_t seed = 1; seed <= rounds(4); ++seed) {
    begin(seed);
    for (const std::string topic : {"a", "b", "open"}) (void)broker().create_topic(topic);
    TxnProducer producer = come("whole");
    for (const std::string topic : {"a", "b"}) EXPECT_EQ(write(producer, topic, "x", kProduceOfVersion2), ErrorCode::kNone);
    TxnProducer slow = come("slow", 5'000);
    EXPECT_EQ(write(slow, "open", "x", kProduceOfVersion2), ErrorCode::kNone);
    EXPECT_EQ(end(producer, true, kEndOfVersion2), ErrorCode::kNone);
    broker().world.run_for(Duration(Prng(seed).between(0, 3'000'000)));
    ASSERT_TRUE(broker().power_cycle());
    for (const std::string topic : {"a", "b"}) expect_all_decided(topic, 2);
    expect_state("whole", "CompleteCommit");
    broker().world.run_for(20s);
    expect_all_decided("open", 2);
    expect_state("slow", "CompleteAbort");
  }
}

// Property: deleting a topic during a transaction blocks neither that transaction nor the next.
TEST_F(Transactions, survive_topic_deletion) {
  begin(1);
  (void)broker().create_topic("stays");
  (void)broker().create_topic("goes");
  TxnProducer producer = come("p");
  for (const std::string topic : {"stays", "goes"}) EXPECT_EQ(write(producer, topic, "x", kProduceOfVersion2), ErrorCode::kNone);
  EXPECT_EQ(broker().delete_topic("goes"), ErrorCode::kNone);
  EXPECT_EQ(end(producer, true, kEndOfVersion2), ErrorCode::kNone);
  expect_stable_end("stays", 2);
  EXPECT_EQ(write(producer, "stays", "x", kProduceOfVersion2), ErrorCode::kNone);
}

}  // namespace
}  // namespace weir::node
