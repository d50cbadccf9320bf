// Parses the time at which reading starts, for the option `start` and for RESUME FROM TIMESTAMP.
#pragma once

#include <cstdint>
#include <string_view>

#include "weir/base/error.h"

namespace weir::sql {

// Returns milliseconds since 1970, rounded up. The message of an error is a hint.
Result<int64_t> parse_start_time(std::string_view value);

}  // namespace weir::sql
