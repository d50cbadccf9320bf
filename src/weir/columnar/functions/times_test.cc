// The expected values are those of PostgreSQL 15 with TimeZone UTC.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/columnar/expression/expression_fixture_test.h"

namespace weir::columnar::testing {
namespace {

using ::testing::HasSubstr;
using enum TypeKind;

ExpressionPtr date(const char* text) { return typed(kDate, text); }
ExpressionPtr moment(const char* text) { return typed(kTimestamptz, text); }
ExpressionPtr local(const char* text) { return typed(kTimestamp, text); }
ExpressionPtr span(const char* text) { return typed(kInterval, text); }
std::string type_of(const ExpressionPtr& value) { return name_of(value->type()); }

// Property: months are added before days and days before time, clamped to the end of a short month. Fails if a month counts as 30
// days, or if February 29 plus a year is March 1.
TEST(Times, arithmetic) {
  EXPECT_EQ(result(call("+", {local("2024-01-31 10:00"), span("1 month")})), "2024-02-29 10:00:00");
  EXPECT_EQ(result(call("+", {local("2024-02-29"), span("1 year -1 day")})), "2025-02-27 00:00:00");
  EXPECT_EQ(result(call("-", {moment("2026-03-31 00:30Z"), span("1 mon 01:00")})), "2026-02-27 23:30:00+00");
  EXPECT_EQ(result(call("+", {date("2026-12-18"), integer(14)})), "2027-01-01");
  EXPECT_EQ(result(call("+", {date("2026-12-18"), span("36 hours")})), "2026-12-19 12:00:00");
  EXPECT_EQ(result(call("-", {date("2026-12-18"), date("2026-01-01")})), "351");
  EXPECT_EQ(result(call("-", {moment("2026-12-18 06:00Z"), moment("2026-12-20 07:30:00.5Z")})), "-2 days -01:30:00.5");
  EXPECT_EQ(result(call("-", {moment("2026-12-18 06:00Z"), date("2026-12-01")})), "17 days 06:00:00");
  EXPECT_EQ(result(call("+", {span("1 mon 3 days"), span("2 mons -04:00")})), "3 mons 3 days -04:00:00");
  EXPECT_EQ(result(call("*", {span("1 mon 1 day 01:00"), decimal("1.5")})), "1 mon 16 days 13:30:00");
  EXPECT_EQ(result(call("/", {span("1 year"), integer(7)})), "1 mon 21 days 10:17:08.5344");
  EXPECT_EQ(result(call("-", {span("1 day -02:00")})), "-1 days +02:00:00");
  EXPECT_EQ(result(call("age", {moment("2026-03-01"), moment("2024-01-31 12:00")})), "2 years 1 mon 12:00:00");
  EXPECT_EQ(result(call("age", {local("2024-01-31"), local("2026-03-01")})), "-2 years -1 mons -1 days");
}

// Property: an out-of-range result is a row error in PostgreSQL's wording. Fails if a value wraps around.
TEST(Times, ranges) {
  EXPECT_EQ(result(call("/", {span("1 day"), integer(0)})), "!division by zero");
  EXPECT_EQ(result(call("*", {span("2000000000 days"), integer(2)})), "!interval out of range");
  EXPECT_EQ(result(call("+", {span("2147483647 days"), span("1 day")})), "!interval out of range");
  EXPECT_EQ(result(call("+", {local("290000-01-01"), span("9000 years")})), "!timestamp out of range");
  EXPECT_EQ(result(call("+", {date("5874897-12-31"), integer(2147483647)})), "!date out of range");
  EXPECT_EQ(result(call("=", {date("5874897-12-31"), local("2026-01-01")})), "!date out of range for timestamp");
  EXPECT_EQ(result(call("make_date", {integer(2026), integer(2), integer(30)})), "!date field value out of range: 2026-02-30");
}

// Property: dates and timestamps of all types compare by their instant in UTC. Fails if days are compared with microseconds.
TEST(Times, comparison) {
  EXPECT_EQ(result(call("<", {date("2026-12-18"), moment("2026-12-18 00:00:00.000001Z")})), "t");
  EXPECT_EQ(result(call("=", {local("2026-12-18 01:00"), moment("2026-12-18 02:00+01")})), "t");
  EXPECT_EQ(result(call(">=", {date("2026-12-18"), local("2026-12-18 01:00")})), "f");
  EXPECT_EQ(result(call("=", {span("1 mon"), span("30 days")})), "t");
  EXPECT_EQ(result(call(">", {moment("2026-12-18 06:00Z"), quoted("2026-12-18")})), "t");
  EXPECT_EQ(result(call("greatest", {date("2026-12-18"), date("2026-12-19")})), "2026-12-19");
}

// Property: operators and their result types are exactly PostgreSQL's. Fails if a date plus an interval is a date.
TEST(Times, types) {
  EXPECT_EQ(type_of(call("+", {date("2026-12-18"), span("1 day")})), "timestamp without time zone");
  EXPECT_EQ(type_of(call("date_trunc", {quoted("month"), date("2026-12-18")})), "timestamp with time zone");
  EXPECT_EQ(type_of(call("extract", {quoted("epoch"), moment("2026-12-18")})), "numeric");
  EXPECT_EQ(error_of("+", {date("2026-12-18"), date("2026-12-18")}), "operator does not exist: date + date");
  EXPECT_EQ(error_of("+", {moment("2026-12-18"), integer(1)}), "operator does not exist: timestamp with time zone + integer");
}

// Property: every way of reading the current time is rejected, with a hint.
TEST(Times, rejects_the_current_time) {
  EXPECT_THAT(error_of("now", {}), HasSubstr("column of the event"));
  EXPECT_THAT(error_of("age", {moment("2026-12-18")}), HasSubstr("column of the event"));
  EXPECT_THAT(error_of(">", {moment("2026-12-18"), quoted("today")}), HasSubstr("use a column or now()"));
  EXPECT_EQ(result(call("+", {local("epoch"), span("1 day")})), "1970-01-02 00:00:00");
}

struct PartRow {
  const char* unit;
  const char* of_moment;    // 2026-12-18 06:08:59.123456
  const char* of_old;       // 0044-03-15 23:59:59.5 BC, as a timestamp
  const char* of_interval;  // 14 years 5 months 40 days 30:08:59.123456
};
constexpr PartRow kParts[] = {
    {"microseconds", "59123456", "59500000", "59123456"},
    {"milliseconds", "59123.456", "59500.000", "59123.456"},
    {"second", "59.123456", "59.500000", "59.123456"},
    {"minute", "8", "59", "8"},
    {"hour", "6", "23", "30"},
    {"day", "18", "15", "40"},
    {"week", "51", "11", nullptr},
    {"month", "12", "3", "5"},
    {"quarter", "4", "1", "2"},
    {"year", "2026", "-44", "14"},
    {"decade", "202", "-5", "1"},
    {"century", "21", "-1", "0"},
    {"millennium", "3", "-1", "0"},
    {"epoch", "1797574139.123456", "-63517737600.500000", "458330939.123456"},
    {"dow", "5", "5", nullptr},
    {"isodow", "5", "5", nullptr},
    {"doy", "352", "74", nullptr},
    {"isoyear", "2026", "-44", nullptr},
    {"timezone_hour", "0", nullptr, nullptr},
};

// Property: extract returns PostgreSQL's value and scale, and rejects unsupported fields. Fails at year boundaries, for BC dates,
// and for weeks that belong to another year.
TEST(Times, extract) {
  const auto check = [](const char* unit, const ExpressionPtr& value, const char* expected) {
    if (expected == nullptr)
      EXPECT_THAT(error_of("extract", {quoted(unit), value}), HasSubstr("not supported for type")) << unit;
    else
      EXPECT_EQ(result(call("extract", {quoted(unit), value})), expected) << unit;
  };
  for (const PartRow& row : kParts) {
    check(row.unit, moment("2026-12-18 06:08:59.123456Z"), row.of_moment);
    check(row.unit, local("0044-03-15 23:59:59.5 BC"), row.of_old);
    check(row.unit, span("14 years 5 months 40 days 30:08:59.123456"), row.of_interval);
  }
  check("isoyear", date("2027-01-03"), "2026");
  check("week", date("2027-01-03"), "53");
  check("epoch", date("2026-12-18"), "1797552000");
  check("hour", date("2026-12-18"), nullptr);
  EXPECT_EQ(result(call("date_part", {quoted("hour"), date("2026-12-18")})), "0");
  EXPECT_EQ(result(call("date_part", {quoted("Epoch"), moment("2026-12-18 06:08:59.5Z")})), "1797574139.5");
}

// Property: a timestamp is truncated to the start of its unit, also before 1970 and BC. Fails if it is rounded toward zero.
TEST(Times, trunc_and_bin) {
  const auto cut = [](const char* unit, const ExpressionPtr& value) { return result(call("date_trunc", {quoted(unit), value})); };
  EXPECT_EQ(cut("milliseconds", local("1969-12-31 23:59:59.999999")), "1969-12-31 23:59:59.999");
  EXPECT_EQ(cut("hour", moment("1969-12-31 23:59:59Z")), "1969-12-31 23:00:00+00");
  EXPECT_EQ(cut("week", moment("2027-01-03 12:00Z")), "2026-12-28 00:00:00+00");
  EXPECT_EQ(cut("quarter", local("2026-12-18 06:00")), "2026-10-01 00:00:00");
  EXPECT_EQ(cut("decade", local("2026-12-18")), "2020-01-01 00:00:00");
  EXPECT_EQ(cut("century", local("2000-12-18")), "1901-01-01 00:00:00");
  EXPECT_EQ(cut("century", local("0044-03-15 BC")), "0100-01-01 00:00:00 BC");
  EXPECT_EQ(cut("hour", span("3 days 02:47:33")), "3 days 02:00:00");
  EXPECT_EQ(cut("quarter", span("14 months 3 days")), "1 year");
  EXPECT_EQ(result(call("date_bin", {span("15 minutes"), moment("2026-12-18 06:08:59Z"), moment("2001-01-01 00:02:30Z")})),
            "2026-12-18 06:02:30+00");
  EXPECT_EQ(result(call("date_bin", {span("1 day"), local("1999-12-31 06:00"), local("2000-01-01")})), "1999-12-31 00:00:00");
  EXPECT_THAT(result(call("date_bin", {span("1 mon"), local("1999-12-31"), local("2000-01-01")})), HasSubstr("months or years"));
}

// Property: to_char matches PostgreSQL. Fails if the prefix of a longer pattern is matched first.
TEST(Times, to_char) {
  const auto written = [](const ExpressionPtr& at, const char* pattern) {
    return result(call("to_char", {at, quoted(pattern)}));
  };
  const ExpressionPtr at = moment("2026-03-07 09:08:05.012345Z");
  EXPECT_EQ(written(at, "YYYY-MM-DD HH24:MI:SS.MS US TZ"), "2026-03-07 09:08:05.012 012345 UTC");
  EXPECT_EQ(written(at, "Mon MON mon|Month|FMMonth FMDay FMDDth Q IYYY-IW D ID DDD"),
            "Mar MAR mar|March    |March Saturday 7th 1 2026-10 7 6 066");
  EXPECT_EQ(written(at, "hh12:mi am, \"at\" yyyy"), "09:08 am, at 2026");
  EXPECT_EQ(written(local("0044-03-07 21:00 BC"), "FMDD.FMMM.YYYY BC HH PM TZ"), "7.3.0044 BC 09 PM ");
  EXPECT_EQ(written(at, ""), "-");
}

// Property: an unknown unit or time zone fails the query instead of each row.
TEST(Times, units_and_zones_are_checked_at_bind_time) {
  const ExpressionPtr at = make_column(0, {kTimestamptz}, "at");
  EXPECT_EQ(error_of("date_trunc", {quoted("moth"), at}), "unit \"moth\" not recognized for type timestamp with time zone");
  EXPECT_THAT(error_of("at time zone", {at, quoted("Europe/Warszawa")}), HasSubstr("not recognized"));
  EXPECT_EQ(call("date_trunc", {quoted("hour"), at})->text(), "date_trunc('hour', at)");
  const Batch batch = batch_of({column_of({kTimestamptz}, {"2026-12-18 06:08:59Z", nullptr})});
  EXPECT_THAT(results(call("at time zone", {at, span("2 hours")}), batch), ::testing::ElementsAre("2026-12-18 08:08:59", "-"));
  EXPECT_THAT(results(call("at time zone", {at, quoted("UTC")}), batch), ::testing::ElementsAre("2026-12-18 06:08:59", "-"));
}

}  // namespace
}  // namespace weir::columnar::testing
