#include "weir/sql/optimizer/dataflow_times.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include <fmt/core.h>

#include "weir/columnar/functions/math_v1.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/streams/shifted_watermark.h"

namespace weir::sql {
namespace {

bool may_assume_watermark(const PlanNode& step, const Catalog& catalog) {
  if (step.kind == PlanNode::Kind::kMatch) return true;  // it waits only for a lateness that is stated
  if (step.kind == PlanNode::Kind::kWindow)
    return streams::properties_of(*step.inputs[0]).watermark_column(step.time_column) == nullptr;
  const ObjectPtr view = step.name.empty() ? nullptr : catalog.find(step.name);
  if (view == nullptr || view->times == nullptr) return false;
  const auto lag = [](const streams::WatermarkColumn& column) { return std::pair(column.column, column.lag_us); };
  return !std::ranges::equal(view->times->confirmed_columns, view->times->assumed_columns, {}, lag, lag);
}

// With EMIT ON WINDOW CLOSE, PlannerRules::delays_temporal_joins applies to such a step.
bool can_wait_for_versions(const PlanNode& step) {
  if (!step.temporal || step.temporal->kind != streams::TemporalMatch::Kind::kVersion) return false;
  const streams::PlanProperties left = streams::properties_of(*step.inputs[0]);
  const std::optional<streams::WatermarkColumn> time = streams::shifted_watermark(*step.temporal->left_time, left);
  return left.is_append_only && time && !time->is_window_bound;
}

bool joins_captured_versions(const PlanNode& step, const Catalog& catalog) {
  const auto is_captured = [&](const PlanNode& leaf) {
    const ObjectPtr table = leaf.name.empty() ? nullptr : catalog.find(leaf.name);
    return table != nullptr && !table->parent.empty();
  };
  return step.temporal && step.temporal->kind == streams::TemporalMatch::Kind::kVersion &&
         has_step_where(*step.inputs[1], is_captured);
}

// ttl.cc cannot expire such rows earlier than their view does.
bool outlives_ttl(const PlanNode& leaf, const PhysicalContext& context) {
  const ObjectPtr view = leaf.name.empty() ? nullptr : context.catalog.find(leaf.name);
  return view != nullptr && view->event_times.empty() && view->state_options.ttl_us > context.options.ttl_us;
}

// The releases with planner versions 1 to 5 ran only on x86-64.
#if defined(__x86_64__)
constexpr bool kReproducesMathV1 = true;
#else
constexpr bool kReproducesMathV1 = false;
#endif

bool step_depends_on_processor(const PlanNode& step) {
  std::vector<columnar::ExpressionPtr> all = step.columns;
  all.insert(all.end(), {step.condition, step.valid_from, step.valid_until});
  for (const columnar::Aggregate& aggregate : step.aggregates) all.insert(all.end(), {aggregate.argument, aggregate.filter});
  for (const streams::JoinKey& key : step.join_keys) all.insert(all.end(), {key.left, key.right});
  for (const columnar::SortKey& key : step.order) all.push_back(key.value);
  if (step.temporal) all.insert(all.end(), {step.temporal->left_time, step.temporal->right_time});
  return std::ranges::any_of(all, [](const auto& one) { return one != nullptr && columnar::depends_on_processor(*one); });
}

void add_time_messages(const PlanNode& plan, const PhysicalContext& context, DataflowTimes& times) {
  constexpr std::string_view kCause =
      "can be further behind the watermark, as after a join without a time bound, a Top-N or an update";
  const StateOptions& options = context.options;
  const PlannerRules rules = context.catalog.rules();
  const bool closes_early = !times.lags.early_column.empty();
  if (closes_early && options.requests_closing()) {
    times.warning = fmt::format(
        "may skip rows as late although their records are on time: {0} closes its state by column \"{1}\", which {2}; set "
        "allowed_lateness to the longest such delay, or remove {0}",
        options.emits_on_window_close ? "EMIT ON WINDOW CLOSE" : "allowed_lateness", times.lags.early_column, kCause);
  } else if (options.ttl_us && has_step_where(plan, [&](const PlanNode& step) { return outlives_ttl(step, context); })) {
    times.warning =
        "keeps rows for longer than its ttl, because it reads a view that has a longer ttl and no event time column; read the "
        "sources of that view instead";
  }
  if (!times.lags.open_column.empty()) {
    times.notice = fmt::format(
        "never closes its windows on column \"{}\", because rows of any age can appear or be retracted; to close them and skip "
        "later rows, set allowed_lateness",
        times.lags.open_column);
  }
  std::string_view fault;
  if (closes_early && !options.requests_closing() && !rules.has_column_watermarks)
    fault = "closes windows that can still change, so it may skip rows as late although their records are on time";
  if (options.emits_on_window_close && !rules.delays_temporal_joins && has_step_where(plan, can_wait_for_versions))
    fault = "does not wait for the watermark in FOR SYSTEM_TIME AS OF, so it may miss a version that is on time";
  if (!rules.delays_temporal_joins &&
      has_step_where(plan, [&](const PlanNode& step) { return joins_captured_versions(step, context.catalog); }))
    fault = "dates versions by their capture instead of their commit, so a row gets an older one if the source was behind";
  if (!kReproducesMathV1 && has_step_where(plan, step_depends_on_processor))
    fault = "computes roots, powers, logarithms or stddev with other last digits than on x86-64, so it may fail to retract a row";
  if (fault.empty()) return;
  times.outdated = fmt::format(
      "has the plan of an earlier release, which {}; to correct it, drop and recreate it, which reads its inputs again", fault);
}

}  // namespace

DataflowTimes times_of_dataflow(const PlanPtr& logical, const PlanNode& physical, const PhysicalContext& context) {
  DataflowTimes times{.lags = lags_of(physical, context.catalog, context.options),
                      .assumed_columns = streams::properties_of(physical).watermark_columns};
  for (const streams::WatermarkColumn& column : times.assumed_columns) {
    if (is_confirmed(column, times.lags.columns, context.options)) times.confirmed_columns.push_back(column);
  }
  times.depends_on_assumption =
      has_step_where(physical, [&](const PlanNode& step) { return may_assume_watermark(step, context.catalog); });
  if (times.depends_on_assumption && context.stores_result && !context.assumes_watermarks()) {
    PhysicalContext closing = context;
    closing.options.states_default_lateness = true;
    if (const Result<PlanPtr> closed = physical_plan(logical, closing))
      times.assumed_columns = streams::properties_of(**closed).watermark_columns;
  }
  add_time_messages(physical, context, times);
  return times;
}

}  // namespace weir::sql
