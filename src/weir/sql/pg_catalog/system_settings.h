// The settings that PostgreSQL's clients ask for, as the server has them; a session may have others.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace weir::sql {

struct SystemSetting {
  std::string_view name;
  std::string_view value;
  std::string_view type = "string";   // as in pg_settings
  std::string_view context = "user";  // "internal": nobody can change it
};

std::span<const SystemSetting> system_settings();
const SystemSetting* system_setting(std::string_view name);  // in any case; null: there is none
// "15.4 (Weir 0.2)": PostgreSQL's number first, for clients that read it.
const std::string& server_version();

}  // namespace weir::sql
