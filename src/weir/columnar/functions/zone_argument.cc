#include "weir/columnar/functions/zone_argument.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/codec/csv_date.h"
#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/free_form.h"
#include "weir/columnar/time/infinity.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/columnar/time/time_unit.h"
#include "weir/columnar/time/zoned_text.h"

namespace weir::columnar {
namespace {

// The only zones that planner versions before 5 know. Stored plans depend on this list.
constexpr std::string_view kZoneNamesV4[] = {"utc", "gmt", "z", "zulu", "etc/utc", "etc/gmt", "uct", "universal", "greenwich"};

template <typename T>
const T* literal_datum(const ExpressionPtr& argument) {
  return argument->literal() == nullptr ? nullptr : std::get_if<T>(&argument->literal()->datum);
}

// Whether the argument may have days or months, whose length varies.
bool may_have_days(const ExpressionPtr& interval) {
  const auto* const known = literal_datum<Interval>(interval);
  return known == nullptr || known->days != 0 || known->months != 0;
}

// Offsets have been whole minutes since 1972.
bool may_be_local_unit(const ExpressionPtr& unit) {
  const auto* const name = literal_datum<std::string>(unit);
  const std::optional<TimeUnit> known = name == nullptr ? std::nullopt : find_time_unit(*name);
  return !known || (*known > TimeUnit::kSecond && *known != TimeUnit::kEpoch);
}

bool may_lack_zone(const ExpressionPtr& text) {
  const auto* const written = literal_datum<std::string>(text);
  if (written == nullptr) return true;
  std::optional<WrittenTime> time = parse_written_time(*written);
  if (!time && handles_edge_cases()) time = parse_free_form_time(*written);
  return time && !time->has_zone();
}

}  // namespace

void ZoneArgument::find(std::string_view name, Row& row) {
  name_ = name;
  converter_.reset();
  if (!TimeZoneScope::current().has_zone_names && !std::ranges::contains(kZoneNamesV4, ascii_lower(name))) {
    return row.fail(
        SqlState::kFeatureNotSupported,
        fmt::format("time zone \"{}\" is not supported; use UTC or a fixed offset such as AT TIME ZONE INTERVAL '2 hours'",
                    name));
  }
  std::optional<TimeZone> zone = TimeZone::find(name);
  if (!zone) return row.fail(SqlState::kInvalidParameterValue, unknown_zone_message(name));
  converter_.emplace(std::move(*zone));
}

std::string unknown_zone_message(std::string_view name) {
  const bool has_database = TimeZone::find_setting("Europe/London").has_value();
  return fmt::format("time zone \"{}\" not recognized{}", name, has_database ? "" : "; install the package tzdata");
}

int64_t date_to_timestamp(int32_t days, Row& row) {
  if (is_infinite_time(days)) return infinite_time<int64_t>(days < 0);
  if (days <= detail::kDaysMax) return days * detail::kDayUs;
  row.fail(SqlState::kDatetimeFieldOverflow, "date out of range for timestamp");
  return 0;
}

int64_t checked_timestamp(__int128 moment, Row& row) {
  if (moment >= detail::kTimestampMin && moment < detail::kTimestampMax) return static_cast<int64_t>(moment);
  row.fail(SqlState::kDatetimeFieldOverflow, "timestamp out of range");
  return 0;
}

bool depends_on_session_zone(const Function& function, std::span<const ExpressionPtr> arguments) {
  using enum TypeKind;
  const std::string_view name = function.name;
  const auto& parameters = function.parameters;
  if (function.result != kTimestamptz && std::ranges::find(parameters, kTimestamptz) == parameters.end()) return false;
  if (name == kCast) return parameters[0] != kText || may_lack_zone(arguments[0]);
  if (name == "+" || name == "-")
    return function.result == kTimestamptz && may_have_days(arguments[parameters[0] == kInterval ? 0 : 1]);
  if (name == "extract" || name == "date_part" || name == "date_trunc")
    return arguments.size() == 2 && may_be_local_unit(arguments[0]);
  return name == "age" || name == "to_char" || (name == "to_timestamp" && arguments.size() == 2);
}

bool depends_on_session_zone(std::string_view name, std::span<const ExpressionPtr> arguments, const Type& result) {
  using enum TypeKind;
  const auto has_moments = [](const Type& type) { return type.kind == kTimestamptz || type.element == kTimestamptz; };
  if (name == "make_timestamptz") return arguments.back()->type().kind != kText;
  if (name == "generate_series") return has_moments(result) && may_have_days(arguments.back());
  const bool reads_moments = std::ranges::any_of(arguments, [&](const ExpressionPtr& one) { return has_moments(one->type()); });
  if (name == kCast) return reads_moments != has_moments(result);
  return reads_moments && (result.kind == kText || result.kind == kJsonb);
}

bool depends_on_date_order(const ExpressionPtr& argument, const Type& result) {
  const auto kind_of = [](const Type& type) { return type.kind == TypeKind::kArray ? type.element : type.kind; };
  if (kind_of(argument->type()) != TypeKind::kText || !has_date(kind_of(result))) return false;
  const auto* const written = literal_datum<std::string>(argument);
  return written == nullptr || result.kind == TypeKind::kArray || codec::CsvDate::parse(*written);
}

bool depends_on_interval_style(std::span<const ExpressionPtr> arguments, const Type& result) {
  using enum TypeKind;
  const auto has_intervals = [](const ExpressionPtr& one) {
    return one->type().kind == kInterval || one->type().element == kInterval;
  };
  return (result.kind == kText || result.kind == kJsonb || result.element == kText) &&
         std::ranges::any_of(arguments, has_intervals);
}

}  // namespace weir::columnar
