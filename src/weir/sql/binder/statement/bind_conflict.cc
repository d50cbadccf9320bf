// Binds ON CONFLICT as an UPDATE of the proposed rows, left-joined to the table. A row without a match is written as it is.
#include "weir/sql/binder/statement/bind_conflict.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/columnar/array.h"
#include "weir/columnar/expression/volatile.h"
#include "weir/sql/binder/expression/assignment.h"
#include "weir/sql/binder/statement/bind_select.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/planning_budget.h"
#include "weir/sql/table_alteration.h"

namespace weir::sql {
namespace {

using columnar::TypeKind;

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

// The rows of VALUES, followed by their position. An array cannot hold arrays, so it holds their text.
Result<Query> proposed_values(const InsertRows& insert) {
  const columnar::Schema& schema = *insert.table->plan->schema;
  const size_t declared = insert.table->table->required.size();
  std::vector<ExpressionPtr> arrays;
  for (size_t i = 0; i < declared; ++i) {
    const TypeKind kind = schema.fields[i].type.kind;
    const TypeKind element = kind == TypeKind::kArray ? TypeKind::kText : kind;
    columnar::ColumnBuilder values({element});
    for (const std::vector<columnar::Value>& row : insert.rows) {
      if (row[i].is_null()) {
        values.add_null();
      } else {
        element == kind ? values.add_value(row[i]) : values.add_text(columnar::text_of(row[i]));
      }
    }
    arrays.push_back(columnar::make_literal({columnar::array_of(element), columnar::array_from(*values.finish())}));
  }
  std::vector<std::string> names = names_of_fields(schema);
  names.resize(declared);
  names.emplace_back("position");
  const PlanPtr one = leaf(PlanNode::Kind::kView, "", std::make_shared<const columnar::Schema>());
  const PlanPtr rows = unnested(one, std::move(arrays), std::move(names), true, false);
  std::vector<ExpressionPtr> columns = columns_of(*rows->schema);
  for (size_t i = 0; i < declared; ++i) {
    WEIR_TRY(columns[i], columnar::make_cast(columns[i], schema.fields[i].type));
  }
  return Query{.plan = mapped(rows, std::move(columns), names_of_fields(*rows->schema)), .key = {}, .order = {{declared, {}}}};
}

// The rows of the query as rows of the table, followed by their sort keys. InsertRows::query is too far planned to be joined.
Result<Query> proposed_query(const StatementContext& context, const SelectStatement& statement, const InsertRows& insert) {
  QueryPlanner planner(context.text, context.catalog);
  WEIR_TRY(const QueryPlanner::AdHocQuery inner, planner.plan_ad_hoc(statement));
  Query proposed;
  proposed.plan = inner.query.plan;
  std::vector<columnar::SortKey> order;
  for (const ResultOrder& by : inner.query.order) order.push_back({column_of(*proposed.plan->schema, by.column), by.order});
  if (inner.limit || inner.offset > 0) proposed.plan = top_n(proposed.plan, {}, std::move(order), inner.offset, inner.limit);
  std::vector<ExpressionPtr> calls;  // of defaults; they need a step of their own
  for (const ExpressionPtr& column : insert.columns) columnar::collect_random_calls(column, calls);
  if (!calls.empty()) proposed.plan = extended(proposed.plan, calls, std::vector<std::string>(calls.size(), "drawn"));
  const std::vector<ExpressionPtr> found = columns_of(*proposed.plan->schema);
  std::vector<ExpressionPtr> columns;
  for (const ExpressionPtr& column : insert.columns) columns.push_back(columnar::substitute_random_calls(*column, calls, found));
  for (const ResultOrder& by : inner.query.order) {
    proposed.order.push_back({columns.size(), by.order});
    columns.push_back(found[by.column]);
  }
  std::vector<std::string> names;
  while (names.size() < columns.size()) names.push_back(fmt::format("proposed {}", names.size()));
  proposed.plan = mapped(proposed.plan, std::move(columns), std::move(names));
  return proposed;
}

}  // namespace

Result<void> apply_conflict_clause(const StatementContext& context, const InsertStatement& statement,
                                   std::span<const size_t> assigned, Prepared& prepared) {
  const SourceText& text = context.text;
  const ConflictClause& clause = *statement.on_conflict;
  InsertRows& insert = std::get<InsertRows>(prepared.what);
  const Object& table = *insert.table;
  WEIR_CHECK(check_conflict_target(text, statement, table));
  if (!table.has_key || table.table->has_row_id) return {};
  WEIR_CHECK(context.catalog.check_usable(table));
  WEIR_TRY(Query query, statement.query ? proposed_query(context, *statement.query, insert) : proposed_values(insert));

  const columnar::Schema& schema = *table.plan->schema;
  const size_t declared = table.table->required.size();
  const size_t first_old = query.plan->schema->fields.size();
  const PlanPtr& stored = stored_rows_of(table);
  std::vector<streams::JoinKey> keys;
  for (const size_t i : table.key) keys.push_back({column_of(*query.plan->schema, i), column_of(*stored->schema, i)});
  const PlanPtr pairs = joined(query.plan, stored, std::move(keys), true, false);
  const std::vector<ExpressionPtr> both = columns_of(*pairs->schema);
  const ExpressionPtr is_new = checked_call("is null", {both[first_old + *schema.find("_offset")]});

  Scope scope{.schema = pairs->schema, .columns = {}};
  const std::string relation = statement.alias ? statement.alias->text : std::string(statement.table.bare());
  std::vector<ExpressionPtr> columns;
  for (size_t i = 0; i < declared; ++i) {
    scope.columns.push_back({.relation = "excluded", .name = schema.fields[i].name, .column = i});
    scope.columns.push_back({.relation = relation, .name = schema.fields[i].name, .column = first_old + i});
    columns.push_back(both[first_old + i]);
  }
  for (size_t i = 0; i < assigned.size(); ++i) {
    const size_t column = assigned[i];
    const Expr& expr = *clause.assignments[i].value;
    if (expr.is_default()) {
      Result<ExpressionPtr> value = default_expression(table.table->defaults[column], schema.fields[column], text);
      if (!value) return fail(without_position(value.error()));
      if (columnar::is_volatile(**value)) {
        return text.error_at(expr.at, SqlState::kFeatureNotSupported, "a random default is not supported in ON CONFLICT",
                             fmt::format("use excluded.{}", schema.fields[column].name));
      }
      columns[column] = std::move(*value);
    } else {
      WEIR_TRY(ExpressionPtr value, Binder(text, scope, "ON CONFLICT").value(expr));
      WEIR_TRY(columns[column], cast_for_assignment(text, expr.at, std::move(value), schema.fields[column]));
    }
    const std::optional<size_t> copied = as_column(*columns[column]);
    if (std::ranges::count(table.key, column) == 0 || copied == column || copied == first_old + column) continue;
    return text.error_at(clause.columns[i].at, SqlState::kFeatureNotSupported,
                         fmt::format("cannot update primary key column \"{}\"", schema.fields[column].name),
                         "delete the row and insert a new one");
  }
  std::vector<ExpressionPtr> is_written;
  if (assigned.empty()) is_written = {is_new};
  if (clause.where != nullptr) {
    WEIR_TRY(std::vector<ExpressionPtr> conditions, Binder(text, scope, "ON CONFLICT").conditions(*clause.where));
    const ExpressionPtr always = columnar::make_literal({{TypeKind::kBoolean}, true});
    WEIR_TRY(is_written.emplace_back(), columnar::make_case({{is_new, always}}, all_of(std::move(conditions))));
  }
  for (size_t i = 0; i < declared; ++i) {
    WEIR_TRY(columns[i], columnar::make_case({{is_new, both[i]}}, columns[i]));
  }
  columns.push_back(both[first_old + *schema.find("_key")]);
  const size_t written = columns.size();
  for (ResultOrder& by : query.order) {
    columns.push_back(both[by.column]);
    by.column = columns.size() - 1;
  }
  std::vector<std::string> names;
  while (names.size() < columns.size()) names.push_back(fmt::format("written {}", names.size()));
  query.names.assign(names.begin(), names.begin() + static_cast<ptrdiff_t>(written));
  const PlanPtr plan = mapped(is_written.empty() ? pairs : filtered(pairs, is_written), std::move(columns), std::move(names));
  WEIR_CHECK(check_plan(text, clause.at, *plan));
  WEIR_TRY(query.plan, simplify_within_budget(text, clause.at, plan));

  SelectStatement place;
  place.query.at = clause.at;
  WEIR_TRY(insert.query, select_rows_of(context, place, {.query = std::move(query), .scan_range = {}, .limit = {}}));
  insert.query->is_ordered = !insert.query->order.empty();
  insert.kind = InsertRows::Kind::kUpdate;
  insert.on_conflict = assigned.empty() ? InsertRows::OnConflict::kSkip : InsertRows::OnConflict::kUpdate;
  insert.rows.clear();
  insert.columns = columns_of(*insert.query->plan->schema);
  insert.columns.resize(written);
  for (size_t i = 0; i < declared; ++i) {
    WEIR_TRY(insert.columns[i], columnar::make_cast(insert.columns[i], schema.fields[i].type));
  }
  if (std::ranges::count(prepared.reads, table.name) == 0) prepared.reads.push_back(table.name);
  return {};
}

}  // namespace weir::sql
