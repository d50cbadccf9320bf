// Places in a log as people name them: offsets, times of day, times ago. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "weir/base/error.h"
#include "weir/base/ids.h"

namespace weir::command {

struct When {
  enum class Kind : uint8_t { kBeginning, kEnd, kOffset, kLast, kTime };
  Kind kind = Kind::kBeginning;
  int64_t value = 0;  // the offset; how many; milliseconds since 1970
};

// beginning, end, 1234 (an offset), -10 (the last ten), -15m (relative to now, units.h), now, @1764000000000 (milliseconds since
// 1970), 2026-11-28, 2026-11-28T10:00[:30[.250]][Z|+01:00] (UTC when no zone is named). Errors: kInvalidArgument, with what
// would be right; `option` begins the sentence.
Result<When> parse_when(std::string_view option, std::string_view text, TimestampMs now);

// The time that `number` was meant to be, when it is one of these years in seconds, milliseconds, microseconds or nanoseconds since
// 1970: a clock that counts otherwise, or an @ that was forgotten.
std::optional<TimestampMs> time_meant(int64_t number, TimestampMs now);
// "; did you mean @1797565654467, 2026-12-18T03:07:34.467Z?" for an offset that may be such a time; empty when it is none.
std::string time_hint(int64_t offset, TimestampMs now);

// "2026-11-28T10:00:00.250Z"; "N ms" outside of the years 0 to 9999.
std::string iso_text(TimestampMs timestamp);

}  // namespace weir::command
