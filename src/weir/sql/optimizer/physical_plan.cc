#include "weir/sql/optimizer/physical_plan.h"

#include <algorithm>
#include <map>
#include <memory>

#include "weir/sql/optimizer/dataflow_times.h"
#include "weir/sql/optimizer/shared_steps.h"
#include "weir/sql/system_views.h"
#include "weir/streams/plan_properties.h"

namespace weir::sql {
namespace {

using streams::PlanNode;
using streams::PlanProperties;
using streams::PlanPtr;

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
PlanPtr with_leaf_properties(const PlanPtr& plan, const PhysicalContext& context, bool assumes_watermarks,
                             std::map<std::string, std::shared_ptr<const PlanProperties>>& known) {
  auto node = std::make_shared<PlanNode>(*plan);
  for (PlanPtr& input : node->inputs) input = with_leaf_properties(input, context, assumes_watermarks, known);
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
  WEIR_TRY(PlanPtr plan, apply_ttl(with_leaf_properties(logical, context, assumes_watermarks, leaves), context));
  leaves.clear();
  if (assumes_watermarks != context.assumes_watermarks()) plan = with_leaf_properties(plan, context, false, leaves);
  WEIR_TRY(plan, with_methods(plan, context));
  WEIR_TRY(plan, finish_time_methods(plan, context));
  return with_shared_steps(plan);
}

}  // namespace weir::sql
