// Binds ALTER TABLE ... ADD COLUMN: the stored statement of the table gets the columns, and replaces the table.
#include <algorithm>

#include <fmt/format.h>

#include "weir/sql/binder/expression/assignment.h"
#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/resolution.h"
#include "weir/sql/statement_rewrite.h"
#include "weir/sql/table_alteration.h"
#include "weir/streams/record_format.h"

namespace weir::sql {
namespace {

// The default is evaluated once for the existing rows, as in PostgreSQL.
Result<std::string> added_column_text(const StatementContext& context, const AlterTableStatement::Action& added) {
  const SourceText& text = context.text;
  const ColumnDeclaration& column = added.declaration;
  WEIR_TRY(const columnar::SchemaPtr schema, bind_columns(text, column.name, {column}));
  std::optional<std::string> missing = column.missing.transform([](const Identifier& value) { return value.text; });
  if (!column.is_added) {
    const std::shared_ptr<Resolutions>& resolutions = context.catalog.resolutions();
    SourceText at_now(text.all(), nullptr, resolutions != nullptr ? resolutions->now_us : 0, text.user());
    at_now.set_budget(text.budget());
    const Result<columnar::Value> value = default_value(column.default_text, schema->fields.front(), at_now);
    if (!value) {
      return text.error_at(column.name.at, value.error().sql_state(),
                           fmt::format("invalid default for column \"{}\": {}", column.name.text, summary_of(value.error())));
    }
    if (!value->is_null()) missing = columnar::text_of(*value);
  }
  if (column.is_not_null && !missing) {
    return text.error_at(column.name.at, SqlState::kNotNullViolation,
                         fmt::format("column \"{}\" would contain null values in existing rows", column.name.text),
                         "add a DEFAULT, or remove NOT NULL");
  }
  if (column.is_added) return std::string(text.at(added.at));
  return fmt::format("{} WHEN MISSING {}", text.at(added.at), missing ? print_string(*missing) : "NULL");
}

// Whether records with and without a field can be in one topic.
bool has_optional_fields(const streams::RecordFormat* format) {
  return format == nullptr || format->value.uses_registry() || format->value.kind == streams::FormatKind::kJson ||
         format->value.kind == streams::FormatKind::kDebezium;
}

Result<Prepared> bind_extended_table(const StatementContext& context, const Identifier& name, const std::string& statement) {
  SourceText text(statement);
  text.set_budget(context.text.budget());
  Catalog others = context.catalog;
  others.remove(name.text);
  const Result<std::optional<Statement>> parsed = parse_first_statement(text);
  if (!parsed) return fail(without_position(parsed.error()));
  Result<Prepared> bound = bind_statement({text, others, (*parsed)->at}, std::get<CreateTableStatement>((*parsed)->what));
  if (others.resolutions() != nullptr && others.resolutions()->pending != nullptr) others.resolutions()->pending->at = name.at;
  if (!bound) return fail(without_position(bound.error()));
  if (has_optional_fields(std::get<CreateSource>(bound->what).source.format.get())) return bound;
  return context.text.error_at(name.at, SqlState::kFeatureNotSupported,
                               fmt::format("cannot add a column to table \"{}\", whose records have a fixed layout", name.text),
                               "create a new table, and copy the rows with INSERT ... SELECT");
}

}  // namespace

Result<Prepared> bind_statement(const StatementContext& context, const AlterTableStatement& statement) {
  const Identifier& name = statement.table;
  WEIR_TRY(const ObjectPtr table, object_named(context, name, "table", statement.if_exists, "ALTER"));
  const Prepared skipped{"ALTER TABLE", SetComment{name.text, "", ""}, true};
  if (table == nullptr) return skipped;
  if (table->plan == nullptr) {
    return context.text.error_at(name.at, SqlState::kObjectNotInPrerequisiteState,
                                 fmt::format("cannot alter table \"{}\" because it could not be loaded", name.text));
  }
  WEIR_TRY(const std::optional<Statement> stored, parse_first_statement(SourceText(table->text)));
  if (!stored) {  // a comment has replaced the definition
    return context.text.error_at(name.at, SqlState::kInsufficientPrivilege,
                                 fmt::format("permission denied for the definition of table \"{}\"", name.text));
  }
  std::vector<std::string> names;
  std::string declarations;
  for (const AlterTableStatement::Action& column : statement.actions) {
    const Identifier& added = column.declaration.name;
    if (table->plan->schema->find(added.text) || std::ranges::count(names, added.text) > 0) {
      if (column.is_optional) continue;
      return context.text.error_at(added.at, SqlState::kDuplicateColumn,
                                   fmt::format("column \"{}\" of relation \"{}\" already exists", added.text, name.text));
    }
    WEIR_TRY(const std::string declaration, added_column_text(context, column));
    declarations += ", " + declaration;
    names.push_back(added.text);
  }
  if (names.empty()) return skipped;
  WEIR_TRY(Prepared bound, bind_extended_table(context, name, with_table_columns(table->text, declarations)));
  bound.tag = skipped.tag;
  auto& altered = std::get<CreateSource>(bound.what);
  altered.partitions = -1;
  altered.alteration = std::make_shared<const TableAlteration>(TableAlteration{.added = std::move(names)});
  return bound;
}

}  // namespace weir::sql
