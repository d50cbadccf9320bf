// Parses ISO 8601 durations of days, hours, minutes and seconds ("P1DT2H", "PT0.5S"), like Java's Duration.parse.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace weir {

// Returns nullopt if `text` is not a valid duration. Truncates fractions of a millisecond.
std::optional<int64_t> parse_iso_duration_ms(std::string_view text);

}  // namespace weir
