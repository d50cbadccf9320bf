// Parses arbitrary text as a date, a time, a timestamp and an interval. Property: no crash, and an accepted value survives a
// round trip.
#include <cstdint>
#include <string_view>

#include "weir/base/assert.h"
#include "weir/columnar/time/time_text.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace weir::columnar;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto date = parse_date(text)) WEIR_ASSERT(parse_date(date_text(*date)) == date, text);
  if (const auto time = parse_time_of_day(text)) WEIR_ASSERT(parse_time_of_day(time_of_day_text(*time)) == time, text);
  if (const auto time = parse_timestamp(text)) WEIR_ASSERT(parse_timestamp(timestamp_text(*time)) == time, text);
  if (const auto time = parse_timestamptz(text)) {
    WEIR_ASSERT(parse_timestamptz(timestamptz_text(*time)) == time, text);
    WEIR_ASSERT(parse_timestamptz(iso_text(*time)) == time, text);
  }
  if (const auto interval = parse_interval(text)) {
    const auto again = parse_interval(interval_text(*interval));
    WEIR_ASSERT(again && again->months == interval->months && again->days == interval->days, text);
    WEIR_ASSERT(again->microseconds == interval->microseconds, text);
  }
  return 0;
}
