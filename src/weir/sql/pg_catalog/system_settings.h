// The server's values of the settings that PostgreSQL clients read. A session can override them.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace weir::sql {

struct SystemSetting {
  std::string_view name;
  std::string_view value;
  std::string_view type = "string";   // as in pg_settings
  std::string_view context = "user";  // "internal" is read-only
};

std::span<const SystemSetting> system_settings();
const SystemSetting* system_setting(std::string_view name);  // case-insensitive; null if unknown
// Returns a version such as "15.4 (Weir 0.2)". PostgreSQL's version comes first, because clients parse it.
const std::string& server_version();

}  // namespace weir::sql
