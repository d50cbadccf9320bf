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

std::string column_list(const std::vector<size_t>& columns, FunctionRef<std::string(size_t)> item,
                        std::string_view separator = ", ") {
  std::string text;
  for (const size_t column : columns) text.append(text.empty() ? "" : separator).append(item(column));
  return text;
}

// Unlike IS NOT DISTINCT FROM, the comparison of arrays allows a hash join, and also treats NULLs as equal.
std::string is_unwritten_sql(const SinkRows& rows) {
  const auto equals = [&](size_t column) {
    return fmt::format("ARRAY[k.{0}] = ARRAY[t.{0}]", quote_identifier(rows.schema->fields[column].name));
  };
  return fmt::format("NOT EXISTS (SELECT FROM {} k WHERE {})", kWrittenKeysTable, column_list(*rows.key, equals, " AND "));
}

std::string is_unstaged_sql(const TargetTable& table, const SinkRows& rows) {
  const auto equals = [&](size_t column) {
    const std::string& name = rows.schema->fields[column].name;
    return fmt::format("ARRAY[s.k{}] = ARRAY[t.{}::{}]", column, quote_identifier(name), table.find(name)->type);
  };
  return fmt::format("NOT EXISTS (SELECT FROM {} s WHERE {})", kStagingTable, column_list(*rows.key, equals, " AND "));
}

// Changes of one kind. Their NULLs are in the same key columns, so that conditions can use an index.
struct ChangeGroup {
  std::string kind;
  const columnar::Batch* batch = nullptr;  // null if they are staged
  std::vector<uint32_t> rows = {};
  std::string staged_condition = {};
};

// In the SQL of these statements, t is the table and r the changes, whose column cN is the text of the sink's column N.
class SinkStatementBuilder {
 public:
  SinkStatementBuilder(const TargetTable& table, const SinkRows& sink, WriteMode mode)
      : table_(table),
        sink_(sink),
        mode_(mode),
        name_(table.name.quoted()),
        scanned_(table.scanned_name()),
        all_(sink.schema->fields.size()),
        key_(sink.key.value_or(std::vector<size_t>())) {
    std::iota(all_.begin(), all_.end(), 0);
  }

  // Deletions precede insertions in `groups`.
  std::vector<postgres::Statement> write(const std::vector<ChangeGroup>& groups) {
    if (mode_.deletes_unwritten) delete_unwritten();
    std::vector<std::string> reinsertions;
    for (const ChangeGroup& group : groups) {
      if (group.kind.front() == kDeletionKind)
        sink_.key ? delete_keys(group) : delete_copies(group);
      else if (mode_.reinserts)
        reinsertions.push_back(delete_for_reinsertion(group));
    }
    for (std::string& sql : reinsertions) add(std::move(sql));
    for (const ChangeGroup& group : groups) {
      if (group.kind.front() == kDeletionKind) continue;
      sink_.key ? upsert(group) : insert(group);
      if (mode_.records_keys) add(record_keys_sql(group));
    }
    if (mode_.is_combined) combine();
    if (mode_.counts_changes) count_changes(groups);
    return std::move(statements_);
  }

  std::string create_staging_table() const {
    std::string columns = column_list(all_, [](size_t column) { return fmt::format("text '' AS c{}", column); });
    // The cast keeps the collation, and drops the constraints of a domain, because a rejected row may have no key.
    for (const size_t column : key_)
      columns += fmt::format(", {}::{} AS k{}", name(column), target(column).modified_type, column);
    return fmt::format(
        "CREATE TEMPORARY TABLE {0} ON COMMIT DROP AS SELECT 0::bigint AS n, text '' AS kind, false AS is_rejected, text '' AS "
        "reason, 0::bigint AS copies, {1} FROM {2} WITH NO DATA; CREATE INDEX ON {0} (n)",
        kStagingTable, columns, name_);
  }

  postgres::Statement stage(const ChangeGroup& group, uint64_t first) {
    std::string kinds;
    for (const uint32_t row : group.rows) kinds += (kinds.empty() ? "" : ",") + change_kind(sink_, *group.batch, row);
    std::string sql = fmt::format("INSERT INTO {} SELECT {} + n - 1, kind, false, NULL, copies, {}{}{} FROM unnest(",
                                  kStagingTable, first, text_names(all_), key_.empty() ? "" : ", ", values(key_));
    sql += arrays(group, all_, true);
    sql += fmt::format(", {}::text[]) WITH ORDINALITY r({}, copies, kind, n)", parameter("{" + kinds + "}"), text_names(all_));
    return {std::move(sql), std::move(parameters_)};
  }

