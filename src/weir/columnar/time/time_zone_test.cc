#include "weir/columnar/time/time_zone.h"

#include <gtest/gtest.h>

#include <string_view>

#include "weir/base/prng.h"
#include "weir/columnar/expression/expression.h"
#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/columnar/time/time_text.h"

namespace weir::columnar {
namespace {

std::string utc_text_of_local(const TimeZone& zone, std::string_view local) {
  return iso_text(zone.to_utc(*parse_timestamp(local)));
}

// Property: a name is found in any case, its canonical spelling is found again, and no path reaches the file system.
TEST(TimeZone, finds_names_but_no_files) {
  EXPECT_EQ(TimeZone::find("aMERICA/new_york")->name(), "America/New_York");
  for (const std::string_view name : {"Asia/Kolkata", "utc", "cest", "UTC+2", "-05:30", "<-03>+03"}) {
    const TimeZone zone = *TimeZone::find(name);
    EXPECT_EQ(TimeZone::find_setting(zone.name())->to_local(0), zone.to_local(0)) << name;
  }
  EXPECT_EQ(TimeZone::find("UTC+2")->to_local(0), -2 * detail::kHourUs);
  EXPECT_TRUE(TimeZone::find("CET")->is_fixed());
  for (const std::string_view name :
       {"", "Europe", "Europe/Atlantis", "/usr/share/zoneinfo/Europe/Berlin", "Asia/../Europe/Berlin", "localtime",
        "posix/Europe/Berlin", "zone.tab", "UTC+", "UTC+168", "<UTC+1"})
    EXPECT_FALSE(TimeZone::find(name)) << name;
}

// Property: a skipped local time moves forward, and a repeated one is the later moment, as in PostgreSQL.
TEST(TimeZone, resolves_gaps_and_overlaps) {
  const TimeZone berlin = *TimeZone::find("Europe/Berlin");
  EXPECT_EQ(utc_text_of_local(berlin, "2026-03-29 02:30"), "2026-03-29T01:30:00Z");
  EXPECT_EQ(utc_text_of_local(berlin, "2026-10-25 01:59:59.5"), "2026-10-24T23:59:59.5Z");
  EXPECT_EQ(utc_text_of_local(berlin, "2026-10-25 02:30"), "2026-10-25T01:30:00Z");
  EXPECT_EQ(utc_text_of_local(berlin, "9999-07-01 12:00"), "9999-07-01T10:00:00Z");
  const ZonePeriod summer = berlin.period_at(*parse_timestamptz("2026-03-29T01:00:00Z"));
  EXPECT_EQ(iso_text(summer.begin) + iso_text(summer.end), "2026-03-29T01:00:00Z2026-10-25T01:00:00Z");
}

// Property: the cache never changes a result, whatever was converted before. Fails if a period is too long, or if the cache
// decides an overlap. Apia skipped a whole day in 2011, and Lord Howe shifts by half an hour.
TEST(TimeZone, converter_agrees_with_the_zone) {
  Prng random(39);
  for (const std::string_view name : {"Europe/Berlin", "Pacific/Apia", "Australia/Lord_Howe", "Asia/Tokyo", "UTC-3"}) {
    const TimeZone zone = *TimeZone::find(name);
    ZoneConverter converter(zone);
    for (int i = 0; i < 300; ++i) {
      const int64_t day = static_cast<int64_t>(random.below(i % 10 == 0 ? 300'000 : 60'000)) - 35'000;
      const ZonePeriod period = zone.period_at(day * detail::kDayUs);
      const int64_t edge = period.end == INT64_MAX ? 0 : period.end;
      for (int j = 0; j < 20; ++j) {
        const int64_t time = edge + (static_cast<int64_t>(random.below(200)) - 100) * 30 * detail::kMinuteUs - j % 2;
        ASSERT_EQ(converter.to_local(time), zone.to_local(time)) << name << " " << iso_text(time);
        ASSERT_EQ(converter.to_utc(time), zone.to_utc(time)) << name << " " << iso_text(time);
      }
    }
  }
}

// Property: a call keeps the zone in which it was bound, also when it is evaluated or rewritten in another one. Fails if the
// expression of a stored view takes on the zone of a query that reads the view.
TEST(TimeZone, calls_keep_the_zone_of_their_statement) {
  const ExpressionPtr column = make_column(0, {TypeKind::kTimestamptz}, "at");
  const ExpressionPtr moment = make_literal({{TypeKind::kTimestamptz}, *parse_timestamptz("2026-06-30T23:00:00Z")});
  const ExpressionPtr stored = *make_cast(column, {TypeKind::kDate});
  ExpressionPtr ad_hoc;
  {
    const ZoneContext tokyo{.zone = *TimeZone::find("Asia/Tokyo")};
    const TimeZoneScope scope(tokyo);
    EXPECT_EQ(text_of(*constant(*stored->substitute({moment}))), "2026-06-30");
    ASSERT_TRUE(make_call("+", {column, make_literal({{TypeKind::kInterval}, Interval{.microseconds = 1}})}));
    EXPECT_FALSE(scope.was_used());
    ad_hoc = *make_cast(column, {TypeKind::kDate});
    EXPECT_TRUE(scope.was_used());
  }
  EXPECT_EQ(text_of(*constant(*ad_hoc->substitute({moment}))), "2026-07-01");
  EXPECT_EQ(stored->text(), "at::date");
  EXPECT_NE(ad_hoc->text(), stored->text());
  EXPECT_NE(ad_hoc->function(), stored->function());
}

}  // namespace
}  // namespace weir::columnar
