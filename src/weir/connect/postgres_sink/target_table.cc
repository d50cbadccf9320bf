#include "weir/connect/postgres_sink/target_table.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/parse_prefix.h"
#include "weir/base/sql_state.h"

namespace weir::connect {
namespace {

using columnar::TypeKind;
using postgres::quote_identifier;

// The comment on a constraint that a sink may replace. On a column that it may widen, " as " and the type follow.
constexpr std::string_view kOwnKeyComment = "created by a Weir sink";

// $1 is the quoted name, $2 the comment, and $3 the schema or ''. An existing table is found through search_path.
// The bits of tgtype are 1 for ROW, 2 for BEFORE and 4 for INSERT.
constexpr std::string_view kDescribeTableSql = R"(
WITH tree AS (SELECT to_regclass($1::text)::oid AS id UNION SELECT relid::oid FROM pg_partition_tree(to_regclass($1::text))),
  referring AS (SELECT *, conrelid IN (TABLE tree) AS is_own FROM pg_constraint WHERE confrelid IN (TABLE tree)),
  triggers AS (SELECT tgconstraint, tgtype FROM pg_trigger WHERE tgrelid IN (TABLE tree) AND NOT tgisinternal)
SELECT n.nspname, c.relkind, EXISTS (SELECT FROM pg_class p WHERE p.relnamespace = n.oid AND p.relname = 'weir_progress'),
  k.conname, k.contype,
  (SELECT max((SELECT count(*) FROM pg_index WHERE indrelid = id AND (indisunique OR indisexclusion))) FROM tree),
  EXISTS (SELECT FROM referring WHERE is_own) OR EXISTS (SELECT FROM triggers WHERE tgconstraint <> 0),
  (SELECT string_agg(DISTINCT (SELECT string_agg(format('child.%I = t.%I', a.attname, b.attname), ' AND ')
      FROM unnest(f.conkey, f.confkey) u (child, parent), pg_attribute a, pg_attribute b
      WHERE (a.attrelid, a.attnum, b.attrelid, b.attnum) = (f.conrelid, child, f.confrelid, parent)), ' OR ')
    FROM referring f WHERE is_own AND confdeltype NOT IN ('a', 'r')),
  NOT EXISTS (SELECT FROM referring WHERE confdeltype <> 'a') AND NOT EXISTS (TABLE triggers),
  c.relhasrules, has_database_privilege(current_database(), 'TEMPORARY'),
  (SELECT min(oid::regclass::text) FROM pg_class WHERE oid IN (TABLE tree) AND relkind = 'r' AND relpersistence = 'u'),
  EXISTS (SELECT FROM pg_partitioned_table WHERE partrelid IN (TABLE tree) AND partexprs IS NOT NULL),
  c.relhasrules OR EXISTS (SELECT FROM triggers WHERE tgtype & 3 = 3),
  c.relkind = 'r' AND EXISTS (SELECT FROM pg_inherits WHERE inhparent = c.oid)
    AND (c.relhasrules OR EXISTS (SELECT FROM triggers WHERE tgtype & 7 = 7))
FROM pg_namespace n LEFT JOIN pg_class c ON c.oid = to_regclass($1::text)
  LEFT JOIN pg_constraint k ON k.conrelid = c.oid AND obj_description(k.oid, 'pg_constraint') = $2::text
WHERE CASE WHEN c.oid IS NULL THEN n.nspname = coalesce(nullif($3::text, ''), current_schema())
  ELSE n.oid = c.relnamespace END)";

// `layers` leads from a column's type through domains and arrays. b is the first that is no domain, and s the last.
constexpr std::string_view kDescribeColumnsSql = R"(
WITH RECURSIVE layers AS (
  SELECT attnum, 0 AS depth, atttypid AS id, atttypmod AS modifier FROM pg_attribute WHERE attrelid = to_regclass($1::text)
  UNION ALL SELECT attnum, depth + 1, coalesce(nullif(typbasetype, 0), typelem), greatest(modifier, typtypmod)
  FROM layers JOIN pg_type ON oid = id WHERE typtype = 'd' OR typcategory = 'A'),
  tree_columns AS (SELECT attrelid, attnum, attname FROM pg_attribute WHERE attrelid = ANY (to_regclass($1::text)::oid
    || ARRAY(SELECT relid::oid FROM pg_partition_tree(to_regclass($1::text)))))
SELECT a.attname, format_type(b.id, -1), format_type(b.id, b.modifier), t.typcategory, format_type(s.id, -1),
  CASE WHEN s.id = 'money'::regtype THEN scale(0::money::numeric) ELSE s.modifier END,
  a.attnotnull AND NOT a.atthasdef AND a.attidentity = '' AND t.typdefault IS NULL,
  EXISTS (SELECT FROM pg_constraint k WHERE k.conrelid = a.attrelid AND a.attnum = ANY (k.conkey)
    AND obj_description(k.oid, 'pg_constraint') = $2::text),
  a.attidentity = 'a', a.attgenerated <> '', (SELECT collisdeterministic FROM pg_collation WHERE oid = a.attcollation),
  (SELECT pg_has_role(relowner, 'USAGE') FROM pg_class WHERE oid = a.attrelid) AND NOT EXISTS (SELECT FROM pg_depend
    WHERE (refclassid, refobjid, refobjsubid) = ('pg_class'::regclass, a.attrelid, a.attnum) AND deptype = 'n'
      AND classid <> 'pg_constraint'::regclass),
  col_description(a.attrelid, a.attnum), format_type(a.atttypid, a.atttypmod),
  a.attname IN (SELECT m.attname FROM tree_columns m JOIN pg_constraint ON confrelid = m.attrelid AND m.attnum = ANY (confkey)
    WHERE confupdtype <> 'a'),
  a.attname IN (SELECT m.attname FROM tree_columns m JOIN pg_partitioned_table ON partrelid = m.attrelid
    AND m.attnum = ANY (partattrs))
FROM pg_attribute a JOIN pg_type t ON t.oid = a.atttypid,
  LATERAL (SELECT l.* FROM layers l JOIN pg_type y ON y.oid = id WHERE l.attnum = a.attnum AND y.typtype <> 'd'
    ORDER BY depth LIMIT 1) b,
  LATERAL (SELECT * FROM layers l WHERE l.attnum = a.attnum ORDER BY depth DESC LIMIT 1) s
WHERE a.attrelid = to_regclass($1::text) AND a.attnum > 0 AND NOT a.attisdropped ORDER BY a.attnum)";

