#include "weir/sql/pg_catalog/system_settings.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/base/version.h"

namespace weir::sql {
namespace {

constexpr SystemSetting kSystemSettings[] = {
    {"application_name", ""},
    {"block_size", "8192", "integer", "internal"},
    {"bytea_output", "hex", "enum"},
    {"client_encoding", "UTF8"},
    {"client_min_messages", "notice", "enum"},
    {"DateStyle", "ISO, MDY"},
    {"default_table_access_method", "heap"},
    {"default_tablespace", ""},
    {"default_transaction_deferrable", "off", "bool"},
    {"default_transaction_isolation", "read committed", "enum"},
    {"default_transaction_read_only", "off", "bool"},
    {"extra_float_digits", "1", "integer"},
    {"idle_in_transaction_session_timeout", "0", "integer"},
    {"idle_session_timeout", "0", "integer"},
    {"integer_datetimes", "on", "bool", "internal"},
    {"IntervalStyle", "postgres", "enum"},
    {"is_superuser", "on", "bool", "internal"},
    {"jit", "off", "bool"},
    {"lc_collate", "C", "string", "internal"},
    {"lc_ctype", "C", "string", "internal"},
    {"lc_messages", "C"},
    {"lc_monetary", "C"},
    {"lc_numeric", "C"},
    {"lc_time", "C"},
    {"lock_timeout", "0", "integer"},
    {"max_identifier_length", "63", "integer", "internal"},
    {"max_index_keys", "32", "integer", "internal"},
    {"role", "none"},
    {"row_security", "on", "bool"},
    {"search_path", "public"},
    {"server_encoding", "UTF8", "string", "internal"},
    {"server_version_num", "150004", "integer", "internal"},
    {"session_authorization", "weir"},
    {"standard_conforming_strings", "on", "bool"},
    {"statement_timeout", "0", "integer"},
    {"TimeZone", "UTC"},
    {"transaction_deferrable", "off", "bool"},
    {"transaction_isolation", "read committed", "enum"},
    {"transaction_read_only", "off", "bool"},
    {"weir.default_append_only", "on", "bool"},
    {"weir.read_your_writes", "off", "bool"},
    {"weir.recreate_tables_empty", "off", "bool"},
    {"weir.require_complete_results", "off", "bool"},
};

}  // namespace

const std::string& server_version() {
  static const std::string version = fmt::format("15.4 (Weir {})", kVersion);
  return version;
}

std::span<const SystemSetting> system_settings() {
  static const std::vector<SystemSetting> settings = [] {
    std::vector<SystemSetting> all(std::begin(kSystemSettings), std::end(kSystemSettings));
    all.push_back({"server_version", server_version(), "string", "internal"});
    return all;
  }();
  return settings;
}

const SystemSetting* system_setting(std::string_view name) {
  const auto matches = [&](const SystemSetting& setting) { return equals_ignore_case(setting.name, name); };
  const auto found = std::ranges::find_if(system_settings(), matches);
  return found == system_settings().end() ? nullptr : &*found;
}

}  // namespace weir::sql
