#include "weir/streams/source/source_watermark.h"

#include <gtest/gtest.h>

namespace weir::streams {
namespace {

// A source with a delay of 5 seconds. Times are in seconds since the start of the job.
struct TimedSource {
  static constexpr int64_t kStart = 1'700'000'000;
  static constexpr int64_t kUsPerSecond = 1'000'000;
  static TimestampUs us(int64_t time) { return (kStart + time) * kUsPerSecond; }
  static int64_t seconds(TimestampUs time) { return time == kNoTime ? kNoTime : time / kUsPerSecond - kStart; }

  explicit TimedSource(size_t partitions, std::optional<int64_t> timeout_us = {})
      : source(5 * kUsPerSecond, timeout_us), reachable(partitions) {
    for (size_t i = 0; i < partitions; ++i) source.add(PartitionIndex(static_cast<int32_t>(i)));
  }

  MonoTime mono() const { return MonoTime{} + now * 1s; }
  void read(size_t partition, int64_t time, int64_t written) {
    source[partition].on_records_read(mono());
    source[partition].observe(us(time), us(written), us(now));
  }
  void advance() { source.advance({.wall = us(now), .now = mono(), .are_producers_delayed = has_failed_broker}); }
  void confirm_ends() {
    for (size_t i = 0; i < reachable; ++i) {
      source[i].end_backlog();
      source[i].set_log_end_confirmed(mono());
    }
    advance();
  }
  void send(size_t partition, int64_t time) {
    read(partition, time, std::max(time, now));
    confirm_ends();
  }
  void wait(int64_t duration) {
    for (int64_t i = 0; i < duration; ++i) {
      ++now;
      confirm_ends();
    }
  }
  const SourceTime& view() const { return source.time(IdleDefault::kLong); }
  int64_t watermark() const { return seconds(view().watermark); }
  int64_t clock(IdleDefault reader = IdleDefault::kLong) const { return seconds(source.time(reader).idle_clock); }

