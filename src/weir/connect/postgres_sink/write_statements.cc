#include "weir/connect/postgres_sink/write_statements.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <numeric>
#include <utility>

#include <fmt/core.h>

#include "weir/base/function_ref.h"

namespace weir::connect {
namespace {

using postgres::quote_identifier;

constexpr std::string_view kWrittenKeysTable = "pg_temp.weir_written_keys";

void append_array_element(std::string& array, std::string_view text) {
  array += '"';
  for (const char c : text) {
    if (c == '"' || c == '\\') array += '\\';
    array += c;
  }
  array += '"';
}

std::string column_array(const columnar::Column& column, const std::vector<uint32_t>& rows) {
  std::string array = "{";
  for (const uint32_t row : rows) {
    if (array.size() > 1) array += ',';
    if (column.is_null(row))
      array += "NULL";
    else if (column.type.kind == columnar::TypeKind::kText)
      append_array_element(array, column.text(row));
    else
      append_array_element(array, columnar::text_of(column.value(row)));
  }
  return array + "}";
}

// Builds the statements for some rows of a batch. In their SQL, t is the table and r the rows, whose column cN is the text of the
// sink's column N.
class SinkStatementBuilder {
 public:
  SinkStatementBuilder(const TargetTable& table, const SinkRows& sink, const columnar::Batch& batch,
                       const std::vector<uint32_t>& rows)
      : table_(table), sink_(sink), batch_(batch), rows_(rows), name_(table.name.quoted()), all_(sink.schema->fields.size()) {
    std::iota(all_.begin(), all_.end(), 0);
  }

  postgres::Statement insert() const {
    if (sink_.is_append_only) return statement(all_, insert_sql(unnest(all_)));
    return with_copies(statement(all_, insert_sql(unnest(all_, true) + ", generate_series(1, r.copies)")));
  }

  // Compares the text of whole rows, because that treats NULLs as equal and works for types without an equality operator.
  postgres::Statement delete_copies() const {
    const std::string wanted = list(all_, [&](size_t column) { return stored_value(column) + "::text"; });
    const std::string found = list(all_, [&](size_t column) { return "t." + name(column) + "::text"; });
    return with_copies(statement(
        all_, fmt::format("DELETE FROM {0} WHERE (tableoid, ctid) IN (SELECT m.part, m.place FROM (SELECT t.tableoid AS part, "
                          "t.ctid AS place, d.copies, row_number() OVER (PARTITION BY d.content) AS copy FROM {0} t JOIN (SELECT "
                          "ROW({1})::text AS content, sum(r.copies) AS copies FROM {2} GROUP BY 1) d ON ROW({3})::text = "
                          "d.content) m WHERE m.copy <= m.copies)",
                          name_, wanted, unnest(all_, true), found)));
  }

  postgres::Statement delete_keys() const {
    return statement(*sink_.key, fmt::format("DELETE FROM {} t USING {} WHERE {}", name_, unnest(*sink_.key), key_condition()));
  }

  postgres::Statement upsert() const {
    std::vector<size_t> others = all_;
    std::erase_if(others, [&](size_t column) { return std::ranges::count(*sink_.key, column) > 0; });
    if (std::ranges::none_of(*sink_.key, [&](size_t column) { return is_null(column); })) {
      const std::string set = list(others, [&](size_t column) { return fmt::format("{0} = excluded.{0}", name(column)); });
      return statement(all_, fmt::format("{} ON CONFLICT ({}) DO {}", insert_sql(unnest(all_)), quoted_key_columns(sink_),
                                         others.empty() ? "NOTHING" : "UPDATE SET " + set));
    }
    // A unique index may treat NULLs as distinct. The INSERT does not see the changes of the UPDATE, which keeps the keys.
    const std::string set = list(others, [&](size_t column) { return name(column) + " = " + value(column); });
    const std::string update =
        fmt::format("WITH updated AS (UPDATE {} t SET {} FROM {} WHERE {}) ", name_, set, unnest(all_), key_condition());
    return statement(all_, fmt::format("{}{} WHERE NOT EXISTS (SELECT FROM {} t WHERE {})", others.empty() ? "" : update,
                                       insert_sql(unnest(all_)), name_, key_condition()));
  }

  postgres::Statement record_keys() const {
    const std::string values = list(*sink_.key, [&](size_t column) { return value(column); });
    return statement(*sink_.key, fmt::format("INSERT INTO {} SELECT {} FROM {}", kWrittenKeysTable, values, unnest(*sink_.key)));
  }

 private:
  static std::string list(const std::vector<size_t>& columns, FunctionRef<std::string(size_t)> item,
                          std::string_view separator = ", ") {
    std::string text;
    for (const size_t column : columns) text.append(text.empty() ? "" : separator).append(item(column));
    return text;
  }

  const TargetColumn& target(size_t column) const { return *table_.find(sink_.schema->fields[column].name); }
  std::string name(size_t column) const { return quote_identifier(sink_.schema->fields[column].name); }
  // The input function of an integer type rejects fractions, but a cast rounds them.
  std::string cast(size_t column, const std::string& type) const {
    const columnar::TypeKind kind = sink_.schema->fields[column].type.kind;
    const char* const fraction = kind == columnar::TypeKind::kNumeric ? "::numeric" : columnar::is_float(kind) ? "::float8" : "";
    const bool is_integer = type == "smallint" || type == "integer" || type == "bigint";
    return fmt::format("r.c{}{}::{}", column, is_integer ? fraction : "", type);
  }
  std::string value(size_t column) const { return cast(column, target(column).type); }
  // Rounded as in the table. A string is not truncated, because the table has rejected one that is too long.
  std::string stored_value(size_t column) const {
    return target(column).category == 'S' ? value(column) : cast(column, target(column).modified_type);
  }
  // All rows have their NULLs in the same key columns, so that the condition can use an index.
  bool is_null(size_t key_column) const { return !rows_.empty() && batch_.columns[key_column]->is_null(rows_.front()); }
  std::string key_condition() const {
    const auto matches = [&](size_t column) {
      return "t." + name(column) + (is_null(column) ? " IS NULL" : " = " + stored_value(column));
    };
    return list(*sink_.key, matches, " AND ");
  }

