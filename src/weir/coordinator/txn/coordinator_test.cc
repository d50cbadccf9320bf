// Tests the transaction coordinator over a real log, with scripted partition leaders.
#include "weir/coordinator/txn/coordinator.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/coordinator/coordinator_fixture_test.h"

namespace weir::coordinator::txn {
namespace {

using protocol::WriteTxnMarkersRequest;
using protocol::WriteTxnMarkersResponse;

// Records each marker and returns the next code of the script, or kNone when the script is empty.
class ScriptedLeaders final : public Peers {
 public:
  struct Written {
    ProducerId producer;
    ProducerEpoch epoch;
    bool commit;
    std::string topic;
    friend bool operator==(const Written&, const Written&) = default;
  };
  std::vector<Written> written;
  std::vector<ErrorCode> script;
  bool is_down = false;

 protected:
  Task<Result<void>> send(BrokerId, rpc::Call call, rpc::Patience) override {
    if (is_down) co_return fail(ErrorCode::kConnectionClosed);
    const auto& request = *static_cast<const WriteTxnMarkersRequest*>(call.request);
    auto& response = *static_cast<WriteTxnMarkersResponse*>(call.answer);
    for (const auto& marker : request.markers) {
      auto& result = response.markers.emplace_back();
      result.producer_id = marker.producer_id;
      for (const auto& topic : marker.topics) {
        auto& topic_result = result.topics.emplace_back();
        topic_result.name = topic.name;
        for (const PartitionIndex index : topic.partition_indexes)
          topic_result.partitions.push_back({index, next_result(marker, topic.name)});
      }
    }
    co_return Result<void>();
  }

 private:
  ErrorCode next_result(const WriteTxnMarkersRequest::WritableTxnMarker& marker, const std::string& topic) {
    const ErrorCode code = script.empty() ? ErrorCode::kNone : script.front();
    if (!script.empty()) script.erase(script.begin());
    if (code == ErrorCode::kNone)
      written.push_back({marker.producer_id, marker.producer_epoch, marker.transaction_result, topic});
    return code;
  }
};

// A transaction coordinator added to a CoordinatorKit.
struct TxnKit {
  TxnKit(CoordinatorKit& kit, runtime::SimNode& node, Options options)
      : kit(kit), node(node), options(options), ids(kit.environment, *kit.metadata, kSelf) {}

  Task<void> start() {
    const RuntimeServices services{kit.environment, *kit.metadata, *kit.partitions, kit.codecs, kSelf};
    coordinator = std::make_unique<Coordinator>(services, leaders, ids, options);
    co_await kit.metadata->subscribe(*coordinator);
    coordinator->start();
    EXPECT_TRUE((co_await coordinator->coordinator_of("x")).has_value());
    co_await kit.pause(1s);
  }
  Task<void> stop() {
    kit.metadata->unsubscribe(*coordinator);
    coordinator->resign();
    co_await coordinator->stop();
    coordinator.reset();
  }
  Status status(std::string_view id) const {
    const Result<const TxnState*> found = coordinator->find(id);
    EXPECT_TRUE(found && *found != nullptr);
    return found && *found != nullptr ? (*found)->status : Status::kEmpty;
  }
  // Returns a producer with an open transaction on topic `t`.
  Task<Producer> begin(std::string id, int32_t timeout_ms = 60'000) {
    const Result<Producer> producer = co_await coordinator->init(id, {.timeout_ms = timeout_ms});
    EXPECT_TRUE(producer.has_value());
    const Result<void> added = co_await coordinator->add(id, {*producer, {{"t", PartitionIndex(0)}}, TxnVersion::kVersion2});
    EXPECT_TRUE(added.has_value());
    co_return *producer;
  }

