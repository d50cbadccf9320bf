#include "weir/sql/binder/options/bind_options.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/base/text.h"
#include "weir/columnar/time/time_zone.h"
#include "weir/sql/binder/expression/scope.h"
#include "weir/sql/panel_kinds.h"
#include "weir/sql/statement_options.h"

namespace weir::sql {
namespace {

enum class PanelValue : uint8_t { kText, kInteger, kNumber, kBoolean, kThresholds, kColumns, kUnits, kColors, kZone, kTemplate };

struct PanelOptionRule {
  std::string_view name;
  PanelValue value = PanelValue::kText;
  int min = 0;
  int max = 0;
};

constexpr PanelOptionRule kPanelOptionRules[] = {
    {"title"},
    {"time_range"},
    {"time_zone", PanelValue::kZone},
    {"links"},
    {"width", PanelValue::kInteger, 1, 12},
    {"height", PanelValue::kInteger, 2, 30},
    {"description"},
    {"unit"},
    {"units", PanelValue::kUnits},
    {"decimals", PanelValue::kInteger, 0, 10},
    {"thresholds", PanelValue::kThresholds},
    {"min", PanelValue::kNumber},
    {"max", PanelValue::kNumber},
    {"log_scale", PanelValue::kBoolean},
    {"colors", PanelValue::kColors},
    {"stacked", PanelValue::kBoolean},
    {"separate", PanelValue::kBoolean},
    {"time", PanelValue::kColumns},
    {"axis", PanelValue::kColumns},
    {"series", PanelValue::kColumns},
    {"values", PanelValue::kColumns},
    {"previous", PanelValue::kColumns},
    {"link"},
    {"bars", PanelValue::kColumns},
    {"template", PanelValue::kTemplate},
    {"headline", PanelValue::kBoolean},
    {"alert"},
    {"hide_annotations", PanelValue::kBoolean},
    {"limit", PanelValue::kInteger, 1, 100},
};

// `panel` is null for the dashboard itself.
bool has_panel_option(const PanelKind* panel, std::string_view name) {
  if (panel == nullptr) return name == "title" || name == "links" || name == "time_range" || name == "time_zone";
  return name == "width" || name == "height" || name == "description" || std::ranges::contains(panel->options, name);
}

std::optional<double> panel_number(std::string_view text) {
  text = trim(text);
  if (text.starts_with('+')) text.remove_prefix(1);
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() && std::isfinite(number) ? std::optional(number) : std::nullopt;
}

// [operator] number [level]
bool is_panel_threshold(std::string_view item) {
  if (item.starts_with('<') || item.starts_with('>')) item.remove_prefix(item.substr(1).starts_with('=') ? 2 : 1);
  if (item.ends_with("warning") || item.ends_with("critical")) item.remove_suffix(item.ends_with("warning") ? 7 : 8);
  return !item.contains('e') && !item.contains('E') && panel_number(item).has_value();
}

// web/src/dashboards/plot/colors.ts has the same names.
constexpr std::string_view kSeriesColors[] = {"red",  "orange", "yellow", "green", "teal",
                                              "blue", "purple", "pink",   "brown", "gray"};

// [series:] color
bool is_series_color(std::string_view item) {
  const std::string color = ascii_lower(trim(item.substr(item.rfind(':') + 1)));
  if (!color.starts_with('#')) return std::ranges::contains(kSeriesColors, color);
  return color.size() == 7 && color.find_first_not_of("0123456789abcdef", 1) == std::string::npos;
}

// Browsers do not accept POSIX offsets, or read them with the opposite sign.
bool is_named_time_zone(std::string_view name) {
  const std::string lower = ascii_lower(name);
  return lower == "utc" ||
         std::ranges::any_of(columnar::TimeZone::names(), [&](const std::string& one) { return ascii_lower(one) == lower; });
}

bool is_panel_flag_set(const std::vector<Option>& options, std::string_view name) {
  constexpr std::string_view kTrue[] = {"true", "on", "yes", "1"};
  const Option* const option = find_option(options, name);
  return option != nullptr && std::ranges::contains(kTrue, ascii_lower(option->value.text));
}

// Checks the options of the scale against each other. Each is valid by itself.
Result<void> check_panel_scale(const SourceText& text, const std::vector<Option>& options) {
  const Option* const min = find_option(options, "min");
  const Option* const max = find_option(options, "max");
  if (min != nullptr && max != nullptr && panel_number(min->value.text) >= panel_number(max->value.text))
    return text.error_at(max->value.at, SqlState::kInvalidParameterValue, "max must be greater than min");
  if (!is_panel_flag_set(options, "log_scale")) return {};
  for (const Option* const end : {min, max}) {
    if (end != nullptr && panel_number(end->value.text) <= 0.0)
      return text.error_at(end->value.at, SqlState::kInvalidParameterValue,
                           fmt::format("{} must be greater than 0 on a log scale", end->name.text));
  }
  if (!is_panel_flag_set(options, "stacked")) return {};
  return text.error_at(find_option(options, "stacked")->name.at, SqlState::kInvalidParameterValue,
                       "series cannot be stacked on a log scale", "equal values would have different sizes");
}

// The columns that a value names.
std::vector<std::string_view> columns_in_option(PanelValue kind, std::string_view value) {
  if (kind == PanelValue::kColumns) return panel_list_items(value);
  std::vector<std::string_view> names;
  if (kind == PanelValue::kUnits) {
    for (const std::string_view item : panel_list_items(value)) names.push_back(trim(item.substr(0, item.rfind(':'))));
  }
  for (size_t at = 0; kind == PanelValue::kTemplate && (at = value.find("{{", at)) != std::string_view::npos;) {
    const size_t end = value.find("}}", at);
    if (end == std::string_view::npos) break;
    names.push_back(trim(value.substr(at + 2, end - at - 2)));
    at = end;
  }
  return names;
}

// Describes a valid value. Empty if `value` is one.
std::string expected_panel_value(const PanelOptionRule& rule, std::string_view value) {
  constexpr std::string_view kBooleans[] = {"true", "false", "on", "off", "yes", "no", "1", "0"};
  const std::optional<double> number = panel_number(value);
  const std::vector<std::string_view> items = panel_list_items(value);
  if (rule.value == PanelValue::kInteger &&
      (!number || *number != std::floor(*number) || *number < rule.min || *number > rule.max))
    return fmt::format("an integer from {} to {}", rule.min, rule.max);
  if (rule.name == "link" && items.empty()) return "the name of a dashboard";
  if (rule.name == "links" && std::ranges::contains(items, "")) return "a list of dashboards, such as 'rooms, sensors'";
  if (rule.value == PanelValue::kNumber && !number) return "a number";
  if (rule.value == PanelValue::kBoolean && !std::ranges::contains(kBooleans, ascii_lower(value))) return "true or false";
  if (rule.value == PanelValue::kThresholds && !std::ranges::all_of(items, is_panel_threshold))
    return "a list such as '> 70 warning, > 90 critical'";
  if (rule.value == PanelValue::kUnits && !std::ranges::all_of(items, [](std::string_view item) { return item.contains(':'); }))
    return "a list such as 'price: €, size: bytes'";
  if (rule.value == PanelValue::kColors && !std::ranges::all_of(items, is_series_color))
    return fmt::format("a list such as 'errors: red, ok: #2e7d32'; the named colors are {}", fmt::join(kSeriesColors, ", "));
  if (rule.value == PanelValue::kZone && !is_named_time_zone(value))
    return "a name in pg_timezone_names, such as 'Europe/Berlin' or 'UTC'";
  return "";
}

}  // namespace

std::vector<std::string_view> panel_list_items(std::string_view text) {
  std::vector<std::string_view> items;
  if (trim(text).empty()) return items;
  for (size_t begin = 0; begin <= text.size();) {
    const size_t end = std::min(text.find(',', begin), text.size());
    items.push_back(trim(text.substr(begin, end - begin)));
    begin = end + 1;
  }
  return items;
}

Result<Dashboard::Options> bind_panel_options(const SourceText& text, std::string_view kind, const std::vector<Option>& options,
                                              const std::vector<std::string>& columns) {
  const PanelKind* const panel = find_panel_kind(kind);
  // The columns of a kind that takes no query are known only to the web console.
  const bool checks_columns = panel != nullptr && panel->query != PanelQuery::kNone;
  Dashboard::Options bound;
  for (const Option& option : options) {
    const std::string& name = option.name.text;
    const PanelOptionRule* rule = nullptr;
    std::vector<std::string_view> known;
    for (const PanelOptionRule& one : kPanelOptionRules) {
      if (!has_panel_option(panel, one.name)) continue;
      known.push_back(one.name);
      if (one.name == name) rule = &one;
    }
    if (rule == nullptr)
      return text.error_at(option.name.at, SqlState::kInvalidParameterValue,
                           fmt::format("{}{} have no option \"{}\"", kind, kind == "dashboard" ? "s" : " panels", name),
                           suggest_names(name, std::move(known)));
    if (find_option(options, name) != &option)
      return text.error_at(option.name.at, SqlState::kSyntaxError, fmt::format("option \"{}\" specified more than once", name));
    if (const std::string expected = expected_panel_value(*rule, option.value.text); !expected.empty())
      return text.error_at(option.value.at, SqlState::kInvalidParameterValue, fmt::format("{} must be {}", name, expected));
    for (const std::string_view column : columns_in_option(rule->value, option.value.text)) {
      if (!checks_columns || std::ranges::contains(columns, column)) continue;
      return text.error_at(option.value.at, SqlState::kUndefinedColumn,
                           fmt::format("\"{}\" in option {} is not a column of the query", column, name),
                           columns.empty() ? "add AS SELECT ..." : suggest_names(column, {columns.begin(), columns.end()}));
    }
    bound.emplace_back(name, option.value.text);
  }
  WEIR_CHECK(check_panel_scale(text, options));
  return bound;
}

}  // namespace weir::sql
