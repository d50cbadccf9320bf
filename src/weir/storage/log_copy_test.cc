// Copying a log that keeps changing.
#include "weir/storage/log_copy.h"

#include <gtest/gtest.h>

#include "weir/base/prng.h"
#include "weir/base/rounds_test.h"
#include "weir/storage/testing/log_kit.h"

namespace weir::storage {
namespace {

using namespace testing;
using runtime::SimWorld;

// A batch at offset `at`, as a leader of that epoch sends it.
SharedBytes placed_batch(Prng& prng, Offset at, int32_t epoch) {
  SharedBytes batch = make_batch({.records = static_cast<int>(prng.between(1, 5)),
                                  .value_bytes = prng.below(300),
                                  .fill = static_cast<uint8_t>(prng.next())});
  record::set_base_offset(batch.mutable_view(), at);
  record::set_leader_epoch(batch.mutable_view(), LeaderEpoch(epoch));
  return batch;
}

// Returns all non-empty batches.
Task<Bytes> all_of(Log& log) {
  Bytes all;
  for (Offset at = log.start_offset(); at < log.end_offset();) {
    const auto read = co_await log.read(at, log.end_offset(), 1 << 20, true);
    EXPECT_TRUE(read && read->next_offset > at);
    if (!read || read->next_offset <= at) break;
    const Bytes some = joined(*read);
    record::Batches batches(some);
    for (;;) {
      const auto batch = batches.next();
      if (!batch || !*batch) break;
      const bool is_gap = (*batch)->v2()->record_count() == 0;
      if (!is_gap) all.insert(all.end(), (*batch)->bytes().begin(), (*batch)->bytes().end());
    }
    at = read->next_offset;
  }
  co_return all;
}

// Applies a random change: appends, with or without compaction gaps, a truncation, or a new log start offset.
Task<void> change(Log& log, Prng& prng, int32_t& epoch) {
  const int64_t length = log.end_offset() - log.start_offset();
  const uint64_t what = prng.below(20);
  if (what == 0 && length > 0) {
    EXPECT_TRUE(co_await log.truncate_to(log.start_offset() + static_cast<int64_t>(prng.below(static_cast<uint64_t>(length)))));
    ++epoch;
  } else if (what == 1) {
    EXPECT_TRUE(co_await log.truncate_fully_and_start_at(log.end_offset() + static_cast<int64_t>(prng.below(50))));
    ++epoch;
  } else if (what == 2 && length > 0) {
    const Offset start = log.start_offset() + static_cast<int64_t>(prng.below(static_cast<uint64_t>(length) + 1));
    EXPECT_TRUE(co_await log.advance_start_offset(start, log.end_offset()));
  } else {
    const int64_t gap = prng.chance(10) ? static_cast<int64_t>(prng.below(30)) : 0;
    EXPECT_TRUE(log.append_replicated(placed_batch(prng, log.end_offset() + gap, epoch), LeaderEpoch(epoch)));
    if (prng.chance(50)) EXPECT_TRUE(co_await log.written(log.end_offset(), Deadline::never()));
  }
}

Task<void> change_all_the_time(Log* log, uint64_t seed, int changes, bool* done) {
  Prng prng(seed);
  int32_t epoch = 1;
  for (int i = 0; i < changes; ++i) co_await change(*log, prng, epoch);
  EXPECT_TRUE(co_await log->written(log->end_offset(), Deadline::never()));
  *done = true;
}

Task<void> follow(runtime::Environment& env, uint64_t seed) {
  LogKit kit(env);
  auto log = co_await kit.open({.segment_bytes = 4000});
  auto copy = co_await Log::open(kit.services(), "/data/orders-0.copy", {.segment_bytes = 3000}, {});
  EXPECT_TRUE(log && copy);
  bool done = false;
  runtime::TaskGroup changes(env.executor);
  changes.spawn(&change_all_the_time, log->get(), seed, 150, &done);
  Prng prng(seed + 1);
  int steps = 0;
  for (bool is_caught_up = false; !done || !is_caught_up; ++steps) {
    (void)co_await runtime::sleep_until(env.executor, env.executor.now() + Duration(prng.below(500'000)));
    const bool was_done = done;
    const Result<CopyStep> step = co_await copy_some(**log, **copy, 1 + prng.below(5000));
    EXPECT_TRUE(step) << step.error().describe();
    if (!step || steps > 10'000) break;
    is_caught_up = was_done && step->is_caught_up;
  }
  EXPECT_LE(steps, 10'000);
  EXPECT_TRUE(co_await changes.join());
  EXPECT_EQ((*copy)->start_offset(), (*log)->start_offset());
  EXPECT_EQ((*copy)->end_offset(), (*log)->end_offset());
  const Bytes theirs = co_await all_of(**log);
  const Bytes ours = co_await all_of(**copy);
  EXPECT_TRUE(equal(theirs, ours)) << theirs.size() << " " << ours.size();
  EXPECT_TRUE(co_await (*log)->close());
  EXPECT_TRUE(co_await (*copy)->close());
}

// Property: whatever happens to a log during the copy, the copy ends up with the same batches at the same offsets. Fails if a
// batch read before a truncation is appended after it, records of an older leader remain where the log has newer ones, or a gap
// or a start offset inside a batch restarts the copy forever.
TEST(LogCopy, follows_all_changes_of_the_log) {
  for (uint64_t seed = 1; seed <= rounds(100); ++seed) {
    SCOPED_TRACE(seed);
    SimWorld world(seed);
    runtime::SimNode& node = world.add_node("broker");
    runtime::Environment environment = node.environment();
    world.run(node, follow(environment, seed));
  }
}

}  // namespace
}  // namespace weir::storage
