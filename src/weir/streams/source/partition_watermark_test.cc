#include "weir/streams/source/partition_watermark.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "weir/base/prng.h"

namespace weir::streams {
namespace {

constexpr TimestampUs kSecond = 1'000'000;

MonoTime at(Duration since_start) { return MonoTime{} + since_start; }

// Property: the set of late rows depends only on the log of each partition. Fails if a row is compared with the watermark of the
// source, which depends on the order in which partitions are read.
TEST(SourceWatermark, late_rows_are_the_same_in_any_reading_order) {
  constexpr size_t kPartitions = 3;
  Prng prng(1);
  std::vector<std::vector<TimestampUs>> logs(kPartitions);
  for (size_t partition = 0; partition < kPartitions; ++partition) {
    for (int64_t i = 0; i < 500; ++i)
      logs[partition].push_back((i * 10 + prng.between(-30, 30) + static_cast<int64_t>(partition) * 1000) * kSecond);
  }
  const auto late_rows = [&](uint64_t seed) {
    Prng order(seed);
    SourceWatermark watermarks(1s);
    for (size_t partition = 0; partition < kPartitions; ++partition) watermarks.add(20 * kSecond);
    std::vector<size_t> read(kPartitions);
    std::vector<std::pair<size_t, size_t>> late;
    for (size_t left = kPartitions * 500; left > 0;) {
      const size_t partition = order.below(kPartitions);
      for (uint64_t run = order.below(200); run > 0 && read[partition] < 500; --run, --left) {
        if (watermarks[partition].observe(logs[partition][read[partition]])) late.emplace_back(partition, read[partition]);
        ++read[partition];
      }
      watermarks.advance();
    }
    std::ranges::sort(late);
    return late;
  };
  const auto expected = late_rows(1);
  EXPECT_GT(expected.size(), 10U);
  for (uint64_t seed = 2; seed < 20; ++seed) EXPECT_EQ(late_rows(seed), expected) << seed;
}

// Property: the slowest active partition determines the watermark. Fails if an unread partition counts as idle.
TEST(SourceWatermark, is_the_minimum_over_partitions) {
  SourceWatermark watermarks(1s);
  watermarks.add(5 * kSecond);
  EXPECT_EQ(watermarks.advance(), kNoTime);
  watermarks[0].observe(100 * kSecond);
  EXPECT_EQ(watermarks.advance(false), kNoTime) << "another partition may exist";
  EXPECT_EQ(watermarks.advance(), 95 * kSecond);
  watermarks.add(5 * kSecond);
  watermarks[0].observe(200 * kSecond);
  EXPECT_EQ(watermarks.advance(), 95 * kSecond) << "the second partition is unread";
  watermarks[1].observe(150 * kSecond);
  EXPECT_EQ(watermarks.advance(), 145 * kSecond);
  watermarks[1].observe(140 * kSecond);
  EXPECT_EQ(watermarks.advance(), 145 * kSecond) << "the watermark is monotonic";
}

// Property: one fast clock among correct ones does not advance the watermark, old event times do, and a partition with only fast
// clocks follows its record timestamps. Fails if event times are trusted blindly, or if the watermark stalls permanently.
TEST(SourceWatermark, event_times_ahead_of_their_records_are_not_trusted) {
  constexpr TimestampUs kNow = 1'700'000'000 * kSecond;
  constexpr int64_t kTolerance = PartitionWatermark::kAheadToleranceUs;
  constexpr int64_t kFast = 1800 * kSecond;
  PartitionWatermark watermark(0);
  watermark.observe_with_timestamp(5 * kSecond, kNow);
  EXPECT_EQ(watermark.time(), 5 * kSecond) << "a replay of old events";
  watermark.observe_with_timestamp(kNow + kFast, kNow);
  EXPECT_EQ(watermark.time(), 5 * kSecond);
  watermark.observe_with_timestamp(kNow + kTolerance, kNow);
  EXPECT_EQ(watermark.time(), kNow + kTolerance);

  const TimestampUs later = kNow + 100 * kSecond;
  watermark.observe_with_timestamp(later + kFast, later);
  watermark.observe_with_timestamp(later + kTolerance + kFast, later + kTolerance);
  EXPECT_EQ(watermark.time(), kNow + kTolerance);
  watermark.observe_with_timestamp(later + 2 * kTolerance + kFast, later + 2 * kTolerance);
  EXPECT_EQ(watermark.time(), later + 2 * kTolerance);

  PartitionWatermark only_fast(0);
  only_fast.observe_with_timestamp(kNow + kFast, kNow);
  EXPECT_EQ(only_fast.time(), kNow);
}

// Property: without further events, a window closes within its delay plus 1.5 s, even with one empty and one idle partition.
// Fails if an idle partition, or the last event, holds back the watermark.
TEST(SourceWatermark, advances_when_all_partitions_are_idle) {
  SourceWatermark watermarks(1s);
  for (int i = 0; i < 3; ++i) watermarks.add(5 * kSecond);
  watermarks[1].observe(60 * kSecond);
  watermarks[2].observe(100 * kSecond);
  // The event at 100 s was read at time 0. Brokers return an empty fetch response every half second.
  Duration closed{0};
  for (Duration time = 0s; closed == 0s && time < 60s; time += 500ms) {
    for (size_t partition = 0; partition < 3; ++partition) watermarks[partition].set_log_end_confirmed(at(time));
    if (watermarks.advance() >= 100 * kSecond) closed = time;
  }
  EXPECT_GT(closed, 5s) << "the window closed before the delay";
  EXPECT_LE(closed, 6500ms);
}

// Property: after all partitions were idle, the one that receives a burst first does not make the rows of the others late. Fails
// if the result depends on the order in which brokers flush the partitions of one request.
TEST(SourceWatermark, waits_for_all_partitions_when_a_source_resumes) {
  SourceWatermark watermarks(1s);
  watermarks.add(0, 100 * kSecond);
  watermarks.add(0, 100 * kSecond);
  const auto confirm_end = [&](size_t partition, Duration from) {
    watermarks[partition].set_log_end_confirmed(at(from));
    watermarks[partition].set_log_end_confirmed(at(from + 1s));
  };
  confirm_end(0, 0s);
  confirm_end(1, 0s);
  EXPECT_EQ(watermarks.advance(), 100 * kSecond);
  watermarks[0].on_records_read();
  watermarks[0].observe(900 * kSecond);
  EXPECT_EQ(watermarks.advance(), 100 * kSecond);
  confirm_end(1, 2s);
  EXPECT_EQ(watermarks.advance(), 900 * kSecond) << "the second partition has stayed idle";
}

// Property: the watermark stalls while a leader is unavailable, and advances by at most a second when it returns. Fails if a
// network outage is mistaken for an idle source.
TEST(SourceWatermark, stalls_while_a_leader_is_unavailable) {
  SourceWatermark watermarks(1s);
  watermarks.add(0);
  watermarks.add(0);
  watermarks[0].observe(100 * kSecond);
  watermarks[1].observe(100 * kSecond);
  const auto hear = [&](size_t partition, Duration from, Duration to) {
    for (Duration time = from; time <= to; time += 500ms) {
      watermarks[partition].set_log_end_confirmed(at(time));
      watermarks.advance();
    }
  };
  hear(0, 0s, 2s);
  hear(1, 0s, 2s);
  const TimestampUs before = watermarks.watermark();
  hear(0, 2s, 30s);  // partition 1 has no leader
  EXPECT_EQ(watermarks.watermark(), before);
  watermarks[1].set_log_end_confirmed(at(30s));
  EXPECT_EQ(watermarks.advance(), before + kSecond);
  // A partition that resumes with older rows does not lower the watermark, and its rows are judged by its own watermark.
  watermarks[1].on_records_read();
  EXPECT_FALSE(watermarks[1].observe(100 * kSecond));
  EXPECT_EQ(watermarks.advance(), before + kSecond);
}

}  // namespace
}  // namespace weir::streams
