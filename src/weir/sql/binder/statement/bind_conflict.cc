#include "weir/sql/binder/statement/statement_parts.h"

#include <algorithm>
#include <memory>
#include <set>

#include <fmt/format.h>

#include "weir/sql/binder/expression/assignment.h"
#include "weir/sql/conflict_action.h"
#include "weir/sql/optimizer/deferred_errors.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/pg_catalog/session_context.h"
#include "weir/sql/planner/columns.h"

namespace weir::sql {
namespace {

Result<void> check_conflict_target(const SourceText& text, const InsertStatement& statement, const Object& table) {
  const ConflictClause& clause = *statement.on_conflict;
  const bool has_key = table.has_key && !table.table->has_row_id;
  if (clause.constraint && (!has_key || clause.constraint->text != fmt::format("{}_pkey", statement.table.bare()))) {
    return text.error_at(clause.constraint->at, SqlState::kUndefinedObject,
                         fmt::format("constraint \"{}\" for table \"{}\" does not exist", clause.constraint->text, table.name));
  }
  std::set<size_t> named;
  for (const Identifier& name : clause.key) {
    const std::optional<size_t> column = table.plan->schema->find(name.text);
    if (!column)
      return text.error_at(name.at, SqlState::kUndefinedColumn, fmt::format("column \"{}\" does not exist", name.text));
    named.insert(*column);
  }
  if (named.empty() || (has_key && named == std::set<size_t>(table.key.begin(), table.key.end()))) return {};
  return text.error_at(clause.at, SqlState::kInvalidColumnReference,
                       "there is no unique or exclusion constraint matching the ON CONFLICT specification",
                       "name the columns of the primary key");
}

Result<void> bind_conflict_update(const SourceText& text, const InsertStatement& statement, const Object& table,
                                  std::span<const size_t> assigned, ConflictAction& action) {
  const ConflictClause& clause = *statement.on_conflict;
  const std::vector<columnar::Field>& fields = table.plan->schema->fields;
  const size_t declared = table.table->required.size();
  auto input = std::make_shared<columnar::Schema>();
  for (size_t i = 0; i < 2 * declared; ++i) input->fields.push_back({fmt::format("column {}", i), fields[i % declared].type});
  action.input = input;
  Scope scope{.schema = input, .columns = {}};
  const std::string relation = statement.alias ? statement.alias->text : std::string(statement.table.bare());
  for (size_t i = 0; i < declared; ++i) {
    scope.columns.push_back({.relation = "excluded", .name = fields[i].name, .column = i});
    scope.columns.push_back({.relation = relation, .name = fields[i].name, .column = declared + i});
    action.columns.push_back(column_of(*input, declared + i));
  }
  for (size_t i = 0; i < assigned.size(); ++i) {
    const size_t column = assigned[i];
    const Expr& expr = *clause.assignments[i].value;
    if (expr.is_default()) {
      Result<ExpressionPtr> value = default_expression(table.table->defaults[column], fields[column], text);
      if (!value) return fail(without_position(value.error()));
      action.columns[column] = std::move(*value);
    } else {
      WEIR_TRY(ExpressionPtr value, Binder(text, scope, "ON CONFLICT").value(expr));
      WEIR_TRY(action.columns[column], cast_for_assignment(text, expr.at, std::move(value), fields[column]));
    }
    const std::optional<size_t> copied = as_column(*action.columns[column]);
    if (std::ranges::count(table.key, column) == 0 || copied == column || copied == declared + column) continue;
    return text.error_at(clause.columns[i].at, SqlState::kFeatureNotSupported,
                         fmt::format("cannot update primary key column \"{}\"", fields[column].name),
                         "delete the row and insert a new one");
  }
  if (clause.where == nullptr) return {};
  WEIR_TRY(std::vector<ExpressionPtr> conditions, Binder(text, scope, "ON CONFLICT").conditions(*clause.where));
  action.condition = all_of(std::move(conditions));
  return {};
}

}  // namespace

Result<void> bind_conflict_action(const StatementContext& context, const InsertStatement& statement,
                                  std::span<const size_t> assigned, Prepared& prepared) {
  auto& insert = std::get<InsertRows>(prepared.what);
  const Object& table = *insert.table;
  if (statement.on_conflict) WEIR_CHECK(check_conflict_target(context.text, statement, table));
  if (!table.has_key || table.table->has_row_id || (!statement.on_conflict && !table.table->rejects_existing_keys)) return {};
  WEIR_CHECK(context.catalog.check_usable(table));
  ConflictAction action{.constraint = fmt::format("{}_pkey", statement.table.bare())};
  if (statement.on_conflict) action.kind = assigned.empty() ? ConflictAction::Kind::kSkip : ConflictAction::Kind::kUpdate;
  if (!assigned.empty()) WEIR_CHECK(bind_conflict_update(context.text, statement, table, assigned, action));
  if (context.catalog.session() != nullptr && context.catalog.session()->is_endpoint_call) {
    if (action.condition != nullptr) action.condition = with_deferred_errors(action.condition);
    for (ExpressionPtr& column : action.columns) column = with_deferred_errors(column);
  }
  insert.on_conflict = std::make_shared<const ConflictAction>(std::move(action));
  // As in PostgreSQL, a plain INSERT may reveal that a key exists to a user who cannot read the table.
  if (statement.on_conflict && std::ranges::count(prepared.reads, table.name) == 0) prepared.reads.push_back(table.name);
  return {};
}

}  // namespace weir::sql
