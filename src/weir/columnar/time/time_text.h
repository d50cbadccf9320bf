// Parses and formats dates, times, timestamps and intervals. Input is ISO 8601 or one of PostgreSQL's forms; output is
// PostgreSQL's ISO style. Values have microsecond precision and use the proleptic Gregorian calendar.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/columnar/type.h"

namespace weir::columnar {

// Accepts "2026-03-29", "Mar 29, 2026" and "3/29/2026".
std::optional<int32_t> parse_date(std::string_view text);
// Accepts "2026-03-29 01:30:00.5", with a space or a T as the separator. A time zone is ignored, as in PostgreSQL.
std::optional<int64_t> parse_timestamp(std::string_view text);
// Accepts an offset (Z, +02, +02:00, +0200). The default is UTC.
std::optional<TimestampUs> parse_timestamptz(std::string_view text);
// Accepts "14:05", "14:05:06.5", "140506", "2:05 PM" and the time of a timestamp. An offset is ignored, as in PostgreSQL. Sets
// `is_out_of_range` for valid syntax with a field out of range, such as 25:00.
std::optional<int64_t> parse_time_of_day(std::string_view text, bool* is_out_of_range = nullptr);
// Whether `text` has valid syntax but a field out of range, such as February 30 or 25:00.
bool is_time_out_of_range(std::string_view text);
// Accepts forms such as "20 seconds", "1 day 02:03:04", "2 months ago" and "P1DT2H".
std::optional<Interval> parse_interval(std::string_view text);
// Accepts ISO 8601's alternative format: "P0001-02-03T04:05:06" and "P00010203T040506".
std::optional<Interval> parse_alternative_interval(std::string_view text);

std::string date_text(int32_t days);
std::string time_of_day_text(int64_t microseconds);  // since midnight, up to and including 24:00:00: "14:05:06.5"
std::string timestamp_text(int64_t microseconds);
std::string timestamptz_text(TimestampUs microseconds);  // in the session zone: "2026-03-29 01:30:00+00"
std::string iso_text(TimestampUs microseconds);          // "2026-03-29T01:30:00Z"
std::string interval_text(const Interval& interval);
// In the session's IntervalStyle: "1 day 02:00:00" or "P1DT2H".
std::string session_interval_text(const Interval& interval);

}  // namespace weir::columnar
