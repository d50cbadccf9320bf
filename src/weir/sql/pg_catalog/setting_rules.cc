#include "weir/sql/pg_catalog/setting_rules.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <vector>

#include <fmt/format.h>

#include "weir/base/split.h"
#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/time_text.h"
#include "weir/columnar/time/time_zone.h"
#include "weir/sql/pg_catalog/system_settings.h"
#include "weir/sql/session_time_zone.h"

namespace weir::sql {
namespace {

struct Assignment {
  std::string_view name;
  std::string_view value;
  std::string lowercase;  // of the value
  std::string_view current;

  std::unexpected<Error> reject(SqlState state, const std::string& summary, std::string hint) const {
    const Error error(state, hint.empty() ? summary : fmt::format("{}\n{}", summary, hint));
    return fail(error.with(SqlDetail{.summary = summary, .hint = std::move(hint)}));
  }
  std::unexpected<Error> invalid(std::string hint) const {
    return reject(SqlState::kInvalidParameterValue, fmt::format("invalid value for parameter \"{}\": \"{}\"", name, value),
                  std::move(hint));
  }
  std::unexpected<Error> unsupported(std::string hint) const {
    return reject(SqlState::kFeatureNotSupported, fmt::format("value \"{}\" of parameter \"{}\" is not supported", value, name),
                  std::move(hint));
  }
  bool is_one_of(std::initializer_list<std::string_view> values) const { return std::ranges::contains(values, lowercase); }
};

struct DurationUnit {
  std::string_view name;
  double ms;
};
constexpr DurationUnit kDurationUnits[] = {{"d", 86'400'000}, {"h", 3'600'000}, {"min", 60'000},
                                           {"s", 1000},       {"ms", 1},        {"us", 0.001}};

std::vector<std::string_view> list_items(std::string_view list, std::string_view separators) {
  std::vector<std::string_view> items = nonempty_parts(list, separators);
  for (std::string_view& item : items) item = trim(item, " \"");
  std::erase(items, "");
  return items;
}

Result<CheckedSetting> any_setting_value(const Assignment& set) { return CheckedSetting{std::string(set.value)}; }

Result<CheckedSetting> check_boolean(const Assignment& set) {
  const auto abbreviates = [&](std::string_view word) { return !set.lowercase.empty() && word.starts_with(set.lowercase); };
  if (abbreviates("true") || abbreviates("yes") || set.is_one_of({"on", "1"})) return CheckedSetting{"on"};
  if (abbreviates("false") || abbreviates("no") || set.is_one_of({"of", "off", "0"})) return CheckedSetting{"off"};
  return set.reject(SqlState::kInvalidParameterValue, fmt::format("parameter \"{}\" requires a Boolean value", set.name), "");
}

template <bool kSupported>
Result<CheckedSetting> check_fixed_boolean(const Assignment& set) {
  WEIR_TRY(CheckedSetting checked, check_boolean(set));
  if ((checked.value == "on") == kSupported) return checked;
  return set.unsupported(fmt::format("It is always {}.", kSupported ? "on" : "off"));
}

Result<CheckedSetting> check_timeout(const Assignment& set) {
  const std::optional<Duration> timeout = parse_setting_duration(set.value);
  if (!timeout) return set.invalid("Use 0 to 2147483647 milliseconds, or a number with one of the units us, ms, s, min, h, d.");
  const int64_t count = *timeout / 1ms;
  if (count == 0) return CheckedSetting{"0"};
  const auto divides = [&](const DurationUnit& unit) { return std::fmod(static_cast<double>(count), unit.ms) == 0; };
  const DurationUnit& unit = *std::ranges::find_if(kDurationUnits, divides);
  return CheckedSetting{fmt::format("{}{}", count / static_cast<int64_t>(unit.ms), unit.name)};
}

Result<CheckedSetting> check_disabled_timeout(const Assignment& set) {
  WEIR_TRY(CheckedSetting checked, check_timeout(set));
  if (checked.value == "0") return checked;
  return set.unsupported("Use statement_timeout or idle_in_transaction_session_timeout.");
}

// A number of hours or INTERVAL '...', both east of Greenwich, in seconds. Nullopt for any other value.
std::optional<double> zone_offset_seconds(std::string_view value) {
  constexpr std::string_view kKeyword = "interval";
  if (value.starts_with(kKeyword)) {
    const auto interval = columnar::parse_interval(trim(value.substr(kKeyword.size()), " '"));
    if (!interval || interval->months != 0 || interval->days != 0) return std::nullopt;
    return static_cast<double>(interval->microseconds) / columnar::detail::kSecondUs;
  }
  if (value.starts_with('+')) value.remove_prefix(1);
  double hours = 0;
  const auto read = std::from_chars(value.data(), value.data() + value.size(), hours);
  return read.ec == std::errc() && read.ptr == value.data() + value.size() ? std::optional(hours * 3600) : std::nullopt;
}

Result<CheckedSetting> check_time_zone(const Assignment& set) {
  constexpr double kOffsetSecondsMax = 167 * 3600;
  std::optional<columnar::TimeZone> zone;
  if (const std::optional<double> seconds = zone_offset_seconds(set.lowercase)) {
    if (std::abs(*seconds) <= kOffsetSecondsMax) zone = columnar::TimeZone::fixed(static_cast<int32_t>(*seconds));
  } else {
    zone = set.lowercase == "z" ? columnar::TimeZone() : columnar::TimeZone::find_setting(set.value);
  }
  if (zone) return CheckedSetting{zone->is_utc() ? "UTC" : zone->name()};
  return set.invalid(columnar::TimeZone::names().empty()
                         ? "Named time zones need the package tzdata."
                         : "Use a name such as 'Europe/Berlin', or a number of hours east of UTC.");
}

// With SQL_ASCII, PostgreSQL converts nothing either.
Result<CheckedSetting> check_client_encoding(const Assignment& set) {
  std::string bare = set.lowercase;
  std::erase_if(bare, [](char c) { return c == '-' || c == '_' || c == '\''; });
  if (bare == "utf8" || bare == "unicode" || bare == "sqlascii") return CheckedSetting{"UTF8"};
  return set.unsupported("Text is always sent and received as UTF8.");
}

// As in PostgreSQL, a value without an order keeps the current one.
Result<CheckedSetting> check_date_style(const Assignment& set) {
  constexpr std::string_view kMonthFirst[] = {"mdy", "us", "noneuro", "noneuropean"};
  constexpr std::string_view kDayFirst[] = {"dmy", "euro", "european"};
  constexpr std::string_view kOthers[] = {"sql", "postgres", "german", "ymd"};
  const std::string hint = "Dates are always written in ISO format: use 'ISO, MDY' or 'ISO, DMY'.";
  bool was_day_first = set.current == kDayFirstDateStyle;
  std::optional<bool> is_day_first;
  for (const std::string_view item : list_items(set.lowercase, ", ")) {
    if (std::ranges::contains(kOthers, item)) return set.unsupported(hint);
    if (item == "default") was_day_first = false;
    if (item == "default" || item == "iso") continue;
    const bool has_day_first = std::ranges::contains(kDayFirst, item);
    if ((!has_day_first && !std::ranges::contains(kMonthFirst, item)) || is_day_first == !has_day_first) return set.invalid(hint);
    is_day_first = has_day_first;
  }
  return CheckedSetting{std::string(is_day_first.value_or(was_day_first) ? kDayFirstDateStyle : "ISO, MDY")};
}

Result<CheckedSetting> check_interval_style(const Assignment& set) {
  if (set.is_one_of({"postgres", kIsoIntervalStyle})) return CheckedSetting{set.lowercase};
  constexpr std::string_view kHint = "Use postgres or iso_8601.";
  if (set.is_one_of({"postgres_verbose", "sql_standard"})) return set.unsupported(std::string(kHint));
  return set.invalid(std::string(kHint));
}

Result<CheckedSetting> check_float_digits(const Assignment& set) {
  if (set.is_one_of({"1", "2", "3"})) return CheckedSetting{set.lowercase};
  if (!parse_integer<int>(set.value, {.min = -15, .max = 3})) return set.invalid("Use 1, 2 or 3.");
  return set.unsupported("Floating-point values always have their shortest exact form: use 1, 2 or 3, and round() in the query.");
}

Result<CheckedSetting> check_isolation(const Assignment& set) {
  if (set.is_one_of({"read committed", "read uncommitted"})) return CheckedSetting{set.lowercase};
  if (!set.is_one_of({"repeatable read", "serializable"}))
    return set.invalid("Available values: serializable, repeatable read, read committed, read uncommitted.");
  return CheckedSetting{"read committed",
                        fmt::format("isolation level {} is not supported: each statement sees the latest data", set.lowercase)};
}

Result<CheckedSetting> check_message_level(const Assignment& set) {
  if (set.is_one_of({"debug", "debug1", "debug2", "debug3", "debug4", "debug5", "log", "info", "notice", "warning", "error"}))
    return CheckedSetting{set.lowercase};
  return set.invalid("Available values: debug5, debug4, debug3, debug2, debug1, log, notice, warning, error.");
}

// Schemas that do not exist are skipped, as in PostgreSQL.
Result<CheckedSetting> check_search_path(const Assignment& set) {
  const std::vector<std::string_view> schemas = list_items(set.lowercase, ",");
  if (std::ranges::contains(schemas, "topics") || std::ranges::contains(schemas, "information_schema"))
    return set.unsupported("The schemas topics and information_schema cannot be searched: qualify names, as in topics.NAME.");
  return CheckedSetting{std::string(set.value)};
}

Result<CheckedSetting> check_locale(const Assignment& set) {
  if (set.is_one_of({"", "c", "posix"}) || set.lowercase.starts_with("c.") || set.lowercase.starts_with("en_us"))
    return CheckedSetting{std::string(set.value)};
  return set.unsupported("Numbers and dates are always formatted in the C locale.");
}

Result<CheckedSetting> check_abbreviations(const Assignment& set) {
  if (set.lowercase == "default") return CheckedSetting{"Default"};
  return set.unsupported("Only the default abbreviations are available.");
}

struct SettingRule {
  std::string_view name;
  Result<CheckedSetting> (*check)(const Assignment& set);
};
constexpr SettingRule kSettingRules[] = {
    {"array_nulls", check_fixed_boolean<true>},
    {"client_encoding", check_client_encoding},
    {"client_min_messages", check_message_level},
    {"datestyle", check_date_style},
    {"default_transaction_deferrable", check_boolean},
    {"default_transaction_isolation", check_isolation},
    {"default_transaction_read_only", check_boolean},
    {"exit_on_error", check_fixed_boolean<false>},
    {"extra_float_digits", check_float_digits},
    {"idle_in_transaction_session_timeout", check_timeout},
    {"idle_session_timeout", check_timeout},
    {"intervalstyle", check_interval_style},
    {"jit", check_boolean},
    {"weir.default_append_only", check_boolean},
    {"weir.read_your_writes", check_boolean},
    {"weir.recreate_tables_empty", check_boolean},
    {"weir.require_complete_results", check_boolean},
    {"lc_monetary", check_locale},
    {"lc_numeric", check_locale},
    {"lc_time", check_locale},
    {"lock_timeout", check_timeout},
    {"quote_all_identifiers", check_fixed_boolean<false>},
    {"role", any_setting_value},
    {"row_security", check_boolean},
    {"search_path", check_search_path},
    {"standard_conforming_strings", check_fixed_boolean<true>},
    {"statement_timeout", check_timeout},
    {"timezone", check_time_zone},
    {"timezone_abbreviations", check_abbreviations},
    {"transaction_deferrable", check_boolean},
    {"transaction_isolation", check_isolation},
    {"transaction_read_only", check_boolean},
    {"transaction_timeout", check_disabled_timeout},
    {"transform_null_equals", check_fixed_boolean<false>},
};

// PostgreSQL's settings for its planner, storage and logs, and for features that Weir lacks. No result depends on them.
constexpr std::string_view kInertPrefixes[] = {
    "backend_", "commit_", "cpu_", "debug_",    "default_", "effective_",   "enable_", "geqo",   "gin_",    "jit_", "log_",
    "logical_", "max_",    "min_", "parallel_", "tcp_",     "maintenance_", "temp_",   "track_", "vacuum_", "wal_", "xml"};
constexpr std::string_view kInertNames[] = {
    "backslash_quote",          "check_function_bodies",      "client_connection_check_interval",
    "compute_query_id",         "constraint_exclusion",       "cursor_tuple_fraction",
    "deadlock_timeout",         "escape_string_warning",      "force_parallel_mode",
    "from_collapse_limit",      "hash_mem_multiplier",        "join_collapse_limit",
    "lo_compat_privileges",     "password_encryption",        "plan_cache_mode",
    "random_page_cost",         "recursive_worktable_factor", "seq_page_cost",
    "session_replication_role", "ssl_renegotiation_limit",    "stats_fetch_consistency",
    "synchronize_seqscans",     "synchronous_commit",         "work_mem"};

bool is_inert_setting(std::string_view name) {
  if (name.starts_with("default_tr")) return false;  // a misspelled default_transaction_read_only must not pass
  return std::ranges::contains(kInertNames, name) ||
         std::ranges::any_of(kInertPrefixes, [&](std::string_view prefix) { return name.starts_with(prefix); });
}

}  // namespace

std::optional<Duration> parse_setting_duration(std::string_view text) {
  text = trim(text, " \t\r\n");
  if (text.starts_with('+')) text.remove_prefix(1);
  const bool is_hex = text.starts_with("0x") || text.starts_with("0X");
  const char* const end = text.data() + text.size();
  double count = 0;
  const auto read =
      std::from_chars(text.data() + (is_hex ? 2 : 0), end, count, is_hex ? std::chars_format::hex : std::chars_format::general);
  if (read.ec != std::errc()) return std::nullopt;
  const std::string_view name = trim(std::string_view(read.ptr, end), " \t");
  const auto* const unit = std::ranges::find(kDurationUnits, name.empty() ? "ms" : name, &DurationUnit::name);
  if (unit == std::end(kDurationUnits)) return std::nullopt;
  const double rounded_ms = std::nearbyint(count * unit->ms);
  if (std::isnan(rounded_ms) || rounded_ms < 0 || rounded_ms > INT32_MAX) return std::nullopt;
  return static_cast<int64_t>(rounded_ms) * 1ms;
}

Result<CheckedSetting> check_setting(std::string_view name, std::string_view value, std::string_view current) {
  const SystemSetting* const known = system_setting(name);
  const Assignment set{
      .name = known == nullptr ? name : known->name, .value = value, .lowercase = ascii_lower(value), .current = current};
  if (known != nullptr && known->context == "internal")
    return set.reject(SqlState::kCantChangeRuntimeParam, fmt::format("parameter \"{}\" cannot be changed", name), "");
  const auto* const rule = std::ranges::find(kSettingRules, name, &SettingRule::name);
  if (rule != std::end(kSettingRules)) return rule->check(set);
  // A name with a dot is a custom setting.
  if (known != nullptr || name.contains('.') || is_inert_setting(name)) return any_setting_value(set);
  return set.reject(SqlState::kUndefinedObject, fmt::format("unrecognized configuration parameter \"{}\"", name),
                    "SHOW ALL lists the settings. The name of an application's own setting contains a dot.");
}

}  // namespace weir::sql
