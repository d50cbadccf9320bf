// The size limit for the regular expressions with which Kafka clients select names. The broker compiles them on its shard, so
// the limit is lower than that of regex_size.h.
#pragma once

#include <string_view>

namespace weir {

inline constexpr const char* kNamePatternTooLarge = "regular expression is too large; use fewer alternatives or repetitions";

// Whether compiling it could take more than a few tens of milliseconds.
bool is_name_pattern_too_large(std::string_view pattern);

}  // namespace weir