  static std::string unnest(const std::vector<size_t>& columns, bool has_copies = false) {
    size_t parameter = 0;
    std::string arrays = list(columns, [&](size_t) { return fmt::format("${}::text[]", ++parameter); });
    if (has_copies) arrays += fmt::format(", ${}::bigint[]", ++parameter);
    const std::string names = list(columns, [](size_t column) { return fmt::format("c{}", column); });
    return fmt::format("unnest({}) AS r({}{})", arrays, names, has_copies ? ", copies" : "");
  }

  std::string insert_sql(const std::string& from) const {
    return fmt::format("INSERT INTO {} AS target ({}) OVERRIDING SYSTEM VALUE SELECT {} FROM {}", name_,
                       list(all_, [&](size_t column) { return name(column); }),
                       list(all_, [&](size_t column) { return value(column); }), from);
  }

  postgres::Statement statement(const std::vector<size_t>& columns, std::string sql) const {
    postgres::Statement made{std::move(sql)};
    for (const size_t column : columns) made.parameters.emplace_back(column_array(*batch_.columns[column], rows_));
    return made;
  }

  postgres::Statement with_copies(postgres::Statement made) const {
    std::string copies;
    for (const uint32_t row : rows_) copies += fmt::format("{}{}", copies.empty() ? "" : ",", std::abs(batch_.weight(row)));
    made.parameters.emplace_back("{" + copies + "}");
    return made;
  }

  const TargetTable& table_;
  const SinkRows& sink_;
  const columnar::Batch& batch_;
  const std::vector<uint32_t>& rows_;
  const std::string name_;
  std::vector<size_t> all_;
};

}  // namespace

std::vector<postgres::Statement> write_statements(const TargetTable& table, const SinkRows& rows, const columnar::Batch& batch,
                                                  BatchRange range, bool records_keys) {
  // By '-' for a deletion or 'i' for an insertion, followed by a letter for each key column that tells whether it is NULL.
  std::map<std::string, std::vector<uint32_t>> groups;
  for (uint32_t row = range.begin; row < range.end; ++row) {
    std::string group(1, batch.weight(row) < 0 ? '-' : 'i');
    for (size_t i = 0; rows.key && i < rows.key->size(); ++i) group += batch.columns[(*rows.key)[i]]->is_null(row) ? 'n' : 'v';
    groups[group].push_back(row);
  }
  std::vector<postgres::Statement> statements;
  for (const auto& [group, members] : groups) {
    const SinkStatementBuilder builder(table, rows, batch, members);
    if (group.front() == '-') {
      statements.push_back(rows.key ? builder.delete_keys() : builder.delete_copies());
      continue;
    }
    statements.push_back(rows.key ? builder.upsert() : builder.insert());
    if (rows.key && records_keys) statements.push_back(builder.record_keys());
  }
  return statements;
}

std::vector<postgres::Statement> explain_statements(const TargetTable& table, const SinkRows& rows) {
  const columnar::Batch empty = columnar::BatchBuilder(rows.schema).finish();
  const std::vector<uint32_t> no_rows;
  const SinkStatementBuilder builder(table, rows, empty, no_rows);
  std::vector<postgres::Statement> statements{rows.key ? builder.upsert() : builder.insert()};
  if (!rows.is_append_only) statements.push_back(rows.key ? builder.delete_keys() : builder.delete_copies());
  for (postgres::Statement& statement : statements) statement.sql.insert(0, "EXPLAIN ");
  return statements;
}

bool inserts_null_key(const SinkRows& rows, const columnar::Batch& batch) {
  for (size_t i = 0; rows.key && i < rows.key->size(); ++i) {
    for (uint32_t row = 0; row < batch.rows; ++row) {
      if (batch.weight(row) > 0 && batch.columns[(*rows.key)[i]]->is_null(row)) return true;
    }
  }
  return false;
}

std::string create_written_keys_sql(const TargetTable& table, const SinkRows& rows) {
  return fmt::format("CREATE TEMPORARY TABLE {} ON COMMIT DROP AS SELECT {} FROM {} WITH NO DATA", kWrittenKeysTable,
                     quoted_key_columns(rows), table.name.quoted());
}

// Unlike IS NOT DISTINCT FROM, the comparison of arrays allows a hash join, and also treats NULLs as equal.
std::string delete_unwritten_keys_sql(const TargetTable& table, const SinkRows& rows) {
  std::string condition;
  for (const size_t column : *rows.key) {
    condition += fmt::format("{0}ARRAY[k.{1}] = ARRAY[t.{1}]", condition.empty() ? "" : " AND ",
                             quote_identifier(rows.schema->fields[column].name));
  }
  return fmt::format("DELETE FROM {} t WHERE NOT EXISTS (SELECT FROM {} k WHERE {})", table.name.quoted(), kWrittenKeysTable,
                     condition);
}

}  // namespace weir::connect
