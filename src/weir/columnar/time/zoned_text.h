// Parses and formats times that have a time zone.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "weir/columnar/time/time_zone.h"

namespace weir::columnar {

// A time as it is written. At most one of `offset_us` and `zone` is set.
struct WrittenTime {
  int64_t local = 0;
  std::optional<int64_t> offset_us = {};  // east of Greenwich
  std::optional<TimeZone> zone = {};

  bool has_zone() const { return offset_us || zone; }
  TimestampUs moment(const TimeZone& default_zone) const {
    return offset_us ? local - *offset_us : (zone ? *zone : default_zone).to_utc(local);
  }
};

// Accepts what parse_timestamptz() does, and with `has_zone_names` also "2026-03-29 08:00 Europe/Berlin".
std::optional<WrittenTime> parse_written_time(std::string_view text, bool has_zone_names = true);

// "+02", "-09:30" or "+00:53:28". With `has_minutes`, "+02:00".
std::string offset_text(int64_t east_us, bool has_minutes = false);
// "2026-03-29T08:00:00+02:00"
std::string iso_text(TimestampUs moment, const TimeZone& zone);

}  // namespace weir::columnar
