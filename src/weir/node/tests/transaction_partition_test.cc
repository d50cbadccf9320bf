// The partition's side of transactions, through the Kafka protocol on a whole simulated broker. The transaction coordinator is
// scripted by the test.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/coordinator/peers.h"
#include "weir/node/data_path_fixture_test.h"
#include "weir/protocol/add_partitions_to_txn.h"
#include "weir/protocol/delete_groups.h"
#include "weir/protocol/describe_producers.h"
#include "weir/protocol/find_coordinator.h"
#include "weir/protocol/join_group.h"
#include "weir/protocol/offset_delete.h"
#include "weir/protocol/offset_fetch.h"
#include "weir/protocol/txn_offset_commit.h"
#include "weir/protocol/write_txn_markers.h"
#include "weir/replication/partition_manager.h"
#include "weir/server/fetch_session.h"
#include "weir/server/txn_verifier.h"

namespace weir::node {
namespace {

using protocol::AddPartitionsToTxnRequest;
using protocol::AddPartitionsToTxnResponse;
using testing::ElementsAre;
using testing::IsEmpty;

constexpr ProducerId kProducer{77};
constexpr int16_t kWithoutAbortable = 10;  // a Produce version
constexpr int16_t kThatVerifies = 11;

class ScriptedCoordinator final : public coordinator::Peers {
 public:
  std::function<ErrorCode(const AddPartitionsToTxnRequest&)> say = [](const auto&) { return ErrorCode::kNone; };
  Duration delay = 0ms;  // applies to the next response only
  runtime::Executor* executor = nullptr;
  std::vector<AddPartitionsToTxnRequest> asked;

 protected:
  Task<Result<void>> send(BrokerId, rpc::Call call, rpc::Patience patience) override {
    const auto& request = *static_cast<const AddPartitionsToTxnRequest*>(call.request);
    asked.push_back(request);
    const ErrorCode code = say(request);
    const MonoTime ready = executor->now() + std::exchange(delay, 0ms);
    WEIR_CO_CHECK(co_await runtime::sleep_until(*executor, ready, patience.stop));
    auto& answer = *static_cast<AddPartitionsToTxnResponse*>(call.answer);
    auto& result = answer.results_by_transaction.emplace_back();
    result.transactional_id = request.transactions.at(0).transactional_id;
    for (const auto& topic : request.transactions.at(0).topics) {
      auto& of_topic = result.topic_results.emplace_back();
      of_topic.name = topic.name;
      for (const PartitionIndex index : topic.partitions) of_topic.results_by_partition.push_back({index, code});
    }
    co_return Result<void>();
  }
};

class TransactionPartition : public DataPath {
 protected:
  void begin_with_coordinator(uint64_t seed, runtime::SimOptions sim = SimBroker::quiet()) {
    begin(seed, {}, sim);
    attach_coordinator();
    (void)broker().create_topic("t");
    (void)broker().create_topic("__transaction_state");
  }
  // Call after each startup.
  void attach_coordinator() {
    coordinator_.executor = &broker().machine.executor();
    broker().node().txn_verifier().set_peers(coordinator_);
  }
  ProduceRequest batch_of(const std::string& value, int32_t sequence, int16_t epoch = 0) {
    record::BatchBuilder builder(
        {.producer_id = kProducer, .producer_epoch = ProducerEpoch(epoch), .base_sequence = sequence, .is_transactional = true});
    builder.add(broker().machine.clock().wall_ms(), std::nullopt, as_bytes(value));
    ProduceRequest request = SimBroker::produce("t", SharedBytes::copy_of(*std::move(builder).build(codecs_)));
    request.transactional_id = "x";
    return request;
  }
  ErrorCode write(const std::string& value, int32_t sequence, int16_t epoch = 0, int16_t version = kProduceByName) {
    Wire wire = broker().connect();
    return produced(wire.call(batch_of(value, sequence, epoch), version)).error_code;
  }
  ErrorCode end(bool commit, int16_t epoch, const std::string& topic = "t", PartitionIndex index = PartitionIndex(0)) {
    protocol::WriteTxnMarkersRequest request;
    auto& marker = request.markers.emplace_back();
    marker.producer_id = kProducer;
    marker.producer_epoch = ProducerEpoch(epoch);
    marker.transaction_result = commit;
    marker.transaction_version = 2;
    marker.topics.push_back({topic, {index}});
    Wire wire = broker().connect();
    const auto answer = wire.call(request, 2);
    return answer ? answer->markers.at(0).topics.at(0).partitions.at(0).error_code : answer.error().code();
  }
  FetchedPartition read_committed(int32_t max_wait_ms = 0, Offset from = Offset(0)) {
    FetchRequest request = SimBroker::fetch("t", from, max_wait_ms);
    request.isolation_level = 1;
    Wire wire = broker().connect();
    return fetched(wire.call(request, kByName));
  }

