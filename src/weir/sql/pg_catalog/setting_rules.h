// Which values a session may give to a setting: a value is honoured, or rejected, or accepted with a warning that it is not in
// effect. Shared by SET, set_config() and the startup message. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/base/error.h"
#include "weir/base/time.h"

namespace weir::sql {

struct CheckedSetting {
  std::string value;         // the value in effect, as SHOW displays it
  std::string warning = {};  // when that is not the requested value
};

// `name` is in lowercase. Errors: 42704 (no such setting), 55P02 (read-only), 22023 (invalid value), 0A000 (valid in PostgreSQL,
// but not supported).
Result<CheckedSetting> check_setting(std::string_view name, std::string_view value);

// "250", "1.5s", "2 min": milliseconds unless there is a unit, rounded to milliseconds. Nothing: it is not a duration.
std::optional<Duration> parse_setting_duration(std::string_view text);

}  // namespace weir::sql
