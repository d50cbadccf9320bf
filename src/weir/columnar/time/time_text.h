// Dates and times as text: ISO 8601 and PostgreSQL's forms in, PostgreSQL's ISO style out. Microseconds, proleptic Gregorian
// calendar.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/columnar/type.h"

namespace weir::columnar {

// "2026-03-29", also "Mar 29, 2026" and "3/29/2026".
std::optional<int32_t> parse_date(std::string_view text);
// "2026-03-29 01:30:00.5", with a T too; a zone is ignored, as PostgreSQL does.
std::optional<int64_t> parse_timestamp(std::string_view text);
// With an offset (Z, +02, +02:00, +0200); without one it is UTC.
std::optional<TimestampUs> parse_timestamptz(std::string_view text);
// Whether a text that none of these takes looks like a time: 30 February, 25:00.
bool is_time_out_of_range(std::string_view text);
// "20 seconds", "1 day 02:03:04", "2 months ago", "P1DT2H".
std::optional<Interval> parse_interval(std::string_view text);

std::string date_text(int32_t days);
std::string timestamp_text(int64_t microseconds);
std::string timestamptz_text(TimestampUs microseconds);  // in UTC: "2026-03-29 01:30:00+00"
std::string iso_text(TimestampUs microseconds);          // "2026-03-29T01:30:00Z"
std::string interval_text(const Interval& interval);

}  // namespace weir::columnar
