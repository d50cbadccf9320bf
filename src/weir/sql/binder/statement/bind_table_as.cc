// Binds CREATE TABLE AS, as a CREATE TABLE statement with the query's columns and the rows to write.
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/sql/binder/expression/assignment.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/statement_options.h"

namespace weir::sql {
namespace {

Result<std::string> table_definition_of(const SourceText& text, const CreateTableAsStatement& statement,
                                        const SelectRows& query) {
  if (statement.column_names.size() > query.names.size())
    return text.error_at(statement.column_names[query.names.size()].at, SqlState::kSyntaxError,
                         "too many column names were specified");
  std::vector<std::string> columns;
  for (size_t i = 0; i < query.names.size(); ++i) {
    columnar::Type type = query.plan->schema->fields[i].type;
    if (type.kind == columnar::TypeKind::kUnknown) type.kind = columnar::TypeKind::kText;
    const std::string& name = i < statement.column_names.size() ? statement.column_names[i].text : query.names[i];
    columns.push_back(fmt::format("{} {}", print_name(name), name_of(type)));
  }
  std::vector<std::string> options;
  for (const Option& option : statement.options) {
    if (option.name.text != "topic" && option.name.text != "partitions" && option.name.text != "append_only")
      return unrecognized_option(text, option, "CREATE TABLE AS accepts topic, partitions and append_only");
    options.push_back(fmt::format("{} = {}", option.name.text, text.at(option.value.at)));
  }
  return fmt::format("CREATE TABLE {} ({}){}", print_object_name(statement.name.schema(), statement.name.text),
                     fmt::join(columns, ", "), options.empty() ? "" : fmt::format(" WITH ({})", fmt::join(options, ", ")));
}

Result<Prepared> bind_table_definition(const std::string& definition, const Catalog& catalog) {
  const SourceText text(definition);
  WEIR_TRY(const std::optional<Statement> statement, parse_first_statement(text));
  return bind_statement({text, catalog, statement->at}, std::get<CreateTableStatement>(statement->what));
}

}  // namespace

Result<Prepared> bind_statement(const StatementContext& context, const CreateTableAsStatement& statement) {
  const CreateMode creation = statement.if_not_exists ? CreateMode::kIfNotExists : CreateMode::kPlain;
  WEIR_TRY(const bool exists, check_name_conflict(context, statement.name, ObjectKind::kTable, creation));
  InsertRows rows{.kind = InsertRows::Kind::kCreate, .table = context.catalog.find(statement.name.text), .rows = {}};
  if (exists) return Prepared{"CREATE TABLE AS", std::move(rows), true};
  WEIR_TRY(Prepared inner, bind_statement(context, statement.query));
  SelectRows& query = rows.query.emplace(std::move(std::get<SelectRows>(inner.what)));
  if (!statement.has_data) query.limit = 0;
  WEIR_TRY(const std::string definition, table_definition_of(context.text, statement, query));
  const Result<Prepared> table = bind_table_definition(definition, context.catalog);
  if (!table) return context.text.error_at(statement.name.at, without_position(table.error()));
  rows.table = object_of(*table);
  for (size_t i = 0; i < query.names.size(); ++i) {
    WEIR_TRY(ExpressionPtr value, cast_for_assignment(context.text, statement.query.query.at, column_of(*query.plan->schema, i),
                                                      rows.table->plan->schema->fields[i]));
    rows.columns.push_back(std::move(value));
  }
  return Prepared{"CREATE TABLE AS", std::move(rows), false, std::move(inner.reads)};
}

}  // namespace weir::sql
