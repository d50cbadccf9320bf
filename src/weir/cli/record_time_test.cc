#include "weir/cli/record_time.h"

#include <gtest/gtest.h>

namespace weir::cli {
namespace {

// Property: a record that retention would delete at once gets a warning with the likely intended timestamp; a current record gets
// none. Fails if seconds are silently stored as a time in 1970.
TEST(RecordTime, warns_of_expired_and_wrong_unit_timestamps) {
  constexpr TimestampMs kNoon = 1'797'565'654'467;
  constexpr int64_t kWeekMs = 604'800'000;
  EXPECT_FALSE(timestamp_warning(kNoon, kNoon, kWeekMs));
  EXPECT_FALSE(timestamp_warning(kNoon - 2 * kWeekMs, kNoon, std::nullopt));
  EXPECT_EQ(timestamp_warning(kNoon - 2 * kWeekMs, kNoon, kWeekMs),
            "its timestamp 1796356054467 is 2026-12-04T03:47:34.467Z: the topic's retention is 7 days, so the record will be "
            "deleted soon");
  EXPECT_EQ(
      timestamp_warning(1'797'565'654'467'000, kNoon, kWeekMs),
      "its timestamp 1797565654467000 is out of range\ntimestamps are in milliseconds since 1970; did you mean 1797565654467, "
      "2026-12-18T03:47:34.467Z?");
  EXPECT_EQ(time_retention_ms({{"cleanup.policy", "delete"}, {"retention.ms", "5"}}), 5);
  EXPECT_FALSE(time_retention_ms({{"cleanup.policy", "compact"}, {"retention.ms", "5"}}));
  EXPECT_FALSE(time_retention_ms({{"cleanup.policy", "delete"}, {"retention.ms", "-1"}}));
}

}  // namespace
}  // namespace weir::cli
