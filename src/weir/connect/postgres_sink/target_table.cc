#include "weir/connect/postgres_sink/target_table.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/sql_state.h"

namespace weir::connect {
namespace {

using columnar::TypeKind;
using postgres::quote_identifier;

// The comment on a constraint that a sink may replace.
constexpr std::string_view kOwnKeyComment = "created by a Weir sink";

// $1 is the quoted name, $2 the comment, and $3 the schema or ''. An existing table is found through search_path.
constexpr std::string_view kDescribeTableSql = R"(
SELECT n.nspname, c.relkind, EXISTS (SELECT FROM pg_class p WHERE p.relnamespace = n.oid AND p.relname = 'weir_progress'),
  k.conname, k.contype, EXISTS (SELECT FROM pg_index i WHERE i.indrelid = c.oid AND i.indisunique)
FROM pg_namespace n LEFT JOIN pg_class c ON c.oid = to_regclass($1::text)
  LEFT JOIN pg_constraint k ON k.conrelid = c.oid AND obj_description(k.oid, 'pg_constraint') = $2::text
WHERE CASE WHEN c.oid IS NULL THEN n.nspname = coalesce(nullif($3::text, ''), current_schema())
  ELSE n.oid = c.relnamespace END)";

constexpr std::string_view kDescribeColumnsSql = R"(
SELECT a.attname, format_type(b.oid, -1), format_type(b.oid, greatest(a.atttypmod, t.typtypmod)), b.typcategory,
  a.attnotnull AND NOT a.atthasdef AND a.attidentity = '' AND t.typdefault IS NULL,
  EXISTS (SELECT FROM pg_constraint k WHERE k.conrelid = a.attrelid AND a.attnum = ANY (k.conkey)
    AND obj_description(k.oid, 'pg_constraint') = $2::text)
FROM pg_attribute a JOIN pg_type t ON t.oid = a.atttypid JOIN pg_type b ON b.oid = coalesce(nullif(t.typbasetype, 0), t.oid)
WHERE a.attrelid = to_regclass($1::text) AND a.attnum > 0 AND NOT a.attisdropped)";

std::string drop_own_key_sql(const TargetTable& table) {
  if (table.own_key.empty()) return "";
  const std::string name = table.name.quoted();
  std::string sql = fmt::format("ALTER TABLE {} DROP CONSTRAINT {};", name, quote_identifier(table.own_key));
  for (const TargetColumn& column : table.columns) {
    if (column.is_in_own_key) sql += fmt::format("ALTER TABLE {} ALTER {} DROP NOT NULL;", name, quote_identifier(column.name));
  }
  return sql;
}

// Weir's values with an OID alias type are numbers that mean nothing to another server.
std::string target_type_name(columnar::Type type) {
  type.oid_alias = columnar::OidAlias::kNone;
  return type.kind == TypeKind::kUnknown ? "text" : columnar::name_of(type);
}

// Whether the column reads the text of the values without dropping a part of it. A value that does not fit is rejected later.
bool can_store_type(const TargetColumn& column, const columnar::Type& type) {
  if (column.category == 'S' || column.type == target_type_name(columnar::without_modifiers(type))) return true;
  switch (type.kind) {
    case TypeKind::kUnknown:
    case TypeKind::kText: return true;
    case TypeKind::kJsonb: return column.type == "json";
    case TypeKind::kArray: return column.category == 'A';
    case TypeKind::kDate:
    case TypeKind::kTimestamp:
    case TypeKind::kTimestamptz: return column.type.starts_with("timestamp");
    default: return columnar::is_number(type.kind) && column.category == 'N';
  }
}

}  // namespace

const TargetColumn* TargetTable::find(std::string_view column) const {
  const auto found = std::ranges::find(columns, column, &TargetColumn::name);
  return found == columns.end() ? nullptr : &*found;
}

std::string TargetTable::quoted_progress_table() const { return postgres::TableName{name.schema, "weir_progress"}.quoted(); }

