#include "weir/sql/planner/scan_range.h"

#include <gtest/gtest.h>

namespace weir::sql {
namespace {

// "partition offset..end since" for the source `e`, with the start in seconds before now(), and "latest N" for a limit.
std::string scanned_part(std::string_view query) {
  constexpr int64_t kNowSeconds = 1'700'000'000;
  Catalog catalog;
  const auto prepared = prepare(
      "CREATE SOURCE e (a int) WITH (topic = 'e'); CREATE SOURCE other (a int) WITH (topic = 'o');"
      "CREATE VIEW v AS SELECT _timestamp AS at, a FROM e",
      catalog);
  const auto select = prepare(query, catalog, nullptr, kNowSeconds * 1'000'000);
  if (!prepared || !select) return std::string((prepared ? select : prepared).error().message());
  const streams::SourceDefinition& source = std::get<CreateSource>(prepared->front().what).source;
  const SourceScan scan = plan_source_scans(std::get<SelectRows>(select->front().what), {&source, 1}).front();
  const streams::ScanRange range = scan.bounds.range();
  const auto shown = [](const std::optional<int64_t>& value) { return value ? std::to_string(*value) : "-"; };
  return shown(range.partition) + " " + shown(range.offset) + ".." + shown(range.end) + " " +
         shown(range.since_ms.transform([&](int64_t ms) { return kNowSeconds - ms / 1000; })) +
         (scan.latest ? " latest " + std::to_string(scan.latest->nth_time.offset + 1) : "");
}

// Property: the scan skips only records that WHERE excludes. Fails if a bound is taken from one side of OR, or is rounded past
// matching rows.
TEST(ScanRanges, conditions_limit_the_range) {
  const auto part_of = [](const std::string& where) { return scanned_part("SELECT a FROM e WHERE " + where); };
  EXPECT_EQ(part_of("_partition = 3 AND _offset >= 100 AND a > 1"), "3 100..- -");
  EXPECT_EQ(part_of("100 < _offset AND _offset BETWEEN 50 AND 200"), "- 101..201 -");
  EXPECT_EQ(part_of("_timestamp > now() - INTERVAL '1 minute' AND _timestamp < now()"), "- -..- 60");
  EXPECT_EQ(part_of("_timestamp + INTERVAL '1 minute' > now() AND random() < 0.5"), "- -..- 60");
  EXPECT_EQ(part_of("_timestamp > now() OR _timestamp IS NULL"), "- -..- -");
  EXPECT_EQ(part_of("_offset IN (7, 20) OR _offset = 30"), "- 7..31 -");
  EXPECT_EQ(part_of("_partition = 3 OR _offset > 7"), "- -..- -");
  EXPECT_EQ(part_of("_offset > 10.5 AND _offset > a AND NOT _partition = 1 AND _offset <= 19"), "- 11..20 -");
  EXPECT_EQ(part_of("_offset > 9 AND _offset < 3"), "- -..0 -");
}

// Property: a bound reaches the source through every step that keeps the rows of other records the same, and through no other.
TEST(ScanRanges, follow_the_plan) {
  const auto part_of = [](const std::string& from) {
    return scanned_part("SELECT * FROM (" + from + ") AS q WHERE at > now() - INTERVAL '1 minute'");
  };
  EXPECT_EQ(part_of("WITH r AS (SELECT * FROM v) SELECT at FROM r JOIN other USING (a)"), "- -..- 60");
  EXPECT_EQ(part_of("SELECT at FROM v LEFT JOIN other USING (a)"), "- -..- 60");
  EXPECT_EQ(part_of("SELECT date_trunc('hour', at) AS at, sum(a) / count(*) FROM v GROUP BY 1"), "- -..- 3660");
  EXPECT_EQ(
      part_of("SELECT window_end AS at, count(*) FROM HOP(e, _timestamp, INTERVAL '1 minute', INTERVAL '5 minutes') GROUP BY 1"),
      "- -..- 360");
  EXPECT_EQ(part_of("SELECT at FROM v WHERE a IN (SELECT a FROM v WHERE at > now() - INTERVAL '2 minutes')"), "- -..- 120");
  for (const char* const whole :
       {"SELECT at FROM v WHERE a IN (SELECT a FROM v)", "SELECT at, lag(a) OVER (ORDER BY at) FROM v",
        "SELECT min(at) AS at FROM v GROUP BY a", "SELECT at FROM v ORDER BY a LIMIT 3",
        "SELECT coalesce(at, now()) AS at FROM other LEFT JOIN v USING (a)",
        "SELECT window_end AS at, count(*) FROM SESSION(e, _timestamp, INTERVAL '1 minute') GROUP BY window_start, window_end"})
    EXPECT_EQ(part_of(whole), "- -..- -") << whole;
}

// Property: only a descending limit on the single occurrence of a source needs just the latest rows.
TEST(ScanRanges, latest_rows) {
  EXPECT_EQ(scanned_part("SELECT * FROM v WHERE a > 0 ORDER BY at DESC, a LIMIT 5 OFFSET 2"), "- -..- - latest 7");
  EXPECT_EQ(scanned_part("SELECT max(at) FROM v"), "- -..- - latest 1");
  EXPECT_EQ(scanned_part("SELECT * FROM v ORDER BY at LIMIT 5"), "- -..- -");
  EXPECT_EQ(scanned_part("SELECT * FROM v JOIN other USING (a) ORDER BY at DESC LIMIT 5"), "- -..- -");
  EXPECT_EQ(scanned_part("SELECT * FROM v UNION ALL SELECT * FROM v ORDER BY at DESC LIMIT 5"), "- -..- -");
}

}  // namespace
}  // namespace weir::sql