  postgres::Statement record_keys(const ChangeGroup& group) {
    std::string sql = record_keys_sql(group);
    return {std::move(sql), std::move(parameters_)};
  }

 private:
  std::string record_keys_sql(const ChangeGroup& group) {
    return fmt::format("INSERT INTO {} SELECT {} FROM {}", kWrittenKeysTable, values(key_), changes(group, key_));
  }

  void add(std::string sql, std::string_view returned = "1") {
    if (mode_.is_combined)
      steps_.push_back(fmt::format("{} RETURNING {}", sql, returned));
    else
      statements_.push_back({std::move(sql), std::exchange(parameters_, {})});
  }

  void reject_if_exists(const std::string& from, std::string_view reason) {
    rejections_ += fmt::format("CASE WHEN EXISTS (SELECT FROM {}) THEN {} END, ", from, postgres::quote_literal(reason));
  }

  // A step runs when its result is first read.
  void combine() {
    std::string with;
    std::string counts;
    for (size_t i = 0; i < steps_.size(); ++i) {
      with += fmt::format("{} step{} AS ({})", i == 0 ? "WITH" : ",", i, steps_[i]);
      counts += fmt::format(", (SELECT count(*) FROM step{})", i);
    }
    statements_.push_back(
        {fmt::format("{} SELECT coalesce({}NULL){}", with, rejections_, counts), std::exchange(parameters_, {})});
  }

  // A row that this transaction wrote has no positive age, and a trigger may have changed its values.
  std::string is_skipped_sql(const ChangeGroup& group) const {
    const bool is_deletion = group.kind.front() == kDeletionKind;
    const std::string table = is_deletion && table_.may_route_rows ? "ONLY " + name_ : scanned_;
    const std::string row = fmt::format("SELECT FROM {} t WHERE {}", table, key_condition(group));
    if (is_deletion) return fmt::format("EXISTS ({} AND age(t.xmin) > 0)", row);
    const auto equals = [&](size_t column) {
      return fmt::format("t.{}::text IS NOT DISTINCT FROM {}::text", name(column), stored_value(column));
    };
    return fmt::format("NOT EXISTS ({} AND (age(t.xmin) <= 0 OR {}))", row, column_list(all_, equals, " AND "));
  }

  void count_changes(const std::vector<ChangeGroup>& groups) {
    std::string sql = "SELECT 0";
    for (const ChangeGroup& group : groups) {
      if (sink_.key)
        sql += fmt::format(" + (SELECT count(*) FROM {} WHERE {})",
                           changes(group, group.kind.front() == kDeletionKind ? key_ : all_), is_skipped_sql(group));
      else
        sql += fmt::format(" + (SELECT coalesce(sum(r.copies), 0) FROM {})", changes(group, {0}, true));
    }
    statements_.push_back({std::move(sql), std::exchange(parameters_, {})});
  }

  void insert(const ChangeGroup& group) {
    add(insert_sql(sink_.is_append_only ? changes(group, all_) : changes(group, all_, true) + ", generate_series(1, r.copies)"));
  }

  // Compares the text of whole rows, because that treats NULLs as equal and works for types without an equality operator.
  void delete_copies(const ChangeGroup& group) {
    const std::string wanted = column_list(all_, [&](size_t column) { return stored_value(column) + "::text"; });
    const std::string found = column_list(all_, [&](size_t column) { return "t." + name(column) + "::text"; });
    add(
        fmt::format("DELETE FROM {0} WHERE (tableoid, ctid) IN (SELECT m.part, m.place FROM (SELECT t.tableoid AS part, "
                    "t.ctid AS place, d.copies, row_number() OVER (PARTITION BY d.content) AS copy FROM {0} t JOIN (SELECT "
                    "ROW({1})::text AS content, sum(r.copies) AS copies FROM {2} GROUP BY 1) d ON ROW({3})::text = "
                    "d.content) m WHERE m.copy <= m.copies)",
                    scanned_, wanted, changes(group, all_, true), found));
  }

