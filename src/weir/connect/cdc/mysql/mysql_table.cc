#include "weir/connect/cdc/mysql/mysql_table.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/crc32c.h"
#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/connect/cdc/column_lists.h"
#include "weir/connect/cdc/relations.h"

namespace weir::connect::cdc {
namespace {

enum ShownResult : uint8_t { kShownColumns, kShownKeys, kShownDefinition };
enum ShownColumn : uint8_t { kShownName = 0, kShownType = 1, kShownCollation = 2, kShownKey = 4, kShownExtra = 6 };
enum ShownKeyPart : uint8_t { kIndexName = 2, kIndexColumn = 4 };

// The first index is the primary key, or the unique one on NOT NULL columns that replaces it.
std::vector<std::string> primary_key_of(const mysql::Rows& columns, const mysql::Rows& keys) {
  std::vector<std::string> key;
  for (size_t row = 0; row < keys.rows.size() && keys.text(row, kIndexName) == keys.text(0, kIndexName); ++row)
    key.push_back(ascii_lower(keys.text(row, kIndexColumn)));
  size_t matches = 0;
  for (size_t row = 0; row < columns.rows.size(); ++row) {
    if (columns.text(row, kShownKey) == "PRI" && std::ranges::contains(key, ascii_lower(columns.text(row, kShownName))))
      ++matches;
  }
  return matches == key.size() ? key : std::vector<std::string>();
}

Result<void> check_mysql_definition(const std::string& definition, const std::string& name, bool has_key, bool accepts_cascades) {
  const std::vector<mysql::Token> tokens = mysql::tokens_of(definition);
  const auto has = [&](std::string_view first, std::string_view second) {
    return std::ranges::adjacent_find(tokens, [&](const auto& a, const auto& b) { return a.is({first}) && b.is({second}); }) !=
           tokens.end();
  };
  const auto unsupported = [](std::string reason) { return fail(SqlState::kFeatureNotSupported, std::move(reason)); };
  if (!has("engine", "=")) return unsupported("it is not a table");
  if (!has("=", "innodb"))
    return unsupported(fmt::format("it has no transactions; run in MySQL: ALTER TABLE {} ENGINE = InnoDB", name));
  if (has("system", "versioning")) return unsupported("tables with system versioning are not supported");
  if (!has_key) {
    return unsupported(
        fmt::format("it has no primary key; run in MySQL: ALTER TABLE {} ADD PRIMARY KEY (...), or ALTER TABLE {} ADD "
                    "row_id bigint AUTO_INCREMENT INVISIBLE PRIMARY KEY",
                    name, name));
  }
  if (accepts_cascades || !mysql::has_cascade(tokens)) return {};
  return unsupported(
      "one of its foreign keys has CASCADE or SET NULL, and the server does not log the changes that these make; use RESTRICT, "
      "or set on_cascade = 'ignore' if the referenced keys are never updated or deleted");
}

// For a statement: fails if excluded values may have another name now. `names` are those of all columns.
Result<void> check_listed_columns(const CaptureSettings& settings, const ListedTable& listed, const TableProgress* progress,
                                  const CapturedTable& table, std::vector<std::string> names) {
  if (progress != nullptr) {
    for (const auto& [name, former] : progress->renamed_exclusions) names.push_back(former);
  }
  for (const postgres::TableName& column : settings.columns) {
    if (column.schema != listed.relation) continue;
    if (!std::ranges::contains(names, column.name)) return unknown_listed_column("columns", column);
    if (is_excluded_column(settings, listed.relation, progress, column.name) &&
        !is_excluded_column(settings, listed.relation, nullptr, column.name))
      return formerly_excluded_column(listed.relation, column.name, progress->renamed_exclusions.at(column.name));
  }
  for (const postgres::TableName& column : settings.excluded_columns) {
    if (column.schema == listed.relation && !std::ranges::contains(names, column.name))
      return unknown_listed_column("exclude_columns", column);
  }
  const NumberedColumn* const added = new_unlisted_column(settings, listed, table);
  if (added != nullptr && progress != nullptr && progress->may_be_replaced) return unconfirmed_column(added->name);
  return {};
}

void add_mysql_field(MysqlTable& table, const std::string& spelling, MysqlType type, bool is_key, bool is_text) {
  const std::string name = ascii_lower(spelling);
  type.keeps_zero_date = is_key;
  if (is_text || (is_key && !is_key_type(type.value.type))) type.read_as_text();
  if (!type.is_supported()) {
    table.captured.skip_unless(fail(
        SqlState::kFeatureNotSupported,
        fmt::format(
            "column {} has the character set {}, which is not supported; convert it to utf8mb4, or list it in exclude_columns",
            name, type.charset_name)));
  }
  const std::string version =
      fmt::format("{} {} {} {}", name, columnar::name_of(type.value.type), type.charset_name, type.keeps_zero_date);
  table.captured.format.add({.name = name}, type.value);
  table.captured.columns.push_back({.number = crc32c(as_bytes(name)), .xmin = crc32c(as_bytes(version))});
  table.captured.fingerprint = crc32c(as_bytes(version), static_cast<uint32_t>(table.captured.fingerprint));
  table.fields.push_back({spelling, std::move(type)});
}

}  // namespace

bool MysqlServer::is_same_name(std::string_view a, std::string_view b) const {
  return ignores_table_case ? equals_ignore_case(a, b) : a == b;
}

bool MysqlTable::fits_relation(const Tuple& row) const {
  using enum columnar::TypeKind;
  return std::ranges::all_of(retyped, [&](const auto& entry) {
    const auto& [field, type] = entry;
    const std::string_view whole = row[field].text.substr(0, row[field].text.find('.'));
    if (type.kind == kNumeric)
      return type.precision == 0 ||
             std::ssize(whole.substr(std::min(whole.find_first_not_of("-0"), whole.size()))) <= type.precision - type.scale;
    const int64_t max = type.kind == kSmallint ? INT16_MAX : type.kind == kInteger ? INT32_MAX : INT64_MAX;
    return !columnar::is_integer(type.kind) || whole.empty() || parse_integer<int64_t>(whole, {.min = -max - 1, .max = max});
  });
}

bool MysqlServer::affects(const mysql::TableChange& change, const postgres::TableName& table) const {
  return is_same_name(change.database, table.schema) && (change.table.empty() || is_same_name(change.table, table.name));
}

const NumberedColumn* new_unlisted_column(const CaptureSettings& settings, const ListedTable& listed,
                                          const CapturedTable& table) {
  const auto mentions_table = [&](const auto& list) {
    return std::ranges::count(list, listed.relation, &postgres::TableName::schema) > 0;
  };
  if (listed.declared == nullptr || !mentions_table(settings.excluded_columns) || mentions_table(settings.columns))
    return nullptr;
  for (const NumberedColumn& column : table.stored_columns) {
    if (std::ranges::count(listed.declared->columns, column.name, &SourceTable::Column::name) == 0) return &column;
  }
  return nullptr;
}

std::string quoted_for_mysql(const postgres::TableName& table) {
  return mysql::quote_identifier(table.schema) + "." + mysql::quote_identifier(table.name);
}

std::vector<std::string> definition_statements(const postgres::TableName& table) {
  const std::string name = quoted_for_mysql(table);
  return {"SHOW FULL COLUMNS FROM " + name, "SHOW KEYS FROM " + name, "SHOW CREATE TABLE " + name};
}

bool is_excluded_column(const CaptureSettings& settings, const std::string& relation, const TableProgress* progress,
                        const std::string& column) {
  const auto is_excluded = [&](const std::string& name) {
    const bool has_list = std::ranges::count(settings.columns, relation, &postgres::TableName::schema) > 0;
    return std::ranges::contains(settings.excluded_columns, postgres::TableName{relation, name}) ||
           (has_list && !std::ranges::contains(settings.columns, postgres::TableName{relation, name}));
  };
  return is_excluded(column) || (progress != nullptr && progress->renamed_exclusions.contains(column) &&
                                 is_excluded(progress->renamed_exclusions.at(column)));
}

MysqlTable mysql_table_of(const Result<std::vector<mysql::Rows>>& shown, const MysqlSettings& settings, const MysqlServer& server,
                          const ListedTable& listed, const TableProgress* progress) {
  MysqlTable table{.captured = {.name = listed.name}};
  CapturedTable& captured = table.captured;
  captured.source_fields = source_fields(settings.source, listed.name.schema, listed.name.schema, listed.name.name);
  if (!shown) {
    captured.skip_unless(fail(shown.error()));
    return table;
  }
  const mysql::Rows& columns = (*shown)[kShownColumns];
  const std::vector<std::string> key = primary_key_of(columns, (*shown)[kShownKeys]);
  captured.skip_unless(check_mysql_definition((*shown)[kShownDefinition].text(0, 1), quoted_for_mysql(listed.name), !key.empty(),
                                              settings.ignores_cascades || server.logs_cascades));
  std::vector<std::string> names;
  for (size_t row = 0; row < columns.rows.size(); ++row) {
    const std::string& name = names.emplace_back(ascii_lower(columns.text(row, kShownName)));
    MysqlType type = MysqlType::parse(columns.text(row, kShownType), columns.text(row, kShownCollation), server.charsets);
    if (type.type == mysql::ColumnType::kUnsupported) {
      captured.skip_unless(fail(SqlState::kFeatureNotSupported,
                                fmt::format("column {} is stored as {}, which is not supported; rewrite it with ALTER TABLE",
                                            name, columns.text(row, kShownType))));
    }
    if (is_excluded_column(settings, listed.relation, progress, name)) continue;
    if (columns.text(row, kShownExtra).contains("VIRTUAL")) {
      captured.generated_columns.push_back(name);
      continue;
    }
    captured.stored_columns.push_back({crc32c(as_bytes(name)), name});
    const bool is_key = std::ranges::contains(key, name);
    if (listed.is_running && !is_key && std::ranges::count(listed.declared->columns, name, &SourceTable::Column::name) == 0)
      continue;
    add_mysql_field(table, columns.text(row, kShownName), std::move(type), is_key,
                    std::ranges::contains(settings.text_columns, postgres::TableName{listed.relation, name}));
  }
  const bool was_valid = !captured.stop;
  if (!listed.is_running) captured.skip_unless(check_listed_columns(settings, listed, progress, captured, std::move(names)));
  if (!key.empty()) captured.skip_unless(set_table_key(captured, key));
  captured.has_invalid_column_list = was_valid && captured.stop;
  if (listed.declared != nullptr) captured.skip_unless(check_key_format(captured, progress));
  WEIR_ASSERT(table.fields.size() == captured.format.fields.size(), table.fields.size(), captured.format.fields.size());
  if (!listed.is_running) return table;
  for (const auto& field : captured.format.fields) {
    const bool is_declared = std::ranges::contains(listed.declared->columns, field.column.name, &SourceTable::Column::name);
    WEIR_ASSERT(is_declared || std::ranges::contains(key, field.column.name), listed.relation, field.column.name);
  }
  for (const SourceTable::Column& column : listed.declared->columns) {
    const std::optional<size_t> field = captured.format.find(column.name);
    if (field && captured.format.fields[*field].type.type != column.type) table.retyped[*field] = column.type;
  }
  // Readers would skip such a row, and show the rest of its transaction. The topic continues.
  if (progress->has_unfit_values && !table.retyped.empty() && !captured.stop) {
    captured.stop =
        Error(SqlState::kDatatypeMismatch,
              fmt::format("a widened column has a value that does not fit its former type; run ALTER SOURCE {} REFRESH",
                          settings.source));
  }
  return table;
}

}  // namespace weir::connect::cdc
