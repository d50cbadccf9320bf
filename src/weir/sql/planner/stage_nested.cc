// The result of a query within a term, beside the rows that it is for.
//
// A query that looks at columns around it is asked for all their values at once: its plan reads them as one more relation, the
// domain, and gives them back with each row. Then its result is joined to the rows by those columns.
#include "weir/base/assert.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/stage.h"

namespace weir::sql {

namespace {

using columnar::Aggregate;
using columnar::TypeKind;
using streams::JoinKey;

// `plan` with `by` in place of the leaf `name`.
PlanPtr with_leaf(const PlanPtr& plan, const std::string& name, const PlanPtr& by) {
  if (plan->inputs.empty()) return plan->name == name ? by : plan;
  auto node = std::make_shared<PlanNode>(*plan);
  for (PlanPtr& input : node->inputs) input = with_leaf(input, name, by);
  return node;
}

ExpressionPtr made(Result<ExpressionPtr> result) {
  WEIR_ASSERT(result.has_value(), result.error().message());
  return std::move(*result);
}
ExpressionPtr truth(bool is) { return columnar::make_literal({{TypeKind::kBoolean}, is}); }

Aggregate count_of(ExpressionPtr value) {
  Result<Aggregate> count = columnar::make_aggregate("count", std::move(value), false, nullptr);
  WEIR_ASSERT(count.has_value(), count.error().message());
  return std::move(*count);
}

Aggregate array_of_values(const Query& query) {
  const columnar::Schema& schema = *query.plan->schema;
  std::vector<columnar::SortKey> order;
  for (const ResultOrder& by : query.order) order.push_back({column_of(schema, by.column), by.order});
  ExpressionPtr value = column_of(schema, 0);
  // An array cannot hold arrays, but it can hold their text.
  if (value->type().kind == TypeKind::kArray) value = made(columnar::make_cast(std::move(value), {TypeKind::kText}));
  Result<Aggregate> all = columnar::make_collection(std::move(value), std::move(order), false, nullptr);
  WEIR_ASSERT(all.has_value(), all.error().message());
  return std::move(*all);
}

// The columns of the queries around, which are the last ones.
std::vector<ExpressionPtr> carried_columns(const Query& query) {
  const columnar::Schema& schema = *query.plan->schema;
  std::vector<ExpressionPtr> columns;
  for (size_t i = schema.fields.size() - query.carried; i < schema.fields.size(); ++i) columns.push_back(column_of(schema, i));
  return columns;
}

}  // namespace

PlanPtr Stage::attach(PlanPtr plan, const PlanPtr& outer_rows, const std::vector<ExpressionPtr>& by, Nested& nested) const {
  Query& query = nested.query;
  std::vector<ExpressionPtr> around;
  for (const Outer::Column& column : nested.outer.columns) around.push_back(column.value->substitute(by));
  if (!nested.domain.empty()) {
    std::vector<std::string> names;
    for (const columnar::Field& field : nested.outer.domain->schema->fields) names.push_back(field.name);
    query.plan = with_leaf(query.plan, nested.domain, grouped(outer_rows, around, {}, std::move(names)));
  }
  // The results have the carried columns first.
  std::vector<JoinKey> keys;
  const std::vector<ExpressionPtr> carried = carried_columns(query);
  for (size_t i = 0; i < around.size(); ++i) {
    keys.push_back(
        {.left = around[i], .right = columnar::make_column(i, carried[i]->type(), carried[i]->text()), .is_null_a_value = true});
  }
  if (nested.kind == Term::Kind::kInQuery) return attach_in(std::move(plan), nested, keys, by);

  if (nested.kind == Term::Kind::kQuery && query.is_single) {
    const size_t first = query.plan->schema->fields.size() - carried.size();
    for (size_t i = 0; i < carried.size(); ++i) keys[i].right = column_of(*query.plan->schema, first + i);
    const size_t value = plan->schema->fields.size();
    plan = joined(plan, query.plan, std::move(keys), true, false);
    *nested.slot = column_of(*plan->schema, value);
    return plan;
  }
  const auto names_for = [&](std::string_view what) {
    std::vector<std::string> names;
    for (size_t i = 0; i < carried.size(); ++i) names.push_back(planner_.fresh_name("outer"));
    names.push_back(planner_.fresh_name(what));
    return names;
  };
  const size_t before = plan->schema->fields.size();
  const bool is_count = nested.kind == Term::Kind::kExists;
  const PlanPtr result =
      grouped(query.plan, carried, {is_count ? count_of(nullptr) : array_of_values(query)}, names_for("found"));
  plan = joined(plan, result, keys, true, false);
  const ExpressionPtr found = column_of(*plan->schema, before + carried.size());
  if (is_count) {
    const ExpressionPtr none = columnar::make_literal({{TypeKind::kBigint}, int64_t{0}});
    *nested.slot = made(columnar::make_call(">", {made(columnar::make_call("coalesce", {found, none})), none}));
  } else if (nested.kind == Term::Kind::kArrayQuery) {
    const ExpressionPtr empty = columnar::make_literal({nested.type, std::string()});
    *nested.slot = made(columnar::make_call("coalesce", {found, empty}));
  } else {
    *nested.slot = made(columnar::make_call("only", {found}));
    if (nested.type.kind == TypeKind::kArray) *nested.slot = made(columnar::make_cast(*nested.slot, nested.type));
  }
  return plan;
}

// value IN (query) is NULL where it might be true: for a NULL, or when the query gave one.
PlanPtr Stage::attach_in(PlanPtr plan, Nested& nested, const std::vector<JoinKey>& keys,
                         const std::vector<ExpressionPtr>& by) const {
  const Query& query = nested.query;
  const ExpressionPtr value = nested.left->substitute(by);
  std::vector<ExpressionPtr> each = carried_columns(query);
  std::vector<std::string> names;
  for (size_t i = 0; i < each.size(); ++i) names.push_back(planner_.fresh_name("outer"));
  std::vector<std::string> more_names = names;
  const size_t carried = each.size();
  const std::vector<ExpressionPtr> around = each;
  each.push_back(nested.right);
  names.push_back(planner_.fresh_name("found"));
  const PlanPtr values = grouped(query.plan, std::move(each), {}, std::move(names));
  std::vector<JoinKey> value_keys = keys;
  value_keys.push_back({.left = value, .right = column_of(*values->schema, carried)});
  const size_t before = plan->schema->fields.size();
  plan = joined(plan, values, std::move(value_keys), !nested.is_condition, false);
  if (nested.is_condition) {  // rows without a partner are not wanted
    *nested.slot = truth(true);
    return plan;
  }
  const ExpressionPtr is_found = made(columnar::make_call("is not null", {column_of(*plan->schema, before + carried)}));
  more_names.push_back(planner_.fresh_name("rows"));
  more_names.push_back(planner_.fresh_name("values"));
  for (size_t i = 0; i < carried; ++i) more_names[i] = planner_.fresh_name("outer");
  const PlanPtr counts = grouped(query.plan, around, {count_of(nullptr), count_of(nested.right)}, std::move(more_names));
  const size_t between = plan->schema->fields.size();
  plan = joined(plan, counts, keys, true, false);
  const ExpressionPtr none = columnar::make_literal({{TypeKind::kBigint}, int64_t{0}});
  const ExpressionPtr rows = made(columnar::make_call("coalesce", {column_of(*plan->schema, between + carried), none}));
  const ExpressionPtr known = made(columnar::make_call("coalesce", {column_of(*plan->schema, between + carried + 1), none}));
  const ExpressionPtr is_open = made(
      columnar::make_call("or", {made(columnar::make_call("is null", {value})), made(columnar::make_call("<", {known, rows}))}));
  *nested.slot = made(columnar::make_case({{is_found, truth(true)},
                                           {made(columnar::make_call("=", {rows, none})), truth(false)},
                                           {is_open, columnar::make_literal({{TypeKind::kBoolean}, {}})}},
                                          truth(false)));
  return plan;
}

}  // namespace weir::sql
