#include "weir/sql/session_time_zone.h"

#include <fmt/core.h>

#include "weir/sql/catalog.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/pg_catalog/session_context.h"

namespace weir::sql {

namespace {

columnar::ZoneContext zone_of_session(const SessionContext& session) {
  const auto found = session.settings.find("timezone");
  columnar::ZoneContext context = found == session.settings.end() ? zone_of_setting({}) : zone_of_setting(found->second);
  const auto style = session.settings.find("datestyle");
  context.is_day_first = style != session.settings.end() && style->second == kDayFirstDateStyle;
  const auto intervals = session.settings.find("intervalstyle");
  context.has_iso_intervals = intervals != session.settings.end() && intervals->second == kIsoIntervalStyle;
  return context;
}

}  // namespace

columnar::ZoneContext zone_of_setting(const std::optional<std::string>& value) {
  if (!value) return {.zone = {}, .compares_json_by_value = true};
  return {.zone = columnar::TimeZone::find_setting(*value).value_or(columnar::TimeZone()), .compares_json_by_value = true};
}

columnar::ZoneContext zone_of_statement(const Statement& statement, const Catalog& catalog) {
  const Identifier* const name = created_name(statement);
  const bool is_create = name != nullptr && !name->text.empty();  // EXPLAIN SELECT has no name
  if (catalog.session() != nullptr && !is_create) return zone_of_session(*catalog.session());
  const PlannerRules rules = catalog.rules();
  return {.zone = {},
          .has_zone_names = rules.has_zone_names,
          .has_infinite_times = rules.has_infinite_times,
          .has_wide_json_numbers = rules.has_wide_json_numbers,
          .has_dates_with_offset = rules.has_dates_with_offset,
          .handles_edge_cases = rules.handles_edge_cases,
          .compares_json_by_value = rules.compares_json_by_value};
}

std::string time_zone_warning(std::string_view name, const SessionContext& session) {
  const columnar::TimeZone zone = zone_of_session(session).zone;
  if (zone.is_utc()) return {};
  return fmt::format(
      "\"{0}\" is computed in UTC, not in the session's time zone; to use that zone, name it in the definition, as in "
      "AT TIME ZONE '{1}'",
      name, zone.name());
}

std::string date_order_warning(std::string_view name, const SessionContext& session) {
  if (!zone_of_session(session).is_day_first) return {};
  return fmt::format(
      "\"{}\" casts '04/03/2025' to April 3, whatever the session's DateStyle; write dates as YYYY-MM-DD, or use to_date() or "
      "to_timestamp() with a format",
      name);
}

}  // namespace weir::sql
