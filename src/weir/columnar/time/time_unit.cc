#include "weir/columnar/time/time_unit.h"

#include <string>

#include "weir/base/text.h"

namespace weir::columnar {

namespace {

struct UnitNames {
  TimeUnit unit;
  std::string_view names;  // with a space on either side of each
};
constexpr UnitNames kUnitNames[] = {
    {TimeUnit::kMicrosecond, " us usec usecs usecond useconds microsecond microseconds "},
    {TimeUnit::kMillisecond, " ms msec msecs msecond mseconds millisecond milliseconds "},
    {TimeUnit::kSecond, " s sec secs second seconds "},
    {TimeUnit::kMinute, " m min mins minute minutes "},
    {TimeUnit::kHour, " h hr hrs hour hours "},
    {TimeUnit::kDay, " d day days "},
    {TimeUnit::kWeek, " w week weeks "},
    {TimeUnit::kMonth, " mon mons month months "},
    {TimeUnit::kQuarter, " qtr quarter quarters "},
    {TimeUnit::kYear, " y yr yrs year years "},
    {TimeUnit::kDecade, " dec decs decade decades "},
    {TimeUnit::kCentury, " c cent century centuries "},
    {TimeUnit::kMillennium, " mil mils millennium millennia "},
    {TimeUnit::kEpoch, " epoch "},
    {TimeUnit::kDayOfWeek, " dow "},
    {TimeUnit::kIsoDayOfWeek, " isodow "},
    {TimeUnit::kDayOfYear, " doy "},
    {TimeUnit::kIsoYear, " isoyear "},
    {TimeUnit::kJulian, " j jd julian "},
    {TimeUnit::kTimezone, " timezone "},
    {TimeUnit::kTimezoneHour, " timezone_h timezone_hour "},
    {TimeUnit::kTimezoneMinute, " timezone_m timezone_minute "},
};

}  // namespace

std::optional<TimeUnit> find_time_unit(std::string_view name) {
  if (name.empty() || name.find(' ') != std::string_view::npos) return std::nullopt;
  const std::string word = " " + ascii_lower(name) + " ";
  for (const UnitNames& row : kUnitNames) {
    if (row.names.find(word) != std::string_view::npos) return row.unit;
  }
  return std::nullopt;
}

}  // namespace weir::columnar