  ScriptedCoordinator coordinator_;
  codec::Codecs codecs_;
};

// Property: only the first batch of a transaction in a partition contacts the coordinator. read_committed consumers see the
// transaction after its marker, and DescribeProducers shows it before. Fails if a partition is in a transaction that its
// coordinator does not know, or every batch costs a request.
TEST_F(TransactionPartition, is_added_by_its_first_batch) {
  begin_with_coordinator(1);
  EXPECT_EQ(write("a", 0), ErrorCode::kNone);
  EXPECT_EQ(write("b", 1), ErrorCode::kNone);
  ASSERT_EQ(coordinator_.asked.size(), 1u);
  EXPECT_FALSE(coordinator_.asked[0].transactions.at(0).verify_only);
  EXPECT_EQ(read_committed().last_stable_offset, Offset(0));
  EXPECT_THAT(values(read_committed()), IsEmpty());

  protocol::DescribeProducersRequest describe;
  describe.topics.push_back({"t", {PartitionIndex(0)}});
  Wire wire = broker().connect();
  auto described = wire.call(describe, 0);
  ASSERT_TRUE(described && described->topics.at(0).partitions.at(0).active_producers.size() == 1);
  EXPECT_EQ(described->topics[0].partitions[0].active_producers[0].current_txn_start_offset, Offset(0));

  EXPECT_EQ(end(true, 1), ErrorCode::kNone);
  EXPECT_EQ(read_committed().last_stable_offset, Offset(3));
  EXPECT_EQ(read_committed().aborted_transactions->size(), 0u);
  described = wire.call(describe, 0);
  EXPECT_EQ(described->topics.at(0).partitions.at(0).active_producers.at(0).current_txn_start_offset, kNoOffset);

  EXPECT_EQ(write("c", 0, 1), ErrorCode::kNone);
  EXPECT_EQ(coordinator_.asked.size(), 2u);
  EXPECT_EQ(end(false, 2), ErrorCode::kNone);
  EXPECT_EQ(read_committed().aborted_transactions->size(), 1u);
}

// Property: a marker has the timestamp type of its topic, as in Kafka. Fails if a topic with LogAppendTime has a batch without
// it.
TEST_F(TransactionPartition, a_marker_has_the_timestamp_type_of_its_topic) {
  begin_with_coordinator(1);
  (void)broker().create_topic("stamped", 1, {{"message.timestamp.type", "LogAppendTime"}});
  const auto type_of_marker = [&](const std::string& topic) {
    EXPECT_EQ(end(true, 1, topic), ErrorCode::kNone);
    Wire wire = broker().connect();
    const SharedBytes stored = fetched(wire.call(SimBroker::fetch(topic, Offset(0), 0), kByName)).records.joined();
    const record::BatchView marker = record::BatchView::parse(stored.view()).value();
    EXPECT_TRUE(marker.is_control() && marker.crc_matches());
    return marker.timestamp_type();
  };
  EXPECT_EQ(type_of_marker("t"), record::TimestampType::kCreateTime);
  EXPECT_EQ(type_of_marker("stamped"), record::TimestampType::kLogAppendTime);
}

// Property: the error for a partition that is not in the transaction depends on the client's version (measured with Kafka 4.3.1).
// Fails if an old client gets an error that it does not know, or a partition is added that its client did not add.
TEST_F(TransactionPartition, clients_before_version_2_add_it_themselves) {
  begin_with_coordinator(2);
  coordinator_.say = [](const AddPartitionsToTxnRequest& request) {
    return request.transactions.at(0).verify_only ? ErrorCode::kTransactionAbortable : ErrorCode::kNone;
  };
  EXPECT_EQ(write("a", 0, 0, kWithoutAbortable), ErrorCode::kInvalidTxnState);
  EXPECT_EQ(write("a", 0, 0, kThatVerifies), ErrorCode::kTransactionAbortable);
  coordinator_.say = [](const auto&) { return ErrorCode::kNotCoordinator; };
  EXPECT_EQ(write("a", 0), ErrorCode::kNotEnoughReplicas);
  coordinator_.say = [](const auto&) { return ErrorCode::kProducerFenced; };
  EXPECT_EQ(write("a", 0), ErrorCode::kInvalidProducerEpoch);
  EXPECT_THAT(read_all("t"), IsEmpty());
}

// Property: in-flight batches keep their order even if the first waits for a slow coordinator, or is the only one rejected. Fails
// if the second is appended first, which causes OUT_OF_ORDER_SEQUENCE_NUMBER or reorders records.
TEST_F(TransactionPartition, five_in_flight_keep_their_order) {
  begin_with_coordinator(3);
  coordinator_.say = [&](const auto&) {
    return coordinator_.asked.size() == 2 ? ErrorCode::kCoordinatorLoadInProgress : ErrorCode::kNone;
  };
  const std::vector<std::string> sent = {"0", "1", "2", "3", "4"};
  Wire wire = broker().connect();
  const auto send_all = [&](int16_t epoch) {
    coordinator_.delay = 300ms;
    for (size_t i = 0; i < sent.size(); ++i) wire.ask(batch_of(sent[i], static_cast<int32_t>(i), epoch), kProduceByName);
    std::vector<ErrorCode> codes;
    for (size_t i = 0; i < sent.size(); ++i) codes.push_back(produced(wire.answer<ProduceRequest>(kProduceByName)).error_code);
    return codes;
  };
  EXPECT_THAT(send_all(0), testing::Each(ErrorCode::kNone));
  EXPECT_EQ(read_all("t"), sent);
  EXPECT_EQ(end(true, 1), ErrorCode::kNone);
  EXPECT_THAT(send_all(1), ElementsAre(ErrorCode::kNotEnoughReplicas, ErrorCode::kOutOfOrderSequenceNumber,
                                       ErrorCode::kOutOfOrderSequenceNumber, ErrorCode::kOutOfOrderSequenceNumber,
                                       ErrorCode::kOutOfOrderSequenceNumber));
  EXPECT_THAT(send_all(1), testing::Each(ErrorCode::kNone));
}

// Property (KIP-890): a verified batch that arrives after its transaction's marker is rejected. Fails if it starts a hanging
// transaction, which blocks read_committed consumers forever.
TEST_F(TransactionPartition, a_batch_after_the_marker_is_rejected) {
  begin_with_coordinator(4);
  coordinator_.delay = 1s;
  Wire wire = broker().connect();
  wire.ask(batch_of("late", 0), kThatVerifies);
  broker().world.run_for(500ms);
  EXPECT_EQ(end(false, 0), ErrorCode::kNone);
  EXPECT_EQ(produced(wire.answer<ProduceRequest>(kThatVerifies)).error_code, ErrorCode::kInvalidTxnState);
  EXPECT_EQ(read_committed().last_stable_offset, Offset(1));
}

// Property: in version 2, a batch begins the next transaction even if the previous one ends while the coordinator is being asked.
// Fails if that marker invalidates the batch's guard, so that the producer gets INVALID_TXN_STATE.
TEST_F(TransactionPartition, next_transaction_survives_a_marker_during_its_verification) {
  begin_with_coordinator(4);
  EXPECT_EQ(write("a", 0), ErrorCode::kNone);
  coordinator_.delay = 40ms;
  Wire wire = broker().connect();
  wire.ask(batch_of("b", 0, 1), kProduceByName);
  broker().world.run_for(20ms);
  EXPECT_EQ(end(true, 1), ErrorCode::kNone);
  EXPECT_EQ(produced(wire.answer<ProduceRequest>(kProduceByName)).error_code, ErrorCode::kNone);
  EXPECT_EQ(read_committed().last_stable_offset, Offset(2));
}

// Property: the first batch after a commit waits for the previous transaction's markers, and no longer. Fails if the producer
// must retry, or a marker does not wake the batch.
TEST_F(TransactionPartition, next_transaction_begins_with_the_last_marker) {
  begin_with_coordinator(5);
  EXPECT_EQ(write("a", 0), ErrorCode::kNone);
  const replication::PartitionRef partition = broker().node().partitions().find("t", PartitionIndex(0));
  coordinator_.say = [&](const auto&) {
    const bool is_open = partition->log().producers().at(0).transaction_start != kNoOffset;
    return is_open ? ErrorCode::kConcurrentTransactions : ErrorCode::kNone;
  };
  Wire wire = broker().connect();
  wire.ask(batch_of("b", 0, 1), kProduceByName);
  broker().world.run_for(40ms);
  EXPECT_EQ(end(true, 1), ErrorCode::kNone);
  const MonoTime ended = broker().world.now();
  EXPECT_EQ(produced(wire.answer<ProduceRequest>(kProduceByName)).error_code, ErrorCode::kNone);
  EXPECT_LE(since(ended), 10ms);

  coordinator_.say = [](const auto&) { return ErrorCode::kConcurrentTransactions; };
  EXPECT_EQ(end(true, 2), ErrorCode::kNone);
  EXPECT_EQ(write("c", 0, 2), ErrorCode::kConcurrentTransactions);
  EXPECT_EQ(write("c", 0, 2, kThatVerifies), ErrorCode::kNotEnoughReplicas);
}

// Property: appends in an open transaction do not wake read_committed fetches, but its end does. Fails if every batch wakes every
// such fetch, or a fetch misses a commit.
TEST_F(TransactionPartition, wakes_readers_when_it_ends) {
  begin_with_coordinator(8);
  EXPECT_EQ(write("a", 0), ErrorCode::kNone);
  server::FetchSessionCache sessions(1, 1);
  const server::FetchWish wish{.key = {{}, "t", PartitionIndex(0)}, .fetch_offset = Offset(0)};
  const auto fetch = sessions.begin(0, 0, false, {wish}, {}, broker().world.now());
  ASSERT_TRUE(fetch.has_value());
  fetch->session->set_isolation(replication::Isolation::kReadCommitted);
  fetch->all.at(0)->follow(*broker().node().partitions().find("t", PartitionIndex(0)));
  server::FetchWaiter reader;
  fetch->session->await(reader);
  EXPECT_EQ(write("b", 1), ErrorCode::kNone);
  EXPECT_FALSE(reader.progress.is_set());
  EXPECT_EQ(end(true, 1), ErrorCode::kNone);
  EXPECT_TRUE(reader.progress.is_set());
}

class TransactionalOffsets : public TransactionPartition {
 protected:
  void begin_with_group(uint64_t seed, runtime::SimOptions sim = SimBroker::quiet()) {
    begin_with_coordinator(seed, sim);
    await_group();
  }
  void await_group() {
    Wire wire = broker().connect();
    protocol::FindCoordinatorRequest find;
    find.key = "g";
    ASSERT_TRUE(wire.call(find, 2).has_value());
    for (int i = 0; i < 50 && position().second != ErrorCode::kNone; ++i) broker().world.run_for(100ms);
  }
  ErrorCode commit(int64_t offset, int16_t epoch = 0, int32_t generation = -1, int16_t version = 5) {
    protocol::TxnOffsetCommitRequest request;
    request.transactional_id = "x";
    request.group_id = "g";
    request.producer_id = kProducer;
    request.producer_epoch = ProducerEpoch(epoch);
    request.generation_id_or_member_epoch = generation;
    auto& topic = request.topics.emplace_back();
    topic.name = "t";
    topic.partitions.push_back({.partition_index = PartitionIndex(0), .committed_offset = Offset(offset)});
    Wire wire = broker().connect();
    const auto answer = wire.call(request, version);
    return answer ? answer->topics.at(0).partitions.at(0).error_code : answer.error().code();
  }
  // The result of an OffsetFetch with require_stable. A group error takes the place of the partition's.
  std::pair<int64_t, ErrorCode> position(bool require_stable = true) {
    protocol::OffsetFetchRequest request;
    request.require_stable = require_stable;
    auto& group = request.groups.emplace_back();
    group.group_id = "g";
    group.topics->push_back({.name = "t", .partition_indexes = {PartitionIndex(0)}});
    Wire wire = broker().connect();
    const auto answer = wire.call(request, 9);
    if (!answer) return {-1, answer.error().code()};
    if (answer->groups.at(0).error_code != ErrorCode::kNone) return {-1, answer->groups[0].error_code};
    const auto& partition = answer->groups[0].topics.at(0).partitions.at(0);
    return {partition.committed_offset.value(), partition.error_code};
  }
  // For whichever partition of __consumer_offsets holds the group.
  ErrorCode end_offsets(bool commit, int16_t epoch) {
    const PartitionIndex index = coordinator_.asked.back().transactions.at(0).topics.at(0).partitions.at(0);
    return end(commit, epoch, "__consumer_offsets", index);
  }
};

constexpr std::pair<int64_t, ErrorCode> kUndecided{-1, ErrorCode::kUnstableOffsetCommit};
constexpr std::pair<int64_t, ErrorCode> found(int64_t offset) { return {offset, ErrorCode::kNone}; }

// Property: a transaction's offsets are visible once its marker is acknowledged, and before that a fetch with require_stable must
// retry. Fails if the marker is acknowledged first, so that a consumer reprocesses records.
TEST_F(TransactionalOffsets, are_visible_when_the_marker_is_acknowledged) {
  runtime::SimOptions sim = SimBroker::quiet();
  sim.disk.slow_ppm = 300'000;
  sim.disk.slow_max = 100ms;
  begin_with_group(6, sim);
  for (int16_t epoch = 0; epoch < 10; ++epoch) {
    EXPECT_EQ(commit(epoch + 100, epoch), ErrorCode::kNone);
    EXPECT_EQ(position(), kUndecided);
    EXPECT_EQ(position(false), found(epoch == 0 ? -1 : epoch + 99));
    EXPECT_EQ(end_offsets(true, static_cast<int16_t>(epoch + 1)), ErrorCode::kNone);
    EXPECT_EQ(position(), found(epoch + 100));
  }
  EXPECT_EQ(commit(500, 10), ErrorCode::kNone);
  EXPECT_EQ(end_offsets(false, 11), ErrorCode::kNone);
  EXPECT_EQ(position(), found(109));
  EXPECT_EQ(commit(500, 11, 3), ErrorCode::kUnknownMemberId);
}

// Property: transactional offsets are completed during a rebalance. Fails if a marker waits for the group or skips it.
TEST_F(TransactionalOffsets, are_completed_during_a_rebalance) {
  begin_with_group(9);
  EXPECT_EQ(commit(100), ErrorCode::kNone);
  protocol::JoinGroupRequest join;
  join.group_id = "g";
  join.session_timeout_ms = 30'000;
  join.rebalance_timeout_ms = 30'000;
  join.protocol_type = "consumer";
  join.protocols.push_back({"range", SharedBytes::copy_of(as_bytes("m"))});
  Wire member = broker().connect();
  member.ask(join, 3);  // the response arrives when the first rebalance completes
  broker().world.run_for(100ms);
  EXPECT_EQ(position(), kUndecided);
  EXPECT_EQ(end_offsets(true, 1), ErrorCode::kNone);
  EXPECT_EQ(position(), found(100));
}

// Property: offsets deleted during their transaction are not restored by the marker or by a restart. Fails if the tombstones
// cover only committed offsets.
TEST_F(TransactionalOffsets, deletions_cover_pending_offsets) {
  begin_with_group(10);
  EXPECT_EQ(commit(100), ErrorCode::kNone);
  Wire wire = broker().connect();
  protocol::DeleteGroupsRequest delete_group;
  delete_group.groups_names = {"g"};
  const auto deleted = wire.call(delete_group, 2);
  ASSERT_TRUE(deleted && deleted->results.at(0).error_code == ErrorCode::kNone);
  EXPECT_EQ(end_offsets(true, 1), ErrorCode::kNone);
  EXPECT_EQ(position(), found(-1));

  EXPECT_EQ(commit(200, 1), ErrorCode::kNone);
  protocol::OffsetDeleteRequest delete_position;
  delete_position.group_id = "g";
  delete_position.topics.push_back({.name = "t", .partitions = {{.partition_index = PartitionIndex(0)}}});
  const auto forgotten = wire.call(delete_position, 0);
  ASSERT_TRUE(forgotten && forgotten->topics.at(0).partitions.at(0).error_code == ErrorCode::kNone);
  EXPECT_EQ(position(), found(-1));
  EXPECT_EQ(end_offsets(true, 2), ErrorCode::kNone);
  ASSERT_TRUE(broker().power_cycle());
  await_group();
  EXPECT_EQ(position(), found(-1));
}

// Property: offsets that were pending at a power failure are still pending afterwards, and are completed by a marker that arrives
// during or after loading. Fails if a group gets UNSTABLE_OFFSET_COMMIT forever.
TEST_F(TransactionalOffsets, are_completed_across_a_restart) {
  begin_with_group(7);
  EXPECT_EQ(commit(100), ErrorCode::kNone);
  ASSERT_TRUE(broker().power_cycle());
  attach_coordinator();
  ErrorCode ended = end_offsets(true, 1);  // immediately: the groups may still be loading
  for (int i = 0; i < 100 && ended == ErrorCode::kNotLeaderOrFollower; ++i) {
    broker().world.run_for(10ms);
    ended = end_offsets(true, 1);
  }
  EXPECT_EQ(ended, ErrorCode::kNone);
  EXPECT_EQ(position(), found(100));
}

}  // namespace
}  // namespace weir::node
