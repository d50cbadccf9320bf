// Moving a log to a disk that fails.
#include <gtest/gtest.h>

#include "weir/runtime/event.h"
#include "weir/storage/log_copy.h"
#include "weir/storage/log_manager.h"
#include "weir/storage/meta_properties.h"
#include "weir/storage/testing/faulty_disk.h"
#include "weir/storage/testing/log_kit.h"

namespace weir::storage {
namespace {

using namespace testing;
using runtime::SimWorld;

constexpr size_t kOldDisk = 0;
constexpr size_t kNewDisk = 1;

LogManagerOptions two_disks() { return {.dirs = {"/old", "/new"}, .cluster_id = "c1", .node_id = BrokerId(1)}; }

struct FailingMove {
  int operations = 0;  // on the new disk before it fails
  ErrorCode code = ErrorCode::kDiskError;
  Offset acknowledged{0};
  bool has_failed = false;
  bool is_over = false;
};

Task<Result<void>> fill_and_finish(LogManager& manager, Log& log, const TopicPartition& partition) {
  WEIR_CO_TRY(Log * copy, co_await manager.begin_move(partition, kNewDisk));
  for (;;) {
    WEIR_CO_TRY(const CopyStep step, co_await copy_some(log, *copy, 500));
    if (step.is_caught_up) co_return co_await manager.finish_move(partition);
  }
}

Task<void> append_some(Log* log, FailingMove* move) {
  for (int i = 0; i < 10; ++i) EXPECT_TRUE(log->append(make_batch({.value_bytes = 100}), client()));
  const Offset end = log->end_offset();
  const Result<void> durable = co_await log->durable(end, Deadline::never());
  if (durable) move->acknowledged = end;
}

Task<void> move_to_a_failing_disk(runtime::Environment* env, FailingMove* move) {
  FaultyDisk disk(env->disk);
  runtime::Environment with_fault = with_disk(*env, disk);
  EXPECT_TRUE(co_await env->disk.create_directories("/old"));
  EXPECT_TRUE(co_await write_meta_properties(env->disk, "/old", {1, "c1", BrokerId(1), Uuid{1, 2}}));
  auto manager = co_await LogManager::open(with_fault, two_disks());
  EXPECT_TRUE(manager && co_await (*manager)->load());
  const TopicPartition partition{"orders", PartitionIndex(0)};
  (*manager)->prefer_directory(partition, kOldDisk);
  auto log = co_await (*manager)->create_log(partition.topic, partition.partition, Uuid{5, 6}, {.segment_bytes = 1000});
  EXPECT_TRUE(log);
  co_await append_some(*log, move);

  disk.dying = "/new";
  disk.operations_left = move->operations;
  disk.dies_of = move->code;
  const Result<void> moved = co_await fill_and_finish(**manager, **log, partition);
  move->has_failed = disk.operations_left < 0;
  const size_t directory = (*manager)->directory_of(partition.topic, partition.partition);
  if (!moved) {
    EXPECT_EQ(directory, kOldDisk);
    EXPECT_FALSE((*log)->failure()) << (*log)->failure()->describe();
    co_await (*manager)->drop_move(partition);
  }
  if (!(*log)->failure()) co_await append_some(*log, move);
  move->is_over = true;
  runtime::Event never;
  (void)co_await never.wait(env->executor);  // until the power failure
}

Task<void> find_one(runtime::Environment* env, const FailingMove* move) {
  auto manager = co_await LogManager::open(*env, two_disks());
  EXPECT_TRUE(manager && co_await (*manager)->load());
  const Log* log = (*manager)->find("orders", PartitionIndex(0));
  EXPECT_TRUE(log != nullptr && log->end_offset() >= move->acknowledged);
  int found = 0;
  for (const char* path : {"/old/orders-0", "/new/orders-0"}) found += (co_await env->disk.stat(path)).has_value() ? 1 : 0;
  EXPECT_EQ(found, 1);
  EXPECT_TRUE(co_await (*manager)->close(BrokerEpoch(1)));
}

// Property: whichever operation fails on the new disk, the log either continues in its old directory or has already moved. After
// a power failure, with both disks back, the directory that is served has all acknowledged records. Fails if a copy that was
// renamed before its disk failed is later mistaken for the log.
TEST(LogMove, survives_a_new_disk_that_fails) {
  for (const ErrorCode code : {ErrorCode::kDiskError, ErrorCode::kNoSpace}) {
    int operations = 0;
    for (bool has_failed = true; has_failed && operations < 500; ++operations) {
      SCOPED_TRACE(fmt::format("{} after {} operations", name_of(code), operations));
      SimWorld world(static_cast<uint64_t>(operations));
      runtime::SimNode& node = world.add_node("broker");
      runtime::Environment environment = node.environment();
      FailingMove move{.operations = operations, .code = code};
      node.spawn(&move_to_a_failing_disk, &environment, &move);
      ASSERT_TRUE(world.run_until_true([&] { return move.is_over; }, 600s));
      has_failed = move.has_failed;
      world.power_cycle(node, runtime::LoseUnsynced::kBySeed);
      world.run(node, find_one(&environment, &move));
      if (HasFailure()) return;
    }
    EXPECT_GT(operations, 30);
  }
}

}  // namespace
}  // namespace weir::storage
