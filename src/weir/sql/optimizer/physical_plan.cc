#include "weir/sql/optimizer/physical_plan.h"

#include <algorithm>
#include <map>
#include <memory>

#include "weir/columnar/expression/aggregate_extension.h"
#include "weir/sql/optimizer/dataflow_times.h"
#include "weir/sql/optimizer/rewrites.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/system_views.h"
#include "weir/streams/plan_properties.h"

namespace weir::sql {
namespace {

using streams::PlanProperties;

bool is_json_type(const columnar::Type& type) {
  return type.kind == columnar::TypeKind::kJsonb || type.element == columnar::TypeKind::kJsonb;
}
bool is_json_value(const columnar::ExpressionPtr& value) { return value != nullptr && is_json_type(value->type()); }

bool aggregate_has_json_keys(const columnar::Aggregate& aggregate) {
  using enum columnar::AggregateExtension::Function;
  if (aggregate.argument == nullptr) return false;
  const bool is_extended = aggregate.extension != nullptr;
  const bool is_packed = aggregate.kind == columnar::AggregateKind::kCollect ||
                         (is_extended && (aggregate.extension->function == kMaxBy || aggregate.extension->function == kMinBy));
  if (!is_packed) return (aggregate.is_distinct || is_extended) && is_json_value(aggregate.argument);
  const auto& parts = aggregate.argument->operands();  // the value, then its sort keys
  return !parts.empty() && std::any_of(parts.begin() + (aggregate.is_distinct ? 0 : 1), parts.end(), is_json_value);
}

bool has_json_keys(const PlanNode& step) {
  using enum PlanNode::Kind;
  return (step.kind != kMap && step.kind != kUnnest && std::ranges::any_of(step.columns, is_json_value)) ||
         std::ranges::any_of(step.join_keys, is_json_value, &streams::JoinKey::left) ||
         std::ranges::any_of(step.order, is_json_value, &columnar::SortKey::value) ||
         std::ranges::any_of(step.aggregates, aggregate_has_json_keys);
}

// The other steps keep their stored text, so that an edit can continue with the state of an earlier planner version.
PlanPtr with_json_keys_by_value(const PlanPtr& plan) {
  if (plan->inputs.empty()) return plan;
  auto node = std::make_shared<PlanNode>(*plan);
  for (PlanPtr& input : node->inputs) input = with_json_keys_by_value(input);
  node->compares_json_by_value = has_json_keys(*node);
  return node;
}

// A view of an earlier planner version can have one row for 1e40 and another for 10e39, which both match in a join.
void forget_keys_by_spelling(const Object& view, PlanProperties& properties) {
  if (view.physical_plan == nullptr) return;
  if (has_step_where(*view.physical_plan, [](const PlanNode& step) { return step.compares_json_by_value; })) return;
  const auto is_json = [&](size_t column) { return is_json_type(view.physical_plan->schema->fields[column].type); };
  std::erase_if(properties.unique_keys, [&](const std::vector<size_t>& key) { return std::ranges::any_of(key, is_json); });
}

// A reader with a ttl also closes by the columns that are only assumed, when the rows that they could change have expired.
std::vector<streams::WatermarkColumn> reliable_view_columns(const Object& view, const StateOptions& reader) {
  PlanProperties reliable{.watermark_columns = view.times->confirmed_columns};
  if (!reader.ttl_us || view.state_options.ttl_us) return reliable.watermark_columns;
  for (streams::WatermarkColumn column : view.times->assumed_columns) {
    column.lag_us += *reader.ttl_us;
    if (reliable.watermark_column(column.column) == nullptr) reliable.watermark_columns.push_back(column);
  }
  return reliable.watermark_columns;
}

PlanProperties properties_of_view(const Object& view, const PhysicalContext& context, bool assumes_watermarks) {
  const StateOptions& reader = context.options;
  PlanProperties properties;
  if (view.physical_plan != nullptr) properties = streams::properties_of(*view.physical_plan);
  if (view.has_key && !view.has_ambiguous_null_key && !properties.is_unique(view.key)) properties.unique_keys.push_back(view.key);
  if (view.times != nullptr) {
    properties.watermark_columns = assumes_watermarks ? view.times->assumed_columns : reliable_view_columns(view, reader);
    properties.has_column_lags =
        !assumes_watermarks && std::ranges::any_of(view.times->lags.columns, [](const auto& lag) { return lag.has_value(); });
  }
  // The view may change rows for longer than its reader would accept them.
  const int64_t later_us = std::max<int64_t>(view.state_options.lateness_us - reader.lateness_us, 0);
  // A default lateness is no reason to wait, except for the results of windows, which are final only when they close.
  const bool has_default_lateness =
      context.catalog.rules().has_column_watermarks && view.times != nullptr && !view.state_options.requests_closing();
  for (streams::WatermarkColumn& column : properties.watermark_columns) {
    const bool is_window_result = column.is_window_bound && !properties.is_append_only;
    if (!has_default_lateness || is_window_result || !is_confirmed(column, view.times->lags.columns, reader))
      column.lag_us += later_us;
  }
  return properties;
}

// Copies `plan` as a tree whose leaves know their properties. `known` caches them by name.
PlanPtr with_leaf_properties(const PlanPtr& plan, const PhysicalContext& context, bool assumes_watermarks, bool joins_json,
                             std::map<std::string, std::shared_ptr<const PlanProperties>>& known) {
  auto node = std::make_shared<PlanNode>(*plan);
  for (PlanPtr& input : node->inputs) input = with_leaf_properties(input, context, assumes_watermarks, joins_json, known);
  const ObjectPtr object = node->name.empty() ? nullptr : context.catalog.find(node->name);
  if (object == nullptr) return node;
  std::shared_ptr<const PlanProperties>& cached = known[node->name];
  if (cached == nullptr) {
    PlanProperties properties;
    if (node->kind == PlanNode::Kind::kSource) {
      properties.is_append_only = true;
      for (const size_t column : object->event_times) properties.watermark_columns.push_back({.column = column});
    } else if (object->kind == ObjectKind::kMaterializedView || is_system_view(context.catalog, node->name)) {
      properties = properties_of_view(*object, context, assumes_watermarks);
      if (joins_json) forget_keys_by_spelling(*object, properties);
    }
    // An ad hoc query reads a snapshot.
    properties.is_append_only = properties.is_append_only || context.is_ad_hoc;
    cached = std::make_shared<const PlanProperties>(std::move(properties));
  }
  node->leaf_properties = cached;
  return node;
}

Result<PlanPtr> with_methods(const PlanPtr& plan, const PhysicalContext& context) {
  if (plan->inputs.empty()) return plan;
  auto node = std::make_shared<PlanNode>(*plan);
  for (PlanPtr& input : node->inputs) {
    WEIR_TRY(input, with_methods(input, context));
  }
  PlanPtr step = std::move(node);
  for (const auto rule : {choose_time_method, choose_rank_method, choose_join_method}) {
    WEIR_TRY(step, rule(step, context));
  }
  return step;
}

}  // namespace

Result<PlanPtr> physical_plan(const PlanPtr& logical, const PhysicalContext& context) {
  if (!context.catalog.rules().has_step_methods) return logical;
  std::map<std::string, std::shared_ptr<const PlanProperties>> leaves;
  // A ttl counts from the end of a window, even if that window never closes.
  const bool assumes_watermarks = context.assumes_watermarks() || context.options.ttl_us;
  const bool compares_by_value = context.catalog.rules().compares_json_by_value;
  const bool joins_json = compares_by_value && has_step_where(*logical, [](const PlanNode& step) {
                            return step.kind == PlanNode::Kind::kJoin && has_json_keys(step);
                          });
  WEIR_TRY(PlanPtr plan, apply_ttl(with_leaf_properties(logical, context, assumes_watermarks, joins_json, leaves), context));
  leaves.clear();
  if (assumes_watermarks != context.assumes_watermarks()) plan = with_leaf_properties(plan, context, false, joins_json, leaves);
  WEIR_TRY(plan, with_methods(plan, context));
  WEIR_TRY(plan, finish_time_methods(plan, context));
  return with_shared_steps(compares_by_value ? with_json_keys_by_value(plan) : plan);
}

}  // namespace weir::sql
