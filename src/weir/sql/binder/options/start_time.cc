#include "weir/sql/binder/options/bind_options.h"

#include <algorithm>
#include <optional>

#include "weir/columnar/time/session_zone.h"
#include "weir/columnar/time/zoned_text.h"

namespace weir::sql {

Result<int64_t> parse_start_time(std::string_view value) {
  const std::optional<columnar::WrittenTime> time = columnar::parse_written_time(value);
  if (!time)
    return fail(ErrorCode::kInvalidArgument, "expected earliest, latest or a timestamp such as '2026-03-29 08:00:00+02'");
  if (const size_t digits = value.find_first_not_of("0123456789"); digits == 1 || digits == 2)
    return fail(ErrorCode::kInvalidArgument, "a date that does not start with the year can be ambiguous; write YYYY-MM-DD");
  constexpr int64_t kUsPerMs = 1000;
  if (!time->has_zone()) columnar::TimeZoneScope::record_use();
  return (std::max<int64_t>(time->moment({}), 0) + kUsPerMs - 1) / kUsPerMs;
}

}  // namespace weir::sql