  CoordinatorKit& kit;
  runtime::SimNode& node;
  Options options;
  ScriptedLeaders leaders;
  ProducerIds ids;
  std::unique_ptr<Coordinator> coordinator;
};

using Body = Task<void> (*)(TxnKit& kit);

Task<void> run_transactions(CoordinatorKit& kit, runtime::SimNode& node, Body body, Options options) {
  (void)co_await kit.create_topic("t");
  TxnKit transactions(kit, node, options);
  co_await transactions.start();
  co_await body(transactions);
  if (transactions.coordinator != nullptr) co_await transactions.stop();
}

void with_transactions(Body body, Options options = {.topic_partitions = 1}) {
  with_coordinator(
      [body, options](CoordinatorKit& kit, runtime::SimNode& node) { return run_transactions(kit, node, body, options); });
}

// Property: a commit marker with the new epoch reaches the partition after retriable errors, and the next transaction can begin.
// Fails if a rejected marker is not retried, which would block consumers forever.
TEST(TxnCoordinator, commits) {
  with_transactions([](TxnKit& kit) -> Task<void> {
    kit.leaders.script = {ErrorCode::kNotLeaderOrFollower, ErrorCode::kRequestTimedOut};
    const Producer producer = co_await kit.begin("a");
    const Result<Producer> ended = co_await kit.coordinator->end("a", {producer, true, TxnVersion::kVersion2});
    EXPECT_TRUE(ended && ended->epoch == producer.epoch.next());
    const Result<void> early = co_await kit.coordinator->add("a", {*ended, {{"t", PartitionIndex(0)}}, TxnVersion::kVersion2});
    EXPECT_EQ(early.error().code(), ErrorCode::kConcurrentTransactions);
    co_await kit.kit.pause(5s);
    EXPECT_EQ(kit.status("a"), Status::kCompleteCommit);
    EXPECT_THAT(kit.leaders.written, testing::ElementsAre(ScriptedLeaders::Written{producer.id, ended->epoch, true, "t"}));
    const Result<void> next = co_await kit.coordinator->add("a", {*ended, {{"t", PartitionIndex(0)}}, TxnVersion::kVersion2});
    EXPECT_TRUE(next.has_value());
  });
}

Task<void> commit_and_record(Coordinator* coordinator, Producer producer, bool* done) {
  EXPECT_TRUE((co_await coordinator->end("a", {producer, true, TxnVersion::kVersion2})).has_value());
  *done = true;
}

// Checks whether a marker is sent while the PrepareCommit record is still being flushed.
Task<void> commit_on_a_slow_disk(TxnKit& kit) {
  const Producer producer = co_await kit.begin("a");
  kit.node.disk().options().sync_min = 4s;
  bool done = false;
  runtime::TaskGroup client(kit.kit.environment.executor);
  client.spawn(&commit_and_record, kit.coordinator.get(), producer, &done);
  co_await kit.kit.pause(2s);
  EXPECT_FALSE(done);
  EXPECT_EQ(kit.leaders.written.empty(), !kit.options.planted.marker_before_prepare);
  kit.node.disk().options().sync_min = 100us;
  (void)co_await client.join();
  co_await kit.kit.pause(10s);
  EXPECT_EQ(kit.leaders.written.size(), 1u);
}

// Property: neither the client nor a partition learns of a commit that a power failure could undo.
TEST(TxnCoordinator, no_marker_before_the_prepare_record_is_committed) {
  with_transactions(&commit_on_a_slow_disk);
  with_transactions(&commit_on_a_slow_disk, {.topic_partitions = 1, .planted = {.marker_before_prepare = true}});
}

// Property: a prepared transaction is completed after a restart. Fails if its partitions get no markers.
TEST(TxnCoordinator, completes_prepared_transactions_after_a_restart) {
  with_transactions([](TxnKit& kit) -> Task<void> {
    kit.leaders.is_down = true;
    const Producer producer = co_await kit.begin("a");
    EXPECT_TRUE((co_await kit.coordinator->end("a", {producer, true, TxnVersion::kVersion1})).has_value());
    co_await kit.kit.pause(3s);
    EXPECT_EQ(kit.status("a"), Status::kPrepareCommit);
    co_await kit.stop();
    kit.leaders.is_down = false;
    co_await kit.start();
    co_await kit.kit.pause(2s);
    EXPECT_EQ(kit.status("a"), Status::kCompleteCommit);
    EXPECT_THAT(kit.leaders.written, testing::ElementsAre(ScriptedLeaders::Written{producer.id, producer.epoch, true, "t"}));
  });
}

// Property: deleting a topic does not block the completion of a transaction.
TEST(TxnCoordinator, deleted_topics_need_no_marker) {
  with_transactions([](TxnKit& kit) -> Task<void> {
    kit.leaders.is_down = true;
    const Producer producer = co_await kit.begin("a");
    EXPECT_TRUE((co_await kit.coordinator->end("a", {producer, true, TxnVersion::kVersion2})).has_value());
    co_await kit.kit.pause(1s);
    EXPECT_EQ(kit.status("a"), Status::kPrepareCommit);
    co_await kit.kit.delete_topic("t");
    co_await kit.kit.pause(3s);
    EXPECT_EQ(kit.status("a"), Status::kCompleteCommit);
  });
}

// Property: a timed-out transaction is aborted with a bumped epoch. An unused ID expires and stays expired after a restart; an ID
// in use does not expire.
TEST(TxnCoordinator, aborts_timed_out_transactions_and_expires_ids) {
  const Options options{.retention_ms = 60'000, .retention_check_ms = 10'000, .topic_partitions = 1};
  with_transactions(
      [](TxnKit& kit) -> Task<void> {
        const Producer producer = co_await kit.begin("a", 5'000);
        (void)co_await kit.begin("busy", 900'000);
        co_await kit.kit.pause(25s);
        EXPECT_EQ(kit.status("a"), Status::kCompleteAbort);
        EXPECT_THAT(kit.leaders.written,
                    testing::ElementsAre(ScriptedLeaders::Written{producer.id, producer.epoch.next(), false, "t"}));
        co_await kit.kit.pause(100s);
        const Result<const TxnState*> gone = kit.coordinator->find("a");
        EXPECT_TRUE(gone && *gone == nullptr);
        co_await kit.stop();
        co_await kit.start();
        const Result<const TxnState*> still_gone = kit.coordinator->find("a");
        EXPECT_TRUE(still_gone && *still_gone == nullptr);
        EXPECT_EQ(kit.status("busy"), Status::kOngoing);
      },
      options);
}

// Property: a timeout that is not positive or exceeds the broker's maximum is rejected, since open transactions block consumers.
TEST(TxnCoordinator, bounds_timeouts) {
  with_transactions([](TxnKit& kit) -> Task<void> {
    for (const int32_t timeout_ms : {-1, 0, 900'001}) {
      const Result<Producer> rejected = co_await kit.coordinator->init("a", {.timeout_ms = timeout_ms});
      EXPECT_EQ(rejected.error().code(), ErrorCode::kInvalidTransactionTimeout) << timeout_ms;
    }
  });
}

}  // namespace
}  // namespace weir::coordinator::txn