std::string TargetTable::regclass() const { return postgres::quote_literal(name.quoted()) + "::regclass"; }

std::string quoted_key_columns(const SinkRows& rows) {
  std::string names;
  for (const size_t column : *rows.key) names += (names.empty() ? "" : ", ") + quote_identifier(rows.schema->fields[column].name);
  return names;
}

std::vector<postgres::Statement> describe_table_statements(const postgres::TableName& name) {
  return {{std::string(kDescribeTableSql), {name.quoted(), std::string(kOwnKeyComment), name.schema}},
          {std::string(kDescribeColumnsSql), {name.quoted(), std::string(kOwnKeyComment)}}};
}

Result<TargetTable> parse_target_table(const postgres::TableName& name, std::span<const postgres::QueryResult> results) {
  const postgres::QueryResult& relation = results[0];
  if (relation.rows.empty()) {
    return fail(SqlState::kUndefinedObject,
                name.schema.empty() ? "the user's search_path has no schema; use table = 'SCHEMA.TABLE'"
                                    : fmt::format("schema \"{}\" does not exist in the target database", name.schema));
  }
  const std::string_view kind = relation.text(0, 1);
  TargetTable table{.name = {std::string(relation.text(0, 0)), name.name},
                    .exists = !kind.empty(),
                    .has_progress_table = relation.text(0, 2) == "t",
                    .own_key = std::string(relation.text(0, 3)),
                    .is_own_key_primary = relation.text(0, 4) == "p",
                    .has_unique_index = relation.text(0, 5) == "t"};
  if (table.exists && kind != "r" && kind != "p")
    return fail(SqlState::kWrongObjectType, fmt::format("{} is not a table", table.name.text()));
  const postgres::QueryResult& columns = results[1];
  for (size_t i = 0; i < columns.rows.size(); ++i) {
    table.columns.push_back({.name = std::string(columns.text(i, 0)),
                             .type = std::string(columns.text(i, 1)),
                             .modified_type = std::string(columns.text(i, 2)),
                             .category = columns.text(i, 3).empty() ? '\0' : columns.text(i, 3).front(),
                             .needs_value = columns.text(i, 4) == "t",
                             .is_in_own_key = columns.text(i, 5) == "t"});
  }
  return table;
}

std::string adapt_table_sql(const TargetTable& table, const SinkRows& rows) {
  const std::string name = table.name.quoted();
  std::string sql;
  if (!table.has_progress_table) {
    // A regclass survives a dump and restore, but does not match another table that is given the same name.
    sql = fmt::format(
        "CREATE TABLE {} (table_name text, sink text, commit_id text NOT NULL, commit_number bigint NOT NULL, offsets text NOT "
        "NULL, owns_rows boolean NOT NULL, relation regclass NOT NULL, committed_at timestamptz, PRIMARY KEY (table_name, "
        "sink));",
        table.quoted_progress_table());
  }
  std::string columns;
  for (const columnar::Field& field : rows.schema->fields) {
    if (table.find(field.name) != nullptr) continue;
    columns += fmt::format("{}{}{} {}", columns.empty() ? "" : ", ", table.exists ? "ADD COLUMN " : "",
                           quote_identifier(field.name), target_type_name(field.type));
  }
  if (table.exists) return columns.empty() ? sql : fmt::format("{}ALTER TABLE {} {};", sql, name, columns);
  if (rows.key) columns += fmt::format(", PRIMARY KEY ({})", quoted_key_columns(rows));
  // Any progress belongs to an earlier table of that name.
  return fmt::format("{}CREATE TABLE {} ({}); DELETE FROM {} WHERE table_name = {};", sql, name, columns,
                     table.quoted_progress_table(), postgres::quote_literal(table.name.name));
}

std::string mark_primary_key_query(const TargetTable& table) {
  return fmt::format(
      "SELECT format('COMMENT ON CONSTRAINT %I ON %s IS %L', conname, {0}, {1}) FROM pg_constraint WHERE conrelid = "
      "to_regclass({0}) AND contype = 'p'",
      postgres::quote_literal(table.name.quoted()), postgres::quote_literal(kOwnKeyComment));
}

