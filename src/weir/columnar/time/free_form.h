// The forms of times and intervals that only casts accept. Records do not, because stored views depend on which of them fail.
#pragma once

#include <optional>
#include <string_view>

#include "weir/columnar/time/zoned_text.h"

namespace weir::columnar {

// Reads fields in any of PostgreSQL's orders: "Wed Jul 11 10:51:14 CEST 2001", "1999 01 08", "990108", "1999.008", "J2451187",
// "Jan 8, 99 BC". With `today`, in days since 1970, it also accepts "today", "tomorrow" and "yesterday" as the date.
std::optional<WrittenTime> parse_free_form_time(std::string_view text, std::optional<int64_t> today = std::nullopt);

// Accepts a space after a sign: "1 month - 1 second".
std::optional<Interval> parse_free_form_interval(std::string_view text);

}  // namespace weir::columnar