  void delete_rows(const std::string& from, const std::string& condition) {
    add(fmt::format("DELETE FROM {} t USING {} WHERE {}", scanned_, from, condition));
    if (!mode_.forbids_cascade || table_.cascade_condition.empty()) return;
    reject_if_exists(
        fmt::format("{0} t, {0} child, {1} WHERE {2} AND ({3}) AND (child.tableoid, child.ctid) <> (t.tableoid, t.ctid)",
                    scanned_, from, condition, table_.cascade_condition),
        "the deletion would cascade to rows that still refer to this row, and other rows of the commit were rejected");
  }

  void delete_keys(const ChangeGroup& group) {
    std::string condition = key_condition(group);
    // A row that is in the table itself was not routed.
    if (table_.may_route_rows)
      condition += fmt::format(" AND (t.tableoid = {} OR NOT EXISTS (SELECT FROM ONLY {} t WHERE {}))", table_.regclass(), name_,
                               condition);
    delete_rows(changes(group, key_), condition);
  }

  void delete_unwritten() { delete_rows("(SELECT) r", is_unwritten_sql(sink_) + " AND " + is_unstaged_sql(table_, sink_)); }

  // Returns the step that inserts the rows again.
  std::string delete_for_reinsertion(const ChangeGroup& group) {
    std::string returned = "r.*";
    std::string kept_names;
    std::string kept_values;
    for (size_t i = 0; i < table_.columns.size(); ++i) {
      const TargetColumn& column = table_.columns[i];
      if (column.is_generated || sink_.schema->find(column.name)) continue;
      returned += fmt::format(", t.{} AS kept{}", quote_identifier(column.name), i);
      kept_names += ", " + quote_identifier(column.name);
      kept_values += fmt::format(", r.kept{}", i);
    }
    add(fmt::format("DELETE FROM {} t USING {} WHERE {}", scanned_, changes(group, all_), key_condition(group)), returned);
    return insert_sql(fmt::format("step{} r", steps_.size() - 1), kept_names, kept_values);
  }

  // The columns that an update sets. They include a key column in which an equal value can have another spelling.
  std::vector<size_t> updated_columns(const ChangeGroup& group) {
    std::vector<size_t> updated;
    for (const size_t column : all_) {
      const bool is_key = std::ranges::count(key_, column) > 0;
      if (!target(column).is_always_identity || (!is_key && table_.has_rules)) {
        if (!is_key || !distinguishes_values(target(column), type(column))) updated.push_back(column);
      } else if (!is_key && mode_.is_combined) {
        reject_if_exists(
            fmt::format("{} t, {} WHERE {} AND t.{} <> {}", scanned_, changes(group, all_), key_condition(group), name(column),
                        value(column)),
            fmt::format("identity column {0} cannot be updated; run ALTER TABLE {1} ALTER {0} SET GENERATED BY DEFAULT",
                        name(column), name_));
      }
    }
    return updated;
  }

  void upsert(const ChangeGroup& group) {
    const std::vector<size_t> updated = mode_.reinserts ? std::vector<size_t>() : updated_columns(group);
    if (!mode_.reinserts && !group.kind.contains('n')) {
      const std::string set =
          column_list(updated, [&](size_t column) { return fmt::format("{0} = excluded.{0}", name(column)); });
      return add(fmt::format("{} ON CONFLICT ({}) DO {}", insert_sql(changes(group, all_)), quoted_key_columns(sink_),
                             updated.empty() ? "NOTHING" : "UPDATE SET " + set));
    }
    // A unique index may treat NULLs as distinct. In a combined statement, NOT EXISTS still sees the rows that were reinserted.
    const std::string set = column_list(updated, [&](size_t column) { return name(column) + " = " + value(column); });
    if (!set.empty())
      add(fmt::format("UPDATE {} t SET {} FROM {} WHERE {}", scanned_, set, changes(group, all_), key_condition(group)));
    add(fmt::format("{} WHERE NOT EXISTS (SELECT FROM {} t WHERE {})", insert_sql(changes(group, all_)), scanned_,
                    key_condition(group)));
  }

