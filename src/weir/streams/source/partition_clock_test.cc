#include "weir/streams/source/partition_clock.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "weir/base/prng.h"

namespace weir::streams {
namespace {

constexpr TimestampUs kSecond = 1'000'000;

MonoTime at(Duration since_start) { return MonoTime{} + since_start; }

// Property: which rows are late depends on each partition's log alone. Fails when a row is judged by the watermark, which
// depends on which partition was read first.
TEST(PartitionClocks, late_rows_are_the_same_in_any_reading_order) {
  constexpr size_t kPartitions = 3;
  Prng prng(1);
  std::vector<std::vector<TimestampUs>> logs(kPartitions);
  for (size_t partition = 0; partition < kPartitions; ++partition) {
    for (int64_t i = 0; i < 500; ++i)
      logs[partition].push_back((i * 10 + prng.between(-30, 30) + static_cast<int64_t>(partition) * 1000) * kSecond);
  }
  const auto late_rows = [&](uint64_t seed) {
    Prng order(seed);
    PartitionClocks clocks(1s);
    for (size_t partition = 0; partition < kPartitions; ++partition) clocks.add(20 * kSecond);
    std::vector<size_t> read(kPartitions);
    std::vector<std::pair<size_t, size_t>> late;
    for (size_t left = kPartitions * 500; left > 0;) {
      const size_t partition = order.below(kPartitions);
      for (uint64_t run = order.below(200); run > 0 && read[partition] < 500; --run, --left) {
        if (clocks[partition].row(logs[partition][read[partition]])) late.emplace_back(partition, read[partition]);
        ++read[partition];
      }
      clocks.advance();
    }
    std::ranges::sort(late);
    return late;
  };
  const auto expected = late_rows(1);
  EXPECT_GT(expected.size(), 10U);
  for (uint64_t seed = 2; seed < 20; ++seed) EXPECT_EQ(late_rows(seed), expected) << seed;
}

// Property: the slowest partition that still has something to say holds the watermark. Fails when an unread partition counts as
// idle.
TEST(PartitionClocks, the_least_clock_is_the_watermark) {
  PartitionClocks clocks(1s);
  clocks.add(5 * kSecond);
  EXPECT_EQ(clocks.advance(), kNoTime);
  clocks[0].row(100 * kSecond);
  EXPECT_EQ(clocks.advance(false), kNoTime) << "another partition may exist";
  EXPECT_EQ(clocks.advance(), 95 * kSecond);
  clocks.add(5 * kSecond);
  clocks[0].row(200 * kSecond);
  EXPECT_EQ(clocks.advance(), 95 * kSecond) << "nothing was read of the other one";
  clocks[1].row(150 * kSecond);
  EXPECT_EQ(clocks.advance(), 145 * kSecond);
  clocks[1].row(140 * kSecond);
  EXPECT_EQ(clocks.advance(), 145 * kSecond) << "it never goes back";
}

// Property: one fast clock among correct ones does not move the watermark, old event times do, and a partition with only fast
// clocks follows its record timestamps. Fails when an event time is trusted blindly, or time stops for good.
TEST(PartitionClocks, event_times_ahead_of_their_records_are_not_trusted) {
  constexpr TimestampUs kNow = 1'700'000'000 * kSecond;
  constexpr int64_t kTolerance = PartitionClock::kAheadToleranceUs;
  constexpr int64_t kFast = 1800 * kSecond;
  PartitionClock clock(0);
  clock.stamped_row(5 * kSecond, kNow);
  EXPECT_EQ(clock.time(), 5 * kSecond) << "a replay of old events";
  clock.stamped_row(kNow + kFast, kNow);
  EXPECT_EQ(clock.time(), 5 * kSecond);
  clock.stamped_row(kNow + kTolerance, kNow);
  EXPECT_EQ(clock.time(), kNow + kTolerance);

  const TimestampUs later = kNow + 100 * kSecond;
  clock.stamped_row(later + kFast, later);
  clock.stamped_row(later + kTolerance + kFast, later + kTolerance);
  EXPECT_EQ(clock.time(), kNow + kTolerance);
  clock.stamped_row(later + 2 * kTolerance + kFast, later + 2 * kTolerance);
  EXPECT_EQ(clock.time(), later + 2 * kTolerance);

  PartitionClock only_fast(0);
  only_fast.stamped_row(kNow + kFast, kNow);
  EXPECT_EQ(only_fast.time(), kNow);
}

// Property: a window closes within its delay and 1.5 s although no event comes, with one partition never written and one silent.
// Fails when an idle partition holds the watermark, or the last event of all does.
TEST(PartitionClocks, silence_closes_windows) {
  PartitionClocks clocks(1s);
  for (int i = 0; i < 3; ++i) clocks.add(5 * kSecond);
  clocks[1].row(60 * kSecond);
  clocks[2].row(100 * kSecond);
  // The event at 100 s was read at 0; brokers answer every half second that there is nothing more.
  Duration closed{0};
  for (Duration time = 0s; closed == 0s && time < 60s; time += 500ms) {
    for (size_t partition = 0; partition < 3; ++partition) clocks[partition].end_heard(at(time));
    if (clocks.advance() >= 100 * kSecond) closed = time;
  }
  EXPECT_GT(closed, 5s) << "the delay was not waited for";
  EXPECT_LE(closed, 6500ms);
}

// Property: time stands still while a leader is away, and goes on by a second at most when it is back. Fails when silence of
// the network is taken for silence of the shop.
TEST(PartitionClocks, a_leader_that_is_away_holds_time) {
  PartitionClocks clocks(1s);
  clocks.add(0);
  clocks.add(0);
  clocks[0].row(100 * kSecond);
  clocks[1].row(100 * kSecond);
  const auto hear = [&](size_t partition, Duration from, Duration to) {
    for (Duration time = from; time <= to; time += 500ms) {
      clocks[partition].end_heard(at(time));
      clocks.advance();
    }
  };
  hear(0, 0s, 2s);
  hear(1, 0s, 2s);
  const TimestampUs before = clocks.watermark();
  hear(0, 2s, 30s);  // partition 1 has no leader
  EXPECT_EQ(clocks.watermark(), before);
  clocks[1].end_heard(at(30s));
  EXPECT_EQ(clocks.advance(), before + kSecond);
  // A partition that wakes with older rows does not turn time back, and is judged by itself.
  clocks[1].read();
  EXPECT_FALSE(clocks[1].row(100 * kSecond));
  EXPECT_EQ(clocks.advance(), before + kSecond);
}

}  // namespace
}  // namespace weir::streams