  SourceWatermark source;
  size_t reachable;  // the leaders of the other partitions do not respond
  int64_t now = 0;
  bool has_failed_broker = false;
};

// Property: each reader waits for its own timeout; then only the idle clock advances, and a record makes all partitions active.
// Fails if silence advances the watermark, or if the first partition of a burst makes the others late.
TEST(SourceWatermark, stops_when_all_partitions_are_idle) {
  TimedSource at(2);
  at.send(0, -600);
  EXPECT_EQ(at.watermark(), kNoTime);
  at.send(1, -700);
  at.wait(59);
  EXPECT_EQ(at.clock(), -705);
  EXPECT_EQ(at.view().partition, 1);
  EXPECT_EQ(at.clock(IdleDefault::kShort), -605 + 58);
  EXPECT_EQ(at.clock(IdleDefault::kAlert), -605 + 58);
  at.wait(121);
  EXPECT_EQ(at.watermark(), -605);
  EXPECT_EQ(at.clock(), -605 + 179);
  at.send(0, -100);
  at.wait(30);
  at.send(0, -90);
  EXPECT_EQ(at.clock(), -605);
  at.wait(30);
  EXPECT_EQ(at.clock(), -95);
}

// Property: with 'never' only alerts continue, and the partition that views wait for is named. Fails if it has no time and is
// therefore overlooked.
TEST(SourceWatermark, never_idle) {
  TimedSource at(2, kNeverIdleUs);
  at.send(0, -4000);
  at.wait(59);
  EXPECT_FALSE(at.view().is_stalled);
  EXPECT_EQ(at.clock(IdleDefault::kAlert), kNoTime);
  at.send(0, 0);
  at.wait(100);
  EXPECT_EQ(at.clock(), kNoTime);
  EXPECT_EQ(at.clock(IdleDefault::kAlert), 94);
  EXPECT_TRUE(at.view().is_stalled);
  EXPECT_EQ(at.view().partition, 1);
}

// Property: a new job does not wait a minute for empty and old partitions, unless the option says so. Fails if a backfill is
// delayed, or if a recent record with an old event time counts as old.
TEST(SourceWatermark, a_new_job_skips_dormant_partitions) {
  const auto is_idle_soon = [](int64_t written, std::optional<int64_t> timeout_us) {
    TimedSource at(2, timeout_us);
    at.read(0, -600, written);
    at.wait(2);
    return at.view().is_idle;
  };
  EXPECT_TRUE(is_idle_soon(-61, {}));
  EXPECT_FALSE(is_idle_soon(-30, {}));
  EXPECT_FALSE(is_idle_soon(-61, 60'000'000));
}

// Property: a fast clock moves no time, unless its partition has no other. Fails if future times are trusted, if they are clamped
// to now beside a delayed stream, or if they stall the watermark.
TEST(SourceWatermark, is_bounded_by_the_clock_of_the_node) {
  TimedSource at(1);
  at.send(0, 1800);
  at.send(0, -300);
  at.send(0, 1800);
  at.read(0, -100, -200);  // ahead of its record's timestamp
  at.send(0, -299);
  EXPECT_EQ(at.watermark(), -304);
  at.send(0, 9);
  EXPECT_EQ(at.watermark(), -5);
  for (int i = 0; i < 8; ++i) {
    at.wait(10);
    at.send(0, at.now + 1800);
  }
  EXPECT_EQ(at.watermark(), 75);
}

// Property: a time that was in the future when it was written does not make the rest of a backlog late, and an old one cannot
// stall it. Fails if a backlog advances by its newest time, or if a busy partition is a backlog forever.
TEST(SourceWatermark, a_backlog_advances_by_its_oldest_times) {
  TimedSource at(1);
  at.read(0, -18'200, -18'200);
  for (int64_t time = -20'000; time < -17'000; ++time) {
    at.read(0, time, time);
    at.advance();
    ASSERT_LT(at.watermark(), time);
  }
  EXPECT_GT(at.watermark(), -19'000);
  at.read(0, -100, -100);
  at.source[0].set_position(Offset(10), Offset(20), TimedSource::us(0));
  at.advance();
  EXPECT_EQ(at.watermark(), -3705);
  at.source[0].set_position(Offset(20), Offset(30), TimedSource::us(0));
  at.advance();
  EXPECT_EQ(at.watermark(), -105);
}

// Property: an outage suspends the silence without ending it. Fails if it counts as silence, or restarts the idle clock.
TEST(SourceWatermark, an_outage_is_not_silence) {
  TimedSource at(2);
  at.send(0, 0);
  at.wait(100);
  at.reachable = 1;
  at.wait(100);
  EXPECT_EQ(at.clock(), 94);
  EXPECT_FALSE(at.source.is_current());
  at.reachable = 2;
  at.has_failed_broker = true;
  at.wait(30);
  EXPECT_FALSE(at.view().is_idle);
  at.has_failed_broker = false;
  at.wait(2);
  EXPECT_EQ(at.clock(), 95);
}

// Property: the silence before a restart counts for the idle clock only. Fails if a restart postpones a ttl, or closes windows.
TEST(SourceWatermark, restores_the_idle_clock) {
  TimedSource at(1);
  at.source[0].restore(TimedSource::us(-5000));
  at.source.restore({.clock = TimedSource::us(-3005), .newest = TimedSource::us(-5000), .at = TimedSource::us(-1000)});
  at.wait(60);
  EXPECT_EQ(at.clock(), -5005);
  EXPECT_EQ(at.source.stored_clock(IdleDefault::kLong), TimedSource::us(-3005));
  at.wait(1);
  EXPECT_EQ(at.clock(), -3005 + 1060);
  EXPECT_EQ(at.watermark(), -5005);
}

}  // namespace
}  // namespace weir::streams