  const TargetColumn& target(size_t column) const { return *table_.find(sink_.schema->fields[column].name); }
  const columnar::Type& type(size_t column) const { return sink_.schema->fields[column].type; }
  std::string name(size_t column) const { return quote_identifier(sink_.schema->fields[column].name); }
  std::string cast(size_t column, const std::string& to) const {
    return cast_sql(target(column), type(column), fmt::format("r.c{}", column), to);
  }
  std::string value(size_t column) const { return cast(column, target(column).type); }
  std::string values(const std::vector<size_t>& columns) const {
    return column_list(columns, [&](size_t column) { return value(column); });
  }
  // Rounded as in the table. A string loses only spaces, because the table has rejected one that is too long.
  std::string stored_value(size_t column) const {
    if (target(column).type == "character varying" && cuts_trailing_spaces(target(column), type(column))) {
      return fmt::format("(CASE WHEN rtrim({0}) = rtrim({1}) THEN {1} ELSE {0} END)", value(column),
                         cast(column, target(column).modified_type));
    }
    return target(column).category == 'S' ? value(column) : cast(column, target(column).modified_type);
  }
  std::string key_condition(const ChangeGroup& group) const {
    size_t letter = 0;
    const auto matches = [&](size_t column) {
      return "t." + name(column) + (group.kind[++letter] == 'n' ? " IS NULL" : " = " + stored_value(column));
    };
    return column_list(key_, matches, " AND ");
  }

  static std::string text_names(const std::vector<size_t>& columns) {
    return column_list(columns, [](size_t column) { return fmt::format("c{}", column); });
  }

  std::string parameter(std::string text) {
    parameters_.emplace_back(std::move(text));
    return fmt::format("${}", parameters_.size());
  }

  std::string arrays(const ChangeGroup& group, const std::vector<size_t>& columns, bool has_copies) {
    std::string sql = column_list(
        columns, [&](size_t column) { return parameter(column_array(*group.batch->columns[column], group.rows)) + "::text[]"; });
    if (!has_copies) return sql;
    std::string copies;
    for (const uint32_t row : group.rows)
      copies += fmt::format("{}{}", copies.empty() ? "" : ",", std::abs(group.batch->weight(row)));
    return fmt::format("{}, {}::bigint[]", sql, parameter("{" + copies + "}"));
  }

  // The FROM item r. Adds its parameters.
  std::string changes(const ChangeGroup& group, const std::vector<size_t>& columns, bool has_copies = false) {
    const std::string names = text_names(columns) + (has_copies ? ", copies" : "");
    if (group.batch != nullptr) return fmt::format("unnest({}) AS r({})", arrays(group, columns, has_copies), names);
    return fmt::format("(SELECT {} FROM {} WHERE kind = '{}' AND {} ORDER BY n{}) r", names, kStagingTable, group.kind,
                       group.staged_condition, mode_.is_descending ? " DESC" : "");
  }

  std::string insert_sql(const std::string& from, std::string_view more_names = "", std::string_view more_values = "") const {
    return fmt::format("INSERT INTO {} AS target ({}{}) OVERRIDING SYSTEM VALUE SELECT {}{} FROM {}", name_,
                       column_list(all_, [&](size_t column) { return name(column); }), more_names, values(all_), more_values,
                       from);
  }

  const TargetTable& table_;
  const SinkRows& sink_;
  const WriteMode mode_;
  const std::string name_;
  const std::string scanned_;
  std::vector<size_t> all_;
  const std::vector<size_t> key_;
  std::vector<postgres::Statement> statements_;
  // Of the next statement.
  std::vector<postgres::Value> parameters_;
  std::vector<std::string> steps_;
  std::string rejections_;
};

}  // namespace

std::string change_kind(const SinkRows& rows, const columnar::Batch& batch, uint32_t row) {
  std::string kind(1, batch.weight(row) < 0 ? kDeletionKind : kInsertionKind);
  for (size_t i = 0; rows.key && i < rows.key->size(); ++i) kind += batch.columns[(*rows.key)[i]]->is_null(row) ? 'n' : 'v';
  return kind;
}

bool has_exact_key(const TargetTable& table, const SinkRows& rows) {
  return !rows.key || std::ranges::all_of(*rows.key, [&](size_t column) {
    const columnar::Field& field = rows.schema->fields[column];
    return distinguishes_values(*table.find(field.name), field.type);
  });
}

