// Looks up the time zone that an argument of a function names.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/columnar/functions/each.h"
#include "weir/columnar/time/time_zone.h"

namespace weir::columnar {

// Caches the lookup across rows.
class ZoneArgument {
 public:
  // Returns null and fails the row if the zone is unknown.
  ZoneConverter* of(std::string_view name, Row& row) {
    if (!converter_ || name != name_) find(name, row);
    return converter_ ? &*converter_ : nullptr;
  }

 private:
  void find(std::string_view name, Row& row);

  std::string name_;
  std::optional<ZoneConverter> converter_;
};

// The message for a name that TimeZone::find() does not know.
std::string unknown_zone_message(std::string_view name);
// Fails the row if the result of a conversion between zones is not a valid timestamp.
int64_t checked_timestamp(__int128 moment, Row& row);
// Fails the row if the date is later than all timestamps.
int64_t date_to_timestamp(int32_t days, Row& row);

// Whether the result of a call can differ between session time zones.
bool depends_on_session_zone(const Function& function, std::span<const ExpressionPtr> arguments);
// The same for a function of array_call.h, or a cast of an array.
bool depends_on_session_zone(std::string_view name, std::span<const ExpressionPtr> arguments, const Type& result);

// Whether the result of a cast may depend on the order of day and month.
bool depends_on_date_order(const ExpressionPtr& argument, const Type& result);
// Whether a call may convert intervals to text, whose style the session chooses.
bool depends_on_interval_style(std::span<const ExpressionPtr> arguments, const Type& result);

}  // namespace weir::columnar
