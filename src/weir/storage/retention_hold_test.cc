#include "weir/storage/retention_hold.h"

#include <array>

#include <gtest/gtest.h>

namespace weir::storage {
namespace {

// Four segments of 10 records and 100 bytes, whose newest records are from the seconds 1 to 4. Three have expired.
constexpr std::array<SegmentSummary, 4> kHeldSegments = {{{Offset(0), Offset(10), 100, 1000},
                                                          {Offset(10), Offset(20), 100, 2000},
                                                          {Offset(20), Offset(30), 100, 3000},
                                                          {Offset(30), Offset(40), 100, 4000}}};

HeldLog held_log(HoldLimits limits = {}) { return {.segments = kHeldSegments, .expired = 3, .limits = limits, .now = 10'000}; }

// Fails if a segment with an unread record is deleted, or one that has not expired.
TEST(RetentionHolds, keep_what_is_unread) {
  EXPECT_EQ(decide_hold(held_log(), kNoOffset).deleted, 0U);
  EXPECT_EQ(decide_hold(held_log(), Offset(9)).deleted, 0U);
  EXPECT_EQ(decide_hold(held_log(), Offset(10)).deleted, 1U);
  EXPECT_EQ(decide_hold(held_log(), Offset(10)).held_disk_bytes, 200);
  EXPECT_EQ(decide_hold(held_log(), Offset(INT64_MAX)).deleted, 3U);
  EXPECT_FALSE(decide_hold(held_log(), Offset(25)).broken.has_value());
}

// Fails if the segments that DeleteRecords has passed are held, or count as a loss.
TEST(RetentionHolds, do_not_apply_below_the_log_start) {
  HeldLog log = held_log();
  log.start = log.local_start = Offset(25);
  EXPECT_EQ(decide_hold(log, Offset(3)).deleted, 2U);
  EXPECT_FALSE(decide_hold(log, Offset(3)).broken.has_value());
}

// Fails if a limit is ignored, is reported without a loss, or deletes what has not expired.
TEST(RetentionHolds, end_at_their_limits) {
  const HoldDecision by_time = decide_hold(held_log({.max_ms = 7500}), Offset(0));
  EXPECT_EQ(by_time.deleted, 2U);
  EXPECT_TRUE(by_time.broken == HoldLimit::kTime);
  const HoldDecision by_size = decide_hold(held_log({.max_bytes = 250}), Offset(0));
  EXPECT_EQ(by_size.deleted, 1U);
  EXPECT_TRUE(by_size.broken == HoldLimit::kSize);
  EXPECT_FALSE(decide_hold(held_log({.max_ms = 7500}), Offset(20)).broken.has_value());
  EXPECT_EQ(decide_hold(held_log({.max_ms = 0, .max_bytes = 0}), Offset(0)).deleted, 3U);
}

// Fails if more is given up than the disk needs, or if tiered segments are given up without any gain.
TEST(RetentionHolds, yield_to_the_disk) {
  const HoldDecision some = decide_hold(held_log(), Offset(0), 101);
  EXPECT_EQ(some.deleted, 2U);
  EXPECT_EQ(some.freed_disk_bytes, 200);
  EXPECT_TRUE(some.broken == HoldLimit::kDisk);
  EXPECT_EQ(decide_hold(held_log(), Offset(0), INT64_MAX).deleted, 3U);
  HeldLog tiered = held_log();
  tiered.local_start = Offset(30);
  EXPECT_EQ(decide_hold(tiered, Offset(0), 1).deleted, 0U);
  tiered.local_start = Offset(10);
  EXPECT_EQ(decide_hold(tiered, Offset(0), 1).deleted, 2U);
}

// Fails if a reader is charged with segments that it has passed, or if a large limit overflows.
TEST(RetentionHolds, describe_each_reader) {
  const HeldLog log = held_log({.max_ms = 20'000, .max_bytes = 1000});
  const HoldDecision decision = decide_hold(log, Offset(0));
  const ReaderHold hold = hold_of_reader(log, decision, Offset(15));
  EXPECT_EQ(hold.bytes, 200);
  EXPECT_EQ(hold.ends_ms, 22'000);
  EXPECT_EQ(hold.remaining_bytes, 800);
  EXPECT_EQ(hold_of_reader(log, decision, Offset(30)).ends_ms, kNoTimestamp);
  EXPECT_EQ(hold_of_reader(held_log({.max_ms = INT64_MAX}), decision, Offset(0)).ends_ms, INT64_MAX);
}

// Fails if the margin ignores the growth, or if a burst can claim most of the disk.
TEST(RetentionHolds, keep_a_margin_above_the_reserve) {
  EXPECT_EQ(disk_shortage({.total_bytes = 800, .usable_bytes = 200, .reserve_bytes = 100}), 0);
  EXPECT_EQ(disk_shortage({.total_bytes = 800, .usable_bytes = 170, .reserve_bytes = 100}), 30);
  EXPECT_EQ(disk_shortage({.total_bytes = 800, .usable_bytes = 200, .reserve_bytes = 100, .growth_bytes = 15}), 50);
  EXPECT_EQ(disk_shortage({.total_bytes = 800, .usable_bytes = 200, .reserve_bytes = 100, .growth_bytes = 500}), 100);
}

}  // namespace
}  // namespace weir::storage
