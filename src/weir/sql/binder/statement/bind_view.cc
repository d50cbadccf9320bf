// Binds CREATE VIEW and CREATE MATERIALIZED VIEW.
#include "weir/sql/binder/options/bind_options.h"
#include "weir/sql/binder/statement/dataflow_plan.h"
#include "weir/sql/binder/statement/statement_parts.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/planner/query_planner.h"

namespace weir::sql {

Result<Prepared> bind_statement(const StatementContext& context, const CreateViewStatement& statement) {
  return statement.is_materialized ? bind_view_definition(context, statement) : bind_plain_view(context, statement);
}

Result<Prepared> bind_view_definition(const StatementContext& context, const CreateViewStatement& statement) {
  const ObjectKind kind = statement.is_materialized ? ObjectKind::kMaterializedView : ObjectKind::kView;
  const std::string tag = statement.is_materialized ? "CREATE MATERIALIZED VIEW" : "CREATE VIEW";
  WEIR_TRY(const bool exists, check_name_conflict(context, statement.name, kind, statement.creation));
  if (exists) {
    const ObjectPtr object = context.catalog.find(statement.name.text);
    if (!statement.is_materialized) return Prepared{tag, CreateView{object}, true};
    return Prepared{tag, CreateMaterializedView{object, {object->name, object->plan, object->key}}, true};
  }
  WEIR_TRY(const StateOptions options,
           bind_state_options(context.text, statement.options, statement.emit_on_window_close.has_value()));
  QueryPlanner planner(context.text, context.catalog);
  WEIR_TRY(Query query, planner.plan_view(statement));
  auto object = new_object(context, kind, statement.name.text);
  WEIR_TRY(object->on_change, bind_on_change(context.text, statement.options));
  object->reads = planner.reads();
  object->order = query.order;
  object->ordered_plan = query.ordered_plan;
  object->key = query.key;
  object->has_key = query.is_keyed;
  object->has_ambiguous_null_key = query.has_ambiguous_null_key;
  object->is_append_only = is_append_only(*query.plan, context.catalog);
  object->event_times = event_times_of(*query.plan, context.catalog);
  if (!statement.is_materialized) {
    object->plan = std::move(query.plan);
    return Prepared{tag, CreateView{std::move(object)}};
  }
  object->plan = leaf(PlanNode::Kind::kView, object->name, query.plan->schema);
  WEIR_CHECK(set_dataflow_plan(context, statement.query.at, query.plan, options, *object));
  if (query.has_ambiguous_null_key) query.key.clear();  // if stored by key, one of the two rows would replace the other
  streams::ViewDefinition view{object->name, object->physical_plan, std::move(query.key), idle_default_of(context.catalog)};
  // Object::key is not derived, because it is also the default key of the alerts that read the view.
  if (view.key.empty() && !query.is_keyed) view.key = derived_key_of(*object, context.catalog).value_or(view.key);
  Prepared prepared{tag, CreateMaterializedView{std::move(object), std::move(view)}};
  const Select& select = statement.query;
  if (select.order.empty() || !query.order.empty() || (!select.distinct_on.empty() && select.limit == nullptr)) return prepared;
  const bool chooses_rows = select.limit != nullptr || select.offset != nullptr;
  if (context.catalog.rules().has_view_order) {
    prepared.warning = chooses_rows ? "ORDER BY chooses the rows but does not sort them" : "ORDER BY has no effect";
    prepared.warning += ", because the view does not store the values to sort by; add them to the select list";
  }
  return prepared;
}

}  // namespace weir::sql
