#include "weir/columnar/time/time_text.h"

#include <gtest/gtest.h>

#include "weir/base/prng.h"

namespace weir::columnar {
namespace {

std::string shown(std::optional<TimestampUs> time) { return time ? iso_text(*time) : "rejected"; }
std::string shown(const std::optional<Interval>& interval) { return interval ? interval_text(*interval) : "rejected"; }

// Property: the common formats parse to the same instant, and invalid timestamps are rejected. Fails if an offset is added
// instead of subtracted, or if February 30 becomes March 2.
TEST(TimeText, parses_timestamps) {
  for (const char* text :
       {"2026-12-18T06:08:59.123Z", "2026-12-18 06:08:59.123+00", "2026-12-18T07:08:59.123+01:00", "2026-12-18 06:08:59.123",
        "2026-12-17T20:38:59.123-0930", " 2026-12-18t06:08:59.123000000 UTC ", "20261218T060859.123Z"}) {
    EXPECT_EQ(shown(parse_timestamptz(text)), "2026-12-18T06:08:59.123Z") << text;
  }
  EXPECT_EQ(shown(parse_timestamptz("2026-03-29")), "2026-03-29T00:00:00Z");
  EXPECT_EQ(shown(parse_timestamptz("2016-12-31T23:59:60Z")), "2017-01-01T00:00:00Z");
  EXPECT_EQ(shown(parse_timestamptz("1969-12-31T23:59:59.999999Z")), "1969-12-31T23:59:59.999999Z");
  EXPECT_EQ(shown(parse_timestamptz("2026-01-01T00:00:00.9999999Z")), "2026-01-01T00:00:01Z");
  EXPECT_EQ(parse_timestamp("2026-03-29 01:30:00+05"), parse_timestamp("2026-03-29T01:30"));
  for (const char* text :
       {"", "now", "2026", "2026-02-30T00:00:00Z", "2026-13-01T00:00:00Z", "2026-00-01", "0000-01-01", "2026-01-01T25:00:00Z",
        "2026-01-01T24:00:01Z", "2026-01-01T00:60:00Z", "2026-01-01T00:00:00.Z", "2026-01-01T00:00:00X", "2026-01-01T00:00:00Z1",
        "2026-01-0/T00:00:00Z", "2026-01-01T", "26-01-01", "300000-01-01", "2026-01-01T00:00:00+17"}) {
    EXPECT_EQ(shown(parse_timestamptz(text)), "rejected") << text;
  }
}

// Property: the fast path agrees with the general parser, which a leading space selects. Fails if it reuses the previous date
// for a different or invalid one.
TEST(TimeText, fast_path_agrees_with_the_general_parser) {
  constexpr std::string_view kCharacters = "0123456789 T-:.x";
  Prng random(58);
  for (int i = 0; i < 5000; ++i) {
    std::string text = "2024-02-29 23:08:59.123";
    text[random.below(text.size())] = kCharacters[random.below(kCharacters.size())];
    for (int pass = 0; pass < 2; ++pass) ASSERT_EQ(parse_timestamp(text), parse_timestamp(" " + text)) << text;
  }
}

// Property: every day within 60,000 days of 1970, and a sample of distant ones, survives a round trip. Fails at leap years,
// century boundaries and BC dates.
TEST(TimeText, dates_round_trip) {
  for (int32_t days = -60'000; days < 60'000; ++days) ASSERT_EQ(parse_date(date_text(days)), days) << date_text(days);
  for (int32_t days = -2'400'000; days < 2'000'000'000; days += 1'000'003)
    ASSERT_EQ(parse_date(date_text(days)), days) << date_text(days);
  EXPECT_EQ(date_text(0), "1970-01-01");
  EXPECT_EQ(date_text(-719'163), "0001-12-31 BC");
  EXPECT_EQ(timestamptz_text(-1), "1969-12-31 23:59:59.999999+00");
}

// Property: intervals are parsed and formatted as in PostgreSQL 15.
TEST(TimeText, intervals) {
  const std::pair<const char*, const char*> rows[] = {{"20 seconds", "00:00:20"},
                                                      {"1 day 02:03:04", "1 day 02:03:04"},
                                                      {"2 months ago", "-2 mons"},
                                                      {"P1DT2H", "1 day 02:00:00"},
                                                      {"1.5 hours", "01:30:00"},
                                                      {"-1 day 02:03", "-1 days +02:03:00"},
                                                      {"1 year -2 mons", "10 mons"},
                                                      {"1.5 months", "1 mon 15 days"},
                                                      {"0", "00:00:00"},
                                                      {"1h30m", "01:30:00"},
                                                      {"1-2", "1 year 2 mons"},
                                                      {"3 4:05:06", "3 days 04:05:06"},
                                                      {"04:05.6", "00:04:05.6"},
                                                      {"1 week", "7 days"},
                                                      {"100 milliseconds", "00:00:00.1"},
                                                      {"-00:00:00.5", "-00:00:00.5"},
                                                      {"P1Y2M3DT4H5M6.7S", "1 year 2 mons 3 days 04:05:06.7"}};
  for (const auto& [text, expected] : rows) EXPECT_EQ(shown(parse_interval(text)), expected) << text;
  for (const char* text : {"", "day", "1 dya", "P", "PT", "P1H", "1 day ago 1 day", "1:2:3:4", "ago", "1..5 hours",
                           "99999999999999999999 days", "3000000000 days", "1 2"}) {
    EXPECT_EQ(shown(parse_interval(text)), "rejected") << text;
  }
}

}  // namespace
}  // namespace weir::columnar
