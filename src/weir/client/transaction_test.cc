#include "weir/client/transaction.h"

#include <algorithm>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/client/transaction_cluster_test.h"
#include "weir/runtime/sim/world.h"

namespace weir::client {
namespace {

using testing::ElementsAre;

using TransactionBody = Task<Result<void>> (*)(ScriptedCluster& cluster, Transaction& transaction, Patience patience);

Task<Result<void>> with_transaction(runtime::Environment env, ScriptedCluster* scripted, TransactionBody body) {
  ScriptedTransport transport(*scripted);
  Cluster cluster(env, {.bootstrap = {{"broker", 9092}}, .transport = &transport});
  Transaction transaction(cluster, {.id = "id", .producer = {}});
  const Result<void> done = co_await body(*scripted, transaction, {Deadline::at(env.executor.now() + 60s), {}});
  co_await transaction.close();
  co_await cluster.shut_down();
  co_return done;
}

void run_transaction(ScriptedCluster& scripted, TransactionBody body) {
  runtime::SimWorld world(1);
  runtime::SimNode& node = world.add_node("client");
  const Result<void> done = world.run(node, with_transaction(node.environment(), &scripted, body));
  EXPECT_TRUE(done) << done.error().describe();
}

int request_count(const ScriptedCluster& cluster, const std::string& request) {
  return static_cast<int>(std::ranges::count(cluster.requests, request));
}

Task<Result<void>> send_records(Transaction& transaction, int count, int32_t partition, Patience patience) {
  for (int i = 0; i < count; ++i) {
    WEIR_CO_CHECK(
        co_await transaction.send({.topic = "t", .partition = PartitionIndex(partition), .value = as_bytes("v")}, patience));
  }
  co_return Result<void>();
}

CommittedOffsets position_at(int64_t offset) { return {{{"source", PartitionIndex(0)}, {.offset = Offset(offset)}}}; }

// Property: records and positions of one transaction count together, or not at all, in both versions; in version 1 a partition is
// in the transaction before its first record goes. Fails when a record goes outside of the transaction, or an epoch of one that
// has ended is used again.
TEST(Transaction, commits_and_aborts_all_of_it) {
  for (const int16_t version : {1, 2}) {
    ScriptedCluster cluster{.transaction_version = version};
    run_transaction(cluster, [](ScriptedCluster& cluster, Transaction& transaction, Patience patience) -> Task<Result<void>> {
      for (const bool commits : {true, false, true}) {
        WEIR_CO_CHECK(co_await transaction.begin(patience));
        WEIR_CO_CHECK(co_await send_records(transaction, commits ? 3 : 5, 0, patience));
        WEIR_CO_CHECK(co_await send_records(transaction, 2, 1, patience));
        WEIR_CO_CHECK(co_await transaction.send_offsets({.group = "g"}, position_at(commits ? 30 : 50), patience));
        WEIR_CO_CHECK(commits ? co_await transaction.commit(patience) : co_await transaction.abort(patience));
        EXPECT_EQ(cluster.position, 30);
      }
      co_return Result<void>();
    });
    std::ranges::sort(cluster.committed);
    EXPECT_THAT(cluster.committed, ElementsAre(2, 2, 3, 3)) << version;
    EXPECT_EQ(request_count(cluster, "AddPartitionsToTxn") > 0, version == 1);
    EXPECT_EQ(request_count(cluster, "InitProducerId"), version == 1 ? 2 : 1) << "an abort needs a new epoch in version 1";
  }
}

// Property: a commit whose answer is lost is asked again, and has happened once. Fails when the retry is taken for a refusal, or
// when the records of the next transaction go with the epoch of the one before.
TEST(Transaction, commit_whose_answer_is_lost) {
  ScriptedCluster cluster;
  cluster.fault = [&](const std::string& request) {
    return request == "EndTxn" && request_count(cluster, "EndTxn") == 1 ? ErrorCode::kConnectionClosed : ErrorCode::kNone;
  };
  run_transaction(cluster, [](ScriptedCluster& cluster, Transaction& transaction, Patience patience) -> Task<Result<void>> {
    for (int i = 0; i < 2; ++i) {
      WEIR_CO_CHECK(co_await transaction.begin(patience));
      WEIR_CO_CHECK(co_await send_records(transaction, 4, 0, patience));
      WEIR_CO_CHECK(co_await transaction.commit(patience));
    }
    co_return Result<void>();
  });
  EXPECT_THAT(cluster.committed, ElementsAre(4, 4));
  EXPECT_THAT(cluster.sequences, ElementsAre(0, 0)) << "each transaction of version 2 has an epoch of its own";
  EXPECT_EQ(request_count(cluster, "EndTxn"), 3);
}

// Property: when a record is refused nothing of its transaction can be committed, and after the abort the next one works. Fails
// when commit() asks the coordinator all the same, or the producer stays closed.
TEST(Transaction, refused_record_fails_all_of_it) {
  for (const int16_t version : {1, 2}) {
    ScriptedCluster cluster{.transaction_version = version};
    cluster.fault = [&](const std::string& request) {
      return request == "Produce" && request_count(cluster, "Produce") == 1 ? ErrorCode::kInvalidRecord : ErrorCode::kNone;
    };
    run_transaction(cluster, [](ScriptedCluster& cluster, Transaction& transaction, Patience patience) -> Task<Result<void>> {
      WEIR_CO_CHECK(co_await transaction.begin(patience));
      WEIR_CO_CHECK(co_await transaction.send_offsets({.group = "g"}, position_at(1), patience));
      WEIR_CO_CHECK(co_await send_records(transaction, 2, 0, patience));
      const Result<void> refused = co_await transaction.commit(patience);
      EXPECT_TRUE(!refused && refused.error().code() == ErrorCode::kInvalidRecord);
      EXPECT_EQ(transaction.state(), TransactionState::kFailed);
      EXPECT_EQ(request_count(cluster, "EndTxn"), 0);
      WEIR_CO_CHECK(co_await transaction.abort(patience));
      WEIR_CO_CHECK(co_await transaction.begin(patience));
      WEIR_CO_CHECK(co_await send_records(transaction, 5, 0, patience));
      co_return co_await transaction.commit(patience);
    });
    EXPECT_THAT(cluster.committed, ElementsAre(5)) << version;
    EXPECT_EQ(cluster.position, -1);
  }
}

// Property: who has lost the id can write nothing any more, and is told so. Fails when he takes it back by himself.
TEST(Transaction, another_producer_takes_the_id) {
  for (const int16_t version : {1, 2}) {
    ScriptedCluster cluster{.transaction_version = version};
    run_transaction(cluster, [](ScriptedCluster& cluster, Transaction& transaction, Patience patience) -> Task<Result<void>> {
      WEIR_CO_CHECK(co_await transaction.begin(patience));
      WEIR_CO_CHECK(co_await transaction.send_offsets({.group = "g"}, position_at(1), patience));
      cluster.end(false);
      cluster.epoch = ProducerEpoch(40);
      const Result<void> refused = co_await transaction.commit(patience);
      EXPECT_TRUE(!refused && refused.error().code() == ErrorCode::kProducerFenced);
      EXPECT_EQ(transaction.state(), TransactionState::kLost);
      EXPECT_FALSE(co_await transaction.begin(patience));
      co_return Result<void>();
    });
    EXPECT_EQ(cluster.epoch, ProducerEpoch(40));
    EXPECT_TRUE(cluster.committed.empty());
  }
}

// Property: while the transaction before is still ending, requests wait some milliseconds and go again. Fails when that counts as
// a refusal.
TEST(Transaction, waits_for_the_one_before) {
  ScriptedCluster cluster;
  cluster.fault = [&](const std::string& request) {
    const bool waits = request == "Produce" || request == "TxnOffsetCommit" || request == "InitProducerId";
    return waits && request_count(cluster, request) <= 3 ? ErrorCode::kConcurrentTransactions : ErrorCode::kNone;
  };
  run_transaction(cluster, [](ScriptedCluster&, Transaction& transaction, Patience patience) -> Task<Result<void>> {
    WEIR_CO_CHECK(co_await transaction.begin(patience));
    WEIR_CO_CHECK(co_await send_records(transaction, 1, 0, patience));
    WEIR_CO_CHECK(co_await transaction.send_offsets({.group = "g"}, position_at(9), patience));
    co_return co_await transaction.commit(patience);
  });
  EXPECT_THAT(cluster.committed, ElementsAre(1));
  EXPECT_EQ(cluster.position, 9);
}

}  // namespace
}  // namespace weir::client
