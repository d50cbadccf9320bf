// The time zone in which a statement is bound: the session's for an ad hoc statement, and always UTC for a stored object, whose
// rows must not depend on who created it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/columnar/time/session_zone.h"

namespace weir::sql {

class Catalog;
struct SessionContext;
struct Statement;

// As check_setting() writes it.
inline constexpr std::string_view kDayFirstDateStyle = "ISO, DMY";
inline constexpr std::string_view kIsoIntervalStyle = "iso_8601";

// The zone of a value that check_setting() has accepted for TimeZone; UTC for nullopt.
columnar::ZoneContext zone_of_setting(const std::optional<std::string>& value);
columnar::ZoneContext zone_of_statement(const Statement& statement, const Catalog& catalog);
// The warning for the stored object `name`, whose definition depends on the time zone. Empty if the session's zone is UTC.
std::string time_zone_warning(std::string_view name, const SessionContext& session);
// The same for a definition that casts text to a date. Empty unless DateStyle has DMY.
std::string date_order_warning(std::string_view name, const SessionContext& session);

}  // namespace weir::sql
