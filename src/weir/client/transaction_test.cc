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

// Property: a transaction's records and offsets are committed atomically in both versions, and version 1 adds a partition before
// its first record is sent. Fails if a record is sent outside the transaction, or an old epoch is reused.
TEST(Transaction, commits_and_aborts_atomically) {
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

// Property: a commit whose response is lost is retried and takes effect once. Fails if the retry is treated as an error, or the
// next transaction uses the old epoch.
TEST(Transaction, retries_a_commit_after_a_lost_response) {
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

// Property: a rejected record prevents the commit, and the next transaction works after an abort. Fails if commit() still sends
// EndTxn, or the producer stays unusable.
TEST(Transaction, rejected_record_fails_the_transaction) {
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

// Property: a fenced producer gets an error and can no longer write. Fails if it reacquires the ID automatically.
TEST(Transaction, is_fenced_by_another_producer) {
  for (const int16_t version : {1, 2}) {
    ScriptedCluster cluster{.transaction_version = version};
    run_transaction(cluster, [](ScriptedCluster& cluster, Transaction& transaction, Patience patience) -> Task<Result<void>> {
      WEIR_CO_CHECK(co_await transaction.begin(patience));
      WEIR_CO_CHECK(co_await transaction.send_offsets({.group = "g"}, position_at(1), patience));
      cluster.end(false);
      cluster.epoch = ProducerEpoch(40);
      const Result<void> refused = co_await transaction.commit(patience);
      EXPECT_TRUE(!refused && refused.error().code() == ErrorCode::kProducerFenced);
      EXPECT_EQ(transaction.state(), TransactionState::kFatal);
      EXPECT_FALSE(co_await transaction.begin(patience));
      co_return Result<void>();
    });
    EXPECT_EQ(cluster.epoch, ProducerEpoch(40));
    EXPECT_TRUE(cluster.committed.empty());
  }
}

// Property: requests are retried after a few milliseconds on CONCURRENT_TRANSACTIONS. Fails if that error is treated as fatal.
TEST(Transaction, retries_on_concurrent_transactions) {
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
