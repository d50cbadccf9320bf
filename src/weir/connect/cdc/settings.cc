#include "weir/connect/cdc/settings.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/text.h"

namespace weir::connect::cdc {
namespace {

// MySQL, whose names are folded, quotes them with backticks.
std::string with_double_quotes(std::string_view text) {
  std::string out;
  bool is_quoted = false;
  for (size_t i = 0; i < text.size(); ++i) {
    if (is_quoted && text.substr(i).starts_with("``")) {
      out += text[++i];
    } else if (text[i] == '`') {
      out += '"';
      is_quoted = !is_quoted;
    } else {
      out.append(is_quoted && text[i] == '"' ? 2 : 1, text[i]);
    }
  }
  return out;
}

Result<std::vector<postgres::TableName>> read_table_patterns(Options& options, std::string_view option, const std::string& schema,
                                                             bool folds_names) {
  WEIR_TRY(std::string text, options.required(option));
  if (folds_names) text = with_double_quotes(text);
  bool is_quoted = false;
  for (char& c : text) {
    if (c == '"') is_quoted = !is_quoted;
    if (c == '*' && !is_quoted) c = kWildcard;
  }
  auto names = postgres::parse_table_names(text);
  if (!names) return options.invalid(option, fmt::format("expected a list such as '{}.orders, sales.*'", schema));
  for (postgres::TableName& name : *names) {
    if (name.schema.empty()) name.schema = schema;
  }
  return names;
}

Result<std::vector<postgres::TableName>> read_column_list(Options& options, std::string_view option, bool folds_names) {
  WEIR_TRY(std::string text, options.text(option));
  if (text.empty()) return {};
  if (folds_names) text = with_double_quotes(ascii_lower(text));
  auto columns = postgres::parse_table_names(text).value_or(std::vector<postgres::TableName>(1));
  for (const postgres::TableName& column : columns) {
    if (column.schema.empty()) return options.invalid(option, "expected a list such as 'orders.total, orders.due'");
  }
  return columns;
}

}  // namespace

Result<void> read_capture_settings(Options& options, const std::string& schema, CaptureSettings& settings) {
  WEIR_TRY(const std::vector<postgres::TableName> names, read_table_patterns(options, "tables", schema, settings.folds_names));
  WEIR_TRY(const std::string excluded, options.text("exclude_tables"));
  if (!excluded.empty()) {
    WEIR_TRY(settings.excluded_tables, read_table_patterns(options, "exclude_tables", schema, settings.folds_names));
  }
  for (const postgres::TableName& name : names) {
    if (std::ranges::contains(settings.tables, name))
      return options.invalid("tables", fmt::format("table {} is listed twice", name.text()));
    if (std::ranges::contains(settings.excluded_tables, name))
      return options.invalid("exclude_tables", "an entry is also in the option tables");
    (name.text().contains(kWildcard) ? settings.table_patterns : settings.tables).push_back(name);
  }
  WEIR_TRY(settings.text_columns, read_column_list(options, "text_columns", settings.folds_names));
  WEIR_TRY(settings.columns, read_column_list(options, "columns", settings.folds_names));
  WEIR_TRY(settings.excluded_columns, read_column_list(options, "exclude_columns", settings.folds_names));
  WEIR_TRY(settings.chunk_rows_max, options.integer("snapshot_chunk_rows", 10'000, 1, 1'000'000));
  WEIR_TRY(const std::string on_schema_change, options.choice("on_schema_change", {"snapshot", "warn"}));
  settings.snapshots_on_schema_change = on_schema_change == "snapshot";
  WEIR_TRY(const std::string on_database_change, options.choice("on_database_change", {"fail", "snapshot"}));
  settings.snapshots_on_database_change = on_database_change == "snapshot";
  WEIR_TRY(settings.timeout, options.duration("timeout", 2min, 1s, 60min));
  // The binder applies these to the tables (sql/binder/options/source_table_options.h).
  for (const std::string_view name : {"watermark_columns", "watermark_delay", "idle_timeout", "late_topic"})
    WEIR_CHECK(options.text(name));
  return {};
}

void CaptureSettings::limit_timeout(Duration left, database::Address& address) {
  timeout = std::clamp<Duration>(left, 1s, timeout);
  address.connect_timeout = std::min<Duration>(address.connect_timeout, timeout / (std::ssize(address.further_hosts) + 1));
}

}  // namespace weir::connect::cdc
