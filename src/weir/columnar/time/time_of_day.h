// Parses and formats the type time: microseconds since midnight, up to and including 24:00:00.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace weir::columnar {

// Accepts "14:05", "14:05:06.5", "140506", "2:05 PM" and the time of a timestamp. An offset is ignored, as in PostgreSQL. Sets
// `is_out_of_range` for valid syntax with a field out of range, such as 25:00.
std::optional<int64_t> parse_time_of_day(std::string_view text, bool* is_out_of_range = nullptr);
// "14:05:06.5"
std::string time_of_day_text(int64_t microseconds);

}  // namespace weir::columnar