std::string own_column_comment(std::string_view type) { return fmt::format("{} as {}", kOwnKeyComment, type); }

std::string mark_column_sql(const TargetTable& table, std::string_view column, const columnar::Type& type) {
  return fmt::format("COMMENT ON COLUMN {}.{} IS {};", table.name.quoted(), quote_identifier(column),
                     postgres::quote_literal(own_column_comment(target_type_name(type))));
}

TargetColumn parse_target_column(const postgres::QueryResult& columns, size_t row, bool has_own_key) {
  const auto text = [&](size_t column) { return std::string(columns.text(row, column)); };
  TargetColumn column{.name = text(0),
                      .type = text(1),
                      .modified_type = text(2),
                      .category = text(3)[0],
                      .scalar_type = text(4),
                      .modifier = parse_prefix<int32_t>(text(5)),
                      .needs_value = text(6) == "t",
                      .is_in_own_key = text(7) == "t",
                      .is_always_identity = text(8) == "t",
                      .is_generated = text(9) == "t",
                      .is_deterministic = text(10) != "f",
                      .can_be_altered = text(11) == "t",
                      .has_update_action = text(14) == "t",
                      .is_partition_key = text(15) == "t"};
  const std::string comment = text(12);
  const std::string declared_type = text(13);
  if (comment == own_column_comment(declared_type))
    column.creator = TargetColumn::Creator::kSink;
  else if (has_own_key && !comment.starts_with(kOwnKeyComment) && declared_type == column.modified_type)
    column.creator = TargetColumn::Creator::kUnmarked;
  return column;
}

bool is_widened(const TargetColumn& column, const columnar::Type& type) {
  return column.can_be_altered && widened_type(column, type);
}

// A float is converted through its text, like the values that the sink writes.
std::string alter_type_clause(const TargetColumn& column, const columnar::Type& type) {
  const std::string name = quote_identifier(column.name);
  const bool is_float = column.scalar_type == "real" || column.scalar_type == "double precision";
  return fmt::format("ALTER {0} TYPE {1} USING {0}{2}::{1}", name, target_type_name(type), is_float ? "::text" : "");
}

std::string drop_own_key_sql(const TargetTable& table) {
  if (table.own_key.empty()) return "";
  const std::string name = table.name.quoted();
  std::string sql = fmt::format("ALTER TABLE {} DROP CONSTRAINT {};", name, quote_identifier(table.own_key));
  for (const TargetColumn& column : table.columns) {
    if (column.is_in_own_key) sql += fmt::format("ALTER TABLE {} ALTER {} DROP NOT NULL;", name, quote_identifier(column.name));
  }
  return sql;
}

}  // namespace

const TargetColumn* TargetTable::find(std::string_view column) const {
  const auto found = std::ranges::find(columns, column, &TargetColumn::name);
  return found == columns.end() ? nullptr : &*found;
}

