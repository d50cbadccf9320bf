// What LogManager promises about logs whose recovery goes on while others are served.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/runtime/event.h"
#include "weir/storage/log_manager.h"
#include "weir/storage/meta_properties.h"
#include "weir/storage/testing/log_kit.h"

namespace weir::storage {
namespace {

using namespace testing;
using runtime::SimWorld;
using ::testing::ElementsAre;

constexpr PartitionIndex kRecovered{0};

LogManagerOptions patient() {
  LogManagerOptions options{.dirs = {"/d"}, .cluster_id = "c1", .node_id = BrokerId(1)};
  options.recover_at_once_bytes = 5000;
  options.serve_while_recovering = true;
  options.recoveries_in_parallel_max = 1;
  return options;
}

// Logs of 40, 20, 10 and 1 batches of a kilobyte, and an internal one of 30, all durable.
Task<void> fill(runtime::Environment* env) {
  EXPECT_TRUE(co_await env->disk.create_directories("/d"));
  EXPECT_TRUE(co_await write_meta_properties(env->disk, "/d", {1, "c1", BrokerId(1), Uuid{1, 2}}));
  auto manager = co_await LogManager::open(*env, patient());
  EXPECT_TRUE(co_await (*manager)->load());
  const std::pair<const char*, int> sizes[] = {{"large", 40}, {"middle", 20}, {"little", 10}, {"tiny", 1}, {"__consumer_offsets", 30}};
  for (const auto& [topic, batches] : sizes) {
    auto log = co_await (*manager)->create_log(topic, kRecovered, Uuid{5, 6}, {});
    EXPECT_TRUE(log);
    for (int i = 0; i < batches; ++i) EXPECT_TRUE((*log)->append(make_batch({.value_bytes = 1000}), client()));
    EXPECT_TRUE(co_await (*log)->flush());
  }
  runtime::Event never;
  (void)co_await never.wait(env->executor);   // until the power goes
}

Task<void> recover(runtime::Environment* env) {
  auto opened = co_await LogManager::open(*env, patient());
  LogManager& manager = **opened;
  EXPECT_FALSE(manager.directories()[0].was_clean);
  EXPECT_TRUE(co_await manager.load());
  EXPECT_NE(manager.find("tiny", kRecovered), nullptr);
  EXPECT_NE(manager.find("__consumer_offsets", kRecovered), nullptr);
  EXPECT_EQ(manager.find("large", kRecovered), nullptr);
  EXPECT_TRUE(manager.is_recovering("large", kRecovered));
  EXPECT_GE(manager.recovery_left()[0].logs, 2u);
  EXPECT_GE(manager.recovery_left()[0].bytes, 40'000);
  EXPECT_EQ((co_await manager.create_log("large", kRecovered, Uuid{5, 6}, {})).error().code(), ErrorCode::kUnavailable);
  EXPECT_TRUE(co_await manager.delete_log("middle", kRecovered));
  EXPECT_TRUE(co_await manager.write_checkpoints());
  std::vector<std::string> order;
  for (;;) {
    const auto next = co_await manager.next_recovered({});
    if (!next) break;
    order.push_back(next->topic);
  }
  EXPECT_THAT(order, ElementsAre("little", "middle", "large"));
  EXPECT_EQ(manager.recovery_left()[0].logs, 0u);
  EXPECT_EQ(manager.recovery_left()[0].bytes, 0);
  EXPECT_EQ(manager.find("middle", kRecovered), nullptr);
  for (const auto& [topic, batches] : {std::pair("large", 40), std::pair("little", 10), std::pair("__consumer_offsets", 30)}) {
    const Log* log = manager.find(topic, kRecovered);
    EXPECT_TRUE(log != nullptr && log->end_offset() == Offset(batches)) << topic;
  }
  const auto again = co_await manager.create_log("middle", kRecovered, Uuid{5, 7}, {});
  EXPECT_TRUE(again && (*again)->end_offset() == Offset(0));
  EXPECT_TRUE(co_await manager.close(BrokerEpoch(3)));
}

Task<void> stop_early(runtime::Environment* env) {
  auto manager = co_await LogManager::open(*env, patient());
  EXPECT_TRUE(co_await (*manager)->load());
  EXPECT_TRUE((*manager)->is_recovering("large", kRecovered));
  EXPECT_TRUE(co_await (*manager)->close(BrokerEpoch(2)));
}

// Property: after an unclean stop load() returns with the small and the internal logs; the rest comes smallest first, whole, and
// one whose topic was deleted meanwhile goes. Fails when a log is given out before it is recovered, when a log that is not loaded
// yet is made anew, or when its checkpoint rows are forgotten.
TEST(LogManagerRecovery, the_smallest_first) {
  for (uint64_t seed = 0; seed < 20; ++seed) {
    SimWorld world(seed);
    runtime::SimNode& node = world.add_node("broker");
    runtime::Environment environment = node.environment();
    node.spawn(&fill, &environment);
    world.run_for(Duration(10s));
    world.power_cycle(node, runtime::LoseUnsynced::kBySeed);
    world.run(node, recover(&environment));
  }
}

// Property: a stop while logs are left leaves no clean marker: the next start recovers them. Fails when it does: they would be
// trusted as they are.
TEST(LogManagerRecovery, a_stop_in_between_is_not_clean) {
  SimWorld world(1);
  runtime::SimNode& node = world.add_node("broker");
  runtime::Environment environment = node.environment();
  node.spawn(&fill, &environment);
  world.run_for(Duration(10s));
  world.power_cycle(node, runtime::LoseUnsynced::kAll);
  world.run(node, stop_early(&environment));
  world.run(node, recover(&environment));
}

constexpr int kLogsInBatches = 700;
int batches_in_log(int partition) { return 1 + partition % 7; }

Task<void> fill_many(runtime::Environment* env) {
  EXPECT_TRUE(co_await env->disk.create_directories("/d"));
  EXPECT_TRUE(co_await write_meta_properties(env->disk, "/d", {1, "c1", BrokerId(1), Uuid{1, 2}}));
  auto manager = co_await LogManager::open(*env, patient());
  EXPECT_TRUE(co_await (*manager)->load());
  for (int partition = 0; partition < kLogsInBatches; ++partition) {
    auto log = co_await (*manager)->create_log("many", PartitionIndex(partition), Uuid{5, 6}, {});
    for (int i = 0; i < batches_in_log(partition); ++i) EXPECT_TRUE((*log)->append(make_batch({.value_bytes = 1000}), client()));
    EXPECT_TRUE(co_await (*log)->flush());
  }
  runtime::Event never;
  (void)co_await never.wait(env->executor);
}

Task<void> load_many(runtime::Environment* env) {
  LogManagerOptions options = patient();
  options.serve_while_recovering = false;
  options.recoveries_in_parallel_max = 2;
  auto manager = co_await LogManager::open(*env, options);
  EXPECT_TRUE(co_await (*manager)->load());
  for (int partition = 0; partition < kLogsInBatches; ++partition) {
    const Log* log = (*manager)->find("many", PartitionIndex(partition));
    EXPECT_TRUE(log != nullptr && log->end_offset() == Offset(batches_in_log(partition))) << partition;
  }
  EXPECT_EQ((*manager)->recovery_left()[0].logs, 0u);
  EXPECT_TRUE(co_await (*manager)->close(BrokerEpoch(2)));
}

// Property: every log is loaded from its own listing when directories are listed in batches, after a crash and after a clean
// shutdown. Fails if a batch loses a log, deferred or not, or mixes up the listings.
TEST(LogManagerRecovery, loads_logs_in_batches) {
  SimWorld world(1);
  runtime::SimNode& node = world.add_node("broker");
  runtime::Environment environment = node.environment();
  node.spawn(&fill_many, &environment);
  world.run_for(Duration(600s));
  world.power_cycle(node, runtime::LoseUnsynced::kAll);
  world.run(node, load_many(&environment));
  world.run(node, load_many(&environment));
}

constexpr size_t kAborted = 30;

Task<void> abort_transactions(runtime::Environment* env) {
  EXPECT_TRUE(co_await env->disk.create_directories("/d"));
  EXPECT_TRUE(co_await write_meta_properties(env->disk, "/d", {1, "c1", BrokerId(1), Uuid{1, 2}}));
  auto manager = co_await LogManager::open(*env, patient());
  EXPECT_TRUE(co_await (*manager)->load());
  auto log = co_await (*manager)->create_log("orders", kRecovered, Uuid{5, 6}, {.segment_bytes = 1000});
  for (size_t i = 0; i < kAborted; ++i) {
    const ProducerId id(static_cast<int64_t>(i));
    const ProducerEpoch epoch(0);
    const BatchSpec spec{.producer_id = id, .producer_epoch = epoch, .base_sequence = 0, .is_transactional = true};
    EXPECT_TRUE((*log)->append(make_batch(spec), coordinator()));
    EXPECT_TRUE((*log)->append(make_marker(record::ControlType::kAbort, id, epoch), coordinator()));
  }
  EXPECT_TRUE(co_await (*manager)->close(BrokerEpoch(2)));
}

Task<void> load_without_txn_indexes(runtime::Environment* env, bool is_clean) {
  const auto files = co_await env->disk.list("/d/orders-0");
  int deleted = 0;
  for (const runtime::DirEntry& file : *files) {
    if (file.name.ends_with(".txnindex") && co_await env->disk.remove("/d/orders-0/" + file.name)) ++deleted;
  }
  EXPECT_GT(deleted, 2);
  if (!is_clean) EXPECT_TRUE(co_await env->disk.remove("/d/.kafka_cleanshutdown"));
  LogManagerOptions options = patient();
  options.serve_while_recovering = false;
  auto manager = co_await LogManager::open(*env, options);
  EXPECT_TRUE(co_await (*manager)->load());
  Log* log = (*manager)->find("orders", kRecovered);
  const auto aborted = co_await log->aborted_transactions(Offset(0), log->end_offset());
  EXPECT_EQ(aborted->size(), kAborted);
  EXPECT_TRUE(co_await (*manager)->close(BrokerEpoch(3)));
}

// Property: deleted transaction indexes are rebuilt, after a clean shutdown and after a crash. Fails if an aborted transaction is
// missing, whose records read_committed consumers would receive.
TEST(LogManagerRecovery, rebuilds_deleted_transaction_indexes) {
  SimWorld world(1);
  runtime::SimNode& node = world.add_node("broker");
  runtime::Environment environment = node.environment();
  world.run(node, abort_transactions(&environment));
  world.run(node, load_without_txn_indexes(&environment, true));
  world.run(node, load_without_txn_indexes(&environment, false));
}

Task<std::vector<std::string>> list_txn_indexes(runtime::Environment* env) {
  const auto files = co_await env->disk.list("/d/orders-0");
  std::vector<std::string> paths;
  for (const runtime::DirEntry& file : *files) {
    if (file.name.ends_with(".txnindex")) paths.push_back("/d/orders-0/" + file.name);
  }
  co_return paths;
}

Task<void> load_without_one_txn_index(runtime::Environment* env, std::string path, bool is_clean, bool is_running) {
  if (!is_clean) EXPECT_TRUE(co_await env->disk.remove("/d/.kafka_cleanshutdown"));
  LogManagerOptions options = patient();
  options.serve_while_recovering = false;
  if (is_running) {
    auto manager = co_await LogManager::open(*env, options);
    EXPECT_TRUE(co_await (*manager)->load());
    EXPECT_TRUE(co_await env->disk.remove(path));
    Log* log = (*manager)->find("orders", kRecovered);
    EXPECT_FALSE(co_await log->aborted_transactions(Offset(0), log->end_offset()));
    (void)co_await (*manager)->close(BrokerEpoch(3));
  }
  EXPECT_TRUE(co_await env->disk.remove(path));
  auto manager = co_await LogManager::open(*env, options);
  EXPECT_TRUE(co_await (*manager)->load());
  Log* log = (*manager)->find("orders", kRecovered);
  const auto aborted = co_await log->aborted_transactions(Offset(0), log->end_offset());
  EXPECT_EQ(aborted->size(), kAborted) << path;
  EXPECT_TRUE(co_await (*manager)->close(BrokerEpoch(3)));
}

// Property: any single transaction index is rebuilt, also in a directory that got its list only at a later start, and a read fails
// while one is missing. Fails if an aborted transaction is missing from a result.
TEST(LogManagerRecovery, rebuilds_a_later_transaction_index) {
  SimWorld world(1);
  runtime::SimNode& node = world.add_node("broker");
  runtime::Environment environment = node.environment();
  world.run(node, abort_transactions(&environment));
  const std::vector<std::string> paths = world.run(node, list_txn_indexes(&environment));
  ASSERT_GT(paths.size(), 2U);
  for (const std::string& path : paths) {
    world.run(node, load_without_one_txn_index(&environment, path, true, false));
    world.run(node, load_without_one_txn_index(&environment, path, false, false));
    ASSERT_TRUE(world.run(node, environment.disk.remove("/d/orders-0/weir-txnindexes")));
    world.run(node, load_without_one_txn_index(&environment, path, true, true));
  }
}

}  // namespace
}  // namespace weir::storage
