// The local part of a tiered log under power failures.
#include <gtest/gtest.h>

#include "weir/storage/testing/log_kit.h"

namespace weir::storage {
namespace {

// Deletes local segments, skips to offset 100, and truncates below the local start. `steps` counts what has completed.
Task<void> use_tiered_log(runtime::Environment env, int* steps) {
  testing::LogKit kit(env);
  const std::unique_ptr<Log> log = *co_await kit.open();
  EXPECT_TRUE(co_await log->set_tiered(true));
  for (int32_t i = 0; i < 3; ++i) {
    const testing::BatchSpec spec{
        .timestamp = env.clock.wall_ms(), .producer_id = ProducerId(7), .producer_epoch = ProducerEpoch(0), .base_sequence = i};
    EXPECT_TRUE(log->append(testing::make_batch(spec), testing::client(i, env.clock.wall_ms())));
    EXPECT_TRUE(co_await log->roll());
    EXPECT_TRUE(co_await log->flush());
    log->advance_local_start(log->end_offset());
    EXPECT_EQ(log->local_start_offset(), log->end_offset());
  }
  EXPECT_EQ((co_await log->read(Offset(0), Offset(3), 1000, true)).error().code(), ErrorCode::kOffsetMovedToTieredStorage);
  ++*steps;
  const Bytes producers = *co_await log->producer_snapshot(Offset(3));
  EXPECT_TRUE(co_await log->restart_after({Offset(0), Offset(100), log->epochs(), producers}));
  ++*steps;
  EXPECT_TRUE(co_await log->truncate_to(Offset(50)));
  EXPECT_EQ(log->end_offset(), Offset(0));
  EXPECT_TRUE(co_await log->close());
  ++*steps;
}

Task<void> check_tiered_log(runtime::Environment env, int steps) {
  testing::LogKit kit(env);
  const std::unique_ptr<Log> log = *co_await kit.open();
  EXPECT_EQ(log->start_offset(), Offset(0));
  if (log->end_offset() > Offset(0)) {
    EXPECT_EQ(log->epoch_at(Offset(0)), LeaderEpoch(0));
    EXPECT_EQ(log->producers().size(), 1U);
  } else if (steps > 0) {
    EXPECT_FALSE(log->is_tiered());
  }
  EXPECT_TRUE(co_await log->close());
}

// Property: after a power failure at any point, the log has its start offset, epochs and producers, or else is empty and does not
// claim to continue the tiered records.
TEST(TieredLog, keeps_its_start_after_any_power_failure) {
  int steps = 0;
  for (uint64_t events = 1; steps < 3 && !HasFailure(); ++events) {
    SCOPED_TRACE(events);
    runtime::SimWorld world(events);
    runtime::SimNode& node = world.add_node("broker");
    steps = 0;
    node.spawn(&use_tiered_log, node.environment(), &steps);
    ASSERT_TRUE(world.run_until_true([&] { return world.events() >= events || steps == 3; }, 1min));
    world.power_cycle(node);
    world.run(node, check_tiered_log(node.environment(), steps));
  }
}

}  // namespace
}  // namespace weir::storage