std::string TargetTable::quoted_progress_table() const { return postgres::TableName{name.schema, "weir_progress"}.quoted(); }

std::string TargetTable::scanned_name() const { return (is_partitioned || may_route_rows ? "" : "ONLY ") + name.quoted(); }

std::string TargetTable::regclass() const { return postgres::quote_literal(name.quoted()) + "::regclass"; }

std::string TargetTable::version_sql() const {
  return fmt::format(
      "(SELECT concat_ws(' ', c.xmin, (SELECT sum(xmin::text::bigint) FROM pg_attribute WHERE attrelid = c.oid), "
      "(SELECT sum(indexrelid::bigint) FROM pg_index WHERE indrelid = c.oid), "
      "(SELECT sum(oid::bigint) FROM pg_trigger WHERE tgrelid = c.oid)) FROM pg_class c WHERE c.oid = to_regclass({}))",
      postgres::quote_literal(name.quoted()));
}

std::string quoted_key_columns(const SinkRows& rows) {
  std::string names;
  for (const size_t column : *rows.key) names += (names.empty() ? "" : ", ") + quote_identifier(rows.schema->fields[column].name);
  return names;
}

std::vector<postgres::Statement> describe_table_statements(const postgres::TableName& name) {
  return {{"SELECT " + TargetTable{name}.version_sql()},
          {std::string(kDescribeTableSql), {name.quoted(), std::string(kOwnKeyComment), name.schema}},
          {std::string(kDescribeColumnsSql), {name.quoted(), std::string(kOwnKeyComment)}}};
}

Result<TargetTable> parse_target_table(const postgres::TableName& name, std::span<const postgres::QueryResult> results) {
  const postgres::QueryResult& relation = results[1];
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
                    .unique_indexes = parse_prefix<int32_t>(relation.text(0, 5)),
                    .has_self_reference = relation.text(0, 6) == "t",
                    .cascade_condition = std::string(relation.text(0, 7)),
                    .can_reinsert = relation.text(0, 8) == "t",
                    .has_rules = relation.text(0, 9) == "t",
                    .can_stage = relation.text(0, 10) == "t",
                    .unlogged_table = std::string(relation.text(0, 11)),
                    .is_partitioned = kind == "p",
                    .has_partition_expression = relation.text(0, 12) == "t",
                    .may_skip_changes = relation.text(0, 13) == "t",
                    .may_route_rows = relation.text(0, 14) == "t",
                    .version = std::string(results[0].text(0, 0))};
  if (table.exists && kind != "r" && kind != "p")
    return fail(SqlState::kWrongObjectType, fmt::format("{} is not a table", table.name.text()));
  const postgres::QueryResult& columns = results[2];
  for (size_t i = 0; i < columns.rows.size(); ++i)
    table.columns.push_back(parse_target_column(columns, i, !table.own_key.empty()));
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
  std::string marks;
  for (const columnar::Field& field : rows.schema->fields) {
    if (table.find(field.name) != nullptr) continue;
    marks += mark_column_sql(table, field.name, field.type);
    columns += fmt::format("{}{}{} {}", columns.empty() ? "" : ", ", table.exists ? "ADD COLUMN " : "",
                           quote_identifier(field.name), target_type_name(field.type));
  }
  if (table.exists) return columns.empty() ? sql : fmt::format("{}ALTER TABLE {} {};{}", sql, name, columns, marks);
  if (rows.key) columns += fmt::format(", PRIMARY KEY ({})", quoted_key_columns(rows));
  // Any progress belongs to an earlier table of that name.
  return fmt::format("{}CREATE TABLE {} ({});{} DELETE FROM {} WHERE table_name = {};", sql, name, columns, marks,
                     table.quoted_progress_table(), postgres::quote_literal(table.name.name));
}

std::string widen_columns_sql(const TargetTable& table, const SinkRows& rows) {
  std::string clauses;
  std::string marks;
  for (const columnar::Field& field : rows.schema->fields) {
    const TargetColumn* const column = table.find(field.name);
    if (column == nullptr || !is_widened(*column, field.type)) continue;
    const columnar::Type wider = *widened_type(*column, field.type);
    clauses += (clauses.empty() ? "" : ", ") + alter_type_clause(*column, wider);
    marks += mark_column_sql(table, field.name, wider);
  }
  return clauses.empty() ? "" : fmt::format("ALTER TABLE {} {};{}", table.name.quoted(), clauses, marks);
}

std::string mark_primary_key_query(const TargetTable& table) {
  return fmt::format(
      "SELECT format('COMMENT ON CONSTRAINT %I ON %s IS %L', conname, {0}, {1}) FROM pg_constraint WHERE conrelid = "
      "to_regclass({0}) AND contype = 'p'",
      postgres::quote_literal(table.name.quoted()), postgres::quote_literal(kOwnKeyComment));
}