bool can_reinsert_rows(const TargetTable& table, const SinkRows& rows) {
  return rows.key && table.can_reinsert && std::ranges::none_of(table.columns, [&](const TargetColumn& column) {
           if (!column.has_update_action) return false;
           const std::optional<size_t> index = rows.schema->find(column.name);
           if (!index) return column.is_generated;
           return std::ranges::count(*rows.key, *index) == 0 || !distinguishes_values(column, rows.schema->fields[*index].type);
         });
}

bool depends_on_order(const TargetTable& table, const SinkRows& rows) {
  if (rows.is_append_only) return table.has_self_reference;
  for (size_t column = 0; rows.key && column < rows.schema->fields.size(); ++column) {
    if (table.find(rows.schema->fields[column].name)->is_always_identity && std::ranges::count(*rows.key, column) == 0)
      return true;
  }
  return table.has_self_reference || table.unique_indexes > (rows.key ? 1 : 0) || !has_exact_key(table, rows);
}

std::vector<postgres::Statement> write_statements(const TargetTable& table, const SinkRows& rows, const columnar::Batch& batch,
                                                  BatchRange range, WriteMode mode) {
  std::map<std::string, std::vector<uint32_t>> by_kind;
  for (uint32_t row = range.begin; row < range.end; ++row) by_kind[change_kind(rows, batch, row)].push_back(row);
  std::vector<ChangeGroup> groups;
  for (auto& [kind, members] : by_kind) groups.push_back({kind, &batch, std::move(members)});
  return SinkStatementBuilder(table, rows, mode).write(groups);
}

std::vector<postgres::Statement> write_staged_statements(const TargetTable& table, const SinkRows& rows,
                                                         const std::set<std::string>& kinds, const std::string& condition,
                                                         WriteMode mode) {
  std::vector<ChangeGroup> groups;
  for (const std::string& kind : kinds) groups.push_back({.kind = kind, .staged_condition = condition});
  return SinkStatementBuilder(table, rows, mode).write(groups);
}

std::string create_staging_table_sql(const TargetTable& table, const SinkRows& rows) {
  return SinkStatementBuilder(table, rows, {}).create_staging_table();
}

postgres::Statement stage_statement(const TargetTable& table, const SinkRows& rows, const columnar::Batch& batch,
                                    BatchRange range, uint64_t first) {
  ChangeGroup group{"", &batch, std::vector<uint32_t>(range.end - range.begin)};
  std::iota(group.rows.begin(), group.rows.end(), range.begin);
  return SinkStatementBuilder(table, rows, {}).stage(group, first + range.begin);
}

std::string discard_superseded_sql(const SinkRows& rows) {
  const auto equals = [](size_t column) { return fmt::format("ARRAY[d.k{0}] = ARRAY[u.k{0}]", column); };
  return fmt::format(
      "DELETE FROM {0} d USING {0} u WHERE d.kind LIKE '{1}%' AND u.kind LIKE '{2}%' AND NOT d.is_rejected AND NOT u.is_rejected "
      "AND {3}",
      kStagingTable, kDeletionKind, kInsertionKind, column_list(*rows.key, equals, " AND "));
}

std::vector<postgres::Statement> explain_statements(const TargetTable& table, const SinkRows& rows) {
  const columnar::Batch empty = columnar::BatchBuilder(rows.schema).finish();
  const std::string key(rows.key ? rows.key->size() : 0, 'v');
  std::vector<ChangeGroup> groups;
  if (!rows.is_append_only) groups.push_back({kDeletionKind + key, &empty});
  groups.push_back({kInsertionKind + key, &empty});
  std::vector<postgres::Statement> statements = SinkStatementBuilder(table, rows, {}).write(groups);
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

postgres::Statement record_key_statement(const TargetTable& table, const SinkRows& rows, const columnar::Batch& batch,
                                         uint32_t row) {
  return SinkStatementBuilder(table, rows, {}).record_keys({"", &batch, {row}});
}

std::string delete_unwritten_keys_sql(const TargetTable& table, const SinkRows& rows, bool spares_staged) {
  return fmt::format("DELETE FROM {} t WHERE {}{}", table.scanned_name(), is_unwritten_sql(rows),
                     spares_staged ? " AND " + is_unstaged_sql(table, rows) : "");
}

}  // namespace weir::connect