Result<void> check_target_columns(const TargetTable& table, const SinkRows& rows) {
  for (const columnar::Field& field : rows.schema->fields) {
    const TargetColumn* const column = table.find(field.name);
    if (column == nullptr) {
      return fail(SqlState::kUndefinedColumn,
                  fmt::format("column \"{}\" of table {} does not exist; add it with type {}, and run ALTER SINK ... RESUME",
                              field.name, table.name.text(), target_type_name(field.type)));
    }
    if (can_store_type(*column, field.type)) continue;
    return fail(SqlState::kDatatypeMismatch,
                fmt::format("column \"{}\" of table {} is of type {}, but the sink writes {}; cast it in the sink's query, or "
                            "change the column",
                            field.name, table.name.text(), column->modified_type, target_type_name(field.type)));
  }
  for (const TargetColumn& column : table.columns) {
    if (!column.needs_value || column.is_in_own_key || rows.schema->find(column.name)) continue;
    return fail(SqlState::kNotNullViolation,
                fmt::format("column \"{}\" of table {} is NOT NULL and has no default, but the sink does not write it; add it to "
                            "the sink's query, or give it a default",
                            column.name, table.name.text()));
  }
  return {};
}

std::string outdated_columns_warning(const TargetTable& table, const SinkRows& rows) {
  std::string text;
  for (const TargetColumn& column : table.columns) {
    const std::optional<size_t> index = rows.schema->find(column.name);
    if (!index) {
      text += fmt::format(". Column \"{}\" is not written, so rows that remain keep their values in it", column.name);
    } else if (rows.schema->fields[*index].type.kind == TypeKind::kText && column.category != 'S') {
      text += fmt::format(". Column \"{}\" is of type {}, and rejects other text", column.name, column.modified_type);
    }
  }
  return text;
}

std::string deferrable_key_query(const TargetTable& table, const SinkRows& rows) {
  std::string names;
  for (const size_t column : *rows.key)
    names += (names.empty() ? "" : ", ") + postgres::quote_literal(rows.schema->fields[column].name);
  return fmt::format(
      "SELECT conname FROM pg_constraint, LATERAL (SELECT array_agg(attnum) AS key FROM pg_attribute WHERE attrelid = conrelid "
      "AND "
      "attname IN ({})) sink WHERE conrelid = {} AND contype IN ('p', 'u') AND condeferrable AND conkey @> key AND conkey <@ key",
      names, table.regclass());
}

bool has_same_key(const TargetTable& table, const SinkRows& rows) {
  return std::ranges::all_of(table.columns, [&](const TargetColumn& column) {
    const std::optional<size_t> index = rows.schema->find(column.name);
    return column.is_in_own_key == (index && rows.key && std::ranges::count(*rows.key, *index) > 0);
  });
}

std::string change_key_sql(const TargetTable& table, const SinkRows& rows) {
  if (!rows.key) return drop_own_key_sql(table);
  return fmt::format("{}ALTER TABLE {} ADD PRIMARY KEY ({})", drop_own_key_sql(table), table.name.quoted(),
                     quoted_key_columns(rows));
}

std::string allow_null_keys_sql(const TargetTable& table, const SinkRows& rows, int server_version) {
  constexpr int kNullsNotDistinctVersion = 15;
  return fmt::format("{0}ALTER TABLE {1} ADD CONSTRAINT {2} UNIQUE {3}({4}); COMMENT ON CONSTRAINT {2} ON {1} IS {5}",
                     drop_own_key_sql(table), table.name.quoted(), quote_identifier(table.own_key),
                     server_version >= kNullsNotDistinctVersion ? "NULLS NOT DISTINCT " : "", quoted_key_columns(rows),
                     postgres::quote_literal(kOwnKeyComment));
}

}  // namespace weir::connect
