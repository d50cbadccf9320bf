#include "weir/engine/ddl/stored_rows_check.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/engine/query/query_run.h"
#include "weir/engine/query_error.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/statement_rewrite.h"
#include "weir/streams/job/dataflow.h"

namespace weir::engine {

Result<std::vector<sql::Prepared>> StoredRowsCheck::prepare(const std::string& from) const {
  const std::string& name = next_.source.name;
  sql::Catalog catalog;
  return sql::prepare(
      fmt::format("{}; {}; CREATE SOURCE records (content bytea) WITH (topic = {}, format = 'text'); SELECT 1 FROM {} LIMIT 1",
                  sql::with_renamed_object((old_ != nullptr ? *old_ : next_).text.text(), name, "old_rows"),
                  sql::with_renamed_object(next_.text.text(), name, "new_rows"), sql::print_string(next_.source.topic), from),
      catalog);
}

Task<Result<bool>> StoredRowsCheck::exists(std::string from, Tombstones tombstones) {
  WEIR_CO_TRY(const std::vector<sql::Prepared> prepared, prepare(from));
  QueryControl control(context_, from, request_.caller, request_.stop.token());
  QueryRun query(context_.env, std::get<sql::SelectRows>(prepared.back().what), control, {.prefers_log_order = false});
  std::vector<streams::SourceDefinition> sources;
  for (const sql::Prepared& one : prepared) {
    const auto* const table = std::get_if<sql::CreateSource>(&one.what);
    if (table == nullptr || std::ranges::count(query.inputs(), table->source.name) == 0) continue;
    streams::SourceDefinition& source = sources.emplace_back(table->source);
    source.on_error = nullptr;
    source.late_topic.clear();
    source.table_start = next_.source.table_start;
    source.skips_tombstones = tombstones == Tombstones::kSkip;
  }
  Result<void> done = co_await query.read(&context_.cluster, &context_.schemas, std::move(sources), nullptr);
  if (done) done = co_await query.finish();
  if (!done)
    co_return fail(done.error().within(fmt::format("cannot check the existing rows of table \"{}\"", next_.source.name)));
  co_return query.has_ready();
}

std::string StoredRowsCheck::add_key_action() const {
  std::vector<std::string> names;
  for (const sql::Identifier& column : next_.text.syntax().key) names.push_back(sql::print_name(column.text));
  return fmt::format("ADD PRIMARY KEY ({})", fmt::join(names, ", "));
}

std::string StoredRowsCheck::alter_hint(const std::string& action) const {
  const std::string how = action.empty() ? "copy the rows to a new table with INSERT ... SELECT"
                                         : fmt::format("run ALTER TABLE {} {}", sql::print_name(next_.source.name), action);
  if (!is_dropped_) return fmt::format("First {}.", how);
  return fmt::format(
      "Its topic has the rows of the dropped table. To start empty, SET {} = on. To keep them, create the table as it was, and "
      "{}.",
      kRecreateTablesEmpty, how);
}

Task<Result<bool>> StoredRowsCheck::has_only_deleted_rows() {
  WEIR_CO_TRY(const bool has_rows, co_await exists("old_rows"));
  if (has_rows) co_return false;
  co_return co_await exists("old_rows", Tombstones::kSkip);
}

// Other formats can take the key from the value. A topic with some keys is valid, and its other records are reported as skipped.
Task<Result<void>> StoredRowsCheck::check_record_keys() {
  if (next_.text.syntax().key.empty() || next_.source.format != nullptr) co_return Result<void>();
  WEIR_CO_TRY(const bool has_keys, co_await exists("records WHERE _key IS NOT NULL"));
  if (has_keys) co_return Result<void>();
  WEIR_CO_TRY(const bool has_values, co_await exists("records"));
  if (!has_values) co_return Result<void>();
  co_return fail(query_error(
      SqlState::kObjectNotInPrerequisiteState,
      fmt::format("the records of topic \"{}\" have no keys, so a table with a primary key cannot read them", next_.source.topic),
      fmt::format("Create the table without PRIMARY KEY, then run ALTER TABLE {} {}.", sql::print_name(next_.source.name),
                  add_key_action())));
}

Task<Result<void>> StoredRowsCheck::check_key() {
  if (has_same_key(*old_, next_)) co_return Result<void>();
  // A table may adopt the keys that a producer has written.
  WEIR_CO_TRY(const bool is_affected, co_await exists(old_->source.key.empty() ? "old_rows WHERE _key IS NULL" : "old_rows"));
  if (!is_affected) co_return Result<void>();
  const std::vector<sql::Identifier>& old_key = old_->text.syntax().key;
  const std::vector<sql::Identifier>& key = next_.text.syntax().key;
  std::vector<std::string> actions;
  if (!old_key.empty()) actions.emplace_back("DROP PRIMARY KEY");
  if (!key.empty()) actions.push_back(add_key_action());
  if (!key.empty() && std::ranges::equal(old_key, key, {}, &sql::Identifier::text, &sql::Identifier::text))
    actions.assign(1, "ALTER COLUMN name TYPE type");
  if (key.size() != next_.source.key.size()) actions.clear();  // ALTER TABLE cannot add row IDs
  co_return fail(query_error(SqlState::kObjectNotInPrerequisiteState,
                             fmt::format("cannot change the primary key of table \"{}\", because it has rows", next_.source.name),
                             alter_hint(fmt::format("{}", fmt::join(actions, ", ")))));
}

Task<Result<void>> StoredRowsCheck::check_column(ColumnPair column) {
  const std::string& name = next_.text.columns()[column.next].name.text;
  const std::string old_type = name_of(old_->source.schema->fields[column.old].type);
  const std::string type = name_of(next_.source.schema->fields[column.next].type);
  // With a new key, the earlier records of each key are no longer rows.
  const bool gains_key = old_->source.key.empty() && !next_.source.key.empty();
  const auto changed_rows = [&](std::string_view cast) {
    return fmt::format(
        "old_rows o {0} JOIN new_rows n ON n._partition = o._partition AND n._offset = o._offset "
        "WHERE o.{1} IS NOT NULL AND try_cast(n.{2}{3} AS {4}) IS DISTINCT FROM o.{1}",
        gains_key ? "INNER" : "LEFT", sql::print_quoted_name(old_->text.columns()[column.old].name.text),
        sql::print_quoted_name(name), cast, old_type);
  };
  const bool has_cast = prepare(changed_rows("")).has_value();
  WEIR_CO_TRY(bool differs, co_await exists(changed_rows(has_cast ? "" : "::text")));
  if (gains_key && !differs) {
    WEIR_CO_TRY(
        differs,
        co_await exists(fmt::format("old_rows o LEFT JOIN new_rows n ON n._key = o._key WHERE n._offset IS NULL AND n.{} IS NULL",
                                    sql::print_quoted_name(name)),
                        Tombstones::kSkip));
  }
  if (!differs) co_return Result<void>();
  std::string action = gains_key ? add_key_action() : "";
  if (type != old_type) action = fmt::format("ALTER COLUMN {} TYPE {} USING expression", sql::print_name(name), type);
  if (column.old + old_->omitted >= old_->text.columns().size())
    action = fmt::format("ADD COLUMN {} {}", sql::print_name(name), type);
  co_return fail(query_error(
      SqlState::kDatatypeMismatch,
      fmt::format("existing rows of table \"{}\" would not keep their values in column \"{}\"", next_.source.name, name),
      alter_hint(action)));
}

Task<Result<void>> StoredRowsCheck::check_new_column(const sql::ColumnDeclaration* column) {
  const std::string& name = column->name.text;
  const bool is_json = next_.text.option("format").value_or("json") == "json";
  const bool lacks_default = !is_json && !column->default_text.empty() && !column->is_added;
  if (column->missing || (!column->is_not_null && !lacks_default)) co_return Result<void>();
  WEIR_CO_TRY(const bool has_nulls, co_await exists(fmt::format("new_rows WHERE {} IS NULL", sql::print_quoted_name(name))));
  if (!has_nulls) co_return Result<void>();
  co_return fail(query_error(
      SqlState::kNotNullViolation,
      fmt::format("column \"{}\" would contain null values in existing rows of table \"{}\"", name, next_.source.name),
      is_json ? "Add a DEFAULT, or remove NOT NULL."
              : "Declare it with WHEN MISSING NULL and without NOT NULL, and fill it with UPDATE."));
}

Task<Result<void>> StoredRowsCheck::run() {
  if (old_ == nullptr) co_return co_await check_record_keys();
  WEIR_CO_CHECK(co_await check_key());
  for (const ColumnPair column : columns_in_doubt(*old_, next_)) WEIR_CO_CHECK(co_await check_column(column));
  for (const sql::ColumnDeclaration& column : next_.text.columns()) {
    if (old_->text.column_of_field(sql::field_name_of(column)) == nullptr) WEIR_CO_CHECK(co_await check_new_column(&column));
  }
  co_return Result<void>();
}

}  // namespace weir::engine