Result<void> check_target_columns(const TargetTable& table, const SinkRows& rows, bool will_widen) {
  for (const columnar::Field& field : rows.schema->fields) {
    const TargetColumn* const column = table.find(field.name);
    if (column == nullptr) {
      return fail(SqlState::kUndefinedColumn, fmt::format("column \"{}\" of table {} does not exist; add it with type {}",
                                                          field.name, table.name.text(), target_type_name(field.type)));
    }
    if (can_store_type(*column, field.type) || (will_widen && is_widened(*column, field.type))) continue;
    std::string remedy = "change the column";
    if (column->creator == TargetColumn::Creator::kSink && !column->is_in_own_key) {
      remedy += fmt::format(". To discard its values and let the sink add it again, run ALTER TABLE {} DROP COLUMN {}",
                            table.name.quoted(), quote_identifier(field.name));
    }
    return fail(SqlState::kDatatypeMismatch,
                fmt::format("column \"{}\" of table {} is of type {}, but the sink writes {}; cast it in the sink's query, or {}",
                            field.name, table.name.text(), column->modified_type, target_type_name(field.type), remedy));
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

std::string lossy_table_warning(const TargetTable& table, const SinkRows& rows, bool will_widen) {
  std::string text;
  for (const columnar::Field& field : rows.schema->fields) {
    const TargetColumn& column = *table.find(field.name);
    if (will_widen && is_widened(column, field.type)) continue;
    const std::optional<columnar::Type> wider = widened_type(column, field.type);
    const bool rounds = rounds_values(column, field.type);
    const bool cuts_spaces = cuts_trailing_spaces(column, field.type);
    if (!rounds && !cuts_spaces && !wider) continue;
    const std::string_view effect = rounds ? "rounds or truncates" : "rejects some";
    text += fmt::format(". Column \"{}\" is of type {}, which {} values of type {}; to store them exactly, run ALTER TABLE {} {}",
                        column.name, column.modified_type, cuts_spaces ? "can cut trailing spaces from" : effect,
                        target_type_name(field.type), table.name.quoted(), alter_type_clause(column, wider.value_or(field.type)));
  }
  if (table.may_route_rows && !rows.is_append_only) {
    text += fmt::format(
        ". A trigger or rule of table {} may route rows to the tables that inherit from it, so the sink can also delete their "
        "rows",
        table.name.text());
  }
  if (!table.unlogged_table.empty()) {
    text += fmt::format(
        ". Table {0} is UNLOGGED: a crash of PostgreSQL empties it, and the sink does not write those rows again; run ALTER "
        "TABLE {0} SET LOGGED",
        table.unlogged_table);
  }
  return text;
}

std::string merged_keys_warning(const TargetTable& table, const SinkRows& rows) {
  std::string text;
  for (const size_t index : rows.key.value_or(std::vector<size_t>())) {
    const TargetColumn& column = *table.find(rows.schema->fields[index].name);
    if (column.is_deterministic && !column.scalar_type.ends_with("citext")) continue;
    text += fmt::format(
        ". Key column \"{}\" treats different strings as equal, so the result must not have two such keys at the same time",
        column.name);
  }
  return text;
}

std::string outdated_columns_warning(const TargetTable& table, const SinkRows& rows) {
  std::string text;
  for (const TargetColumn& column : table.columns) {
    const std::optional<size_t> index = rows.schema->find(column.name);
    if (!index) {
      text += fmt::format(". Column \"{}\" is not written, so rows that remain keep their values in it", column.name);
    } else if (rows.schema->fields[*index].type.kind == TypeKind::kText && column.category != 'S' &&
               !widened_type(column, rows.schema->fields[*index].type)) {
      text += fmt::format(". Column \"{}\" is of type {}, and rejects other text", column.name, column.modified_type);
    }
  }
  return text;
}

std::string missing_index_remedy(const TargetTable& table, const SinkRows& rows) {
  if (table.has_partition_expression) return "partitioning by an expression allows none, so partition it by columns of that key";
  std::string missing;
  for (const TargetColumn& column : table.columns) {
    const std::optional<size_t> index = rows.schema->find(column.name);
    if (column.is_partition_key && (!index || std::ranges::count(*rows.key, *index) == 0))
      missing += ", " + quote_identifier(column.name);
  }
  std::string create =
      fmt::format("run CREATE UNIQUE INDEX ON {} ({}{})", table.name.quoted(), quoted_key_columns(rows), missing);
  if (missing.empty()) return create;
  return fmt::format(
      "such an index must include the partition key, so add {} to the sink's key, for example with GROUP BY, and {}",
      missing.substr(2), create);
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
