#include "weir/engine/catalog/expiring_windows.h"

#include <algorithm>
#include <map>
#include <memory>
#include <span>

#include "weir/streams/ops/time/time_steps.h"
#include "weir/streams/plan_properties.h"
#include "weir/streams/step_method.h"
#include "weir/streams/window_replay.h"

namespace weir::engine {
namespace {

using streams::PlanNode;

// Any other step combines rows, so its result depends on which of them exist at the same time.
bool forwards_each_row(const PlanNode& step) {
  return step.kind == PlanNode::Kind::kMap || step.kind == PlanNode::Kind::kUnion || step.kind == PlanNode::Kind::kUnnest;
}

bool computes_windows(const PlanNode& step) {
  if (step.kind == PlanNode::Kind::kWindow) return true;
  if (step.inputs.empty())
    return std::ranges::any_of(streams::properties_of(step).watermark_columns, &streams::WatermarkColumn::is_window_bound);
  return std::ranges::any_of(step.inputs, [](const streams::PlanPtr& input) { return computes_windows(*input); });
}

bool expires_windows(const PlanNode& step) {
  return step.kind == PlanNode::Kind::kTimeFilter && step.ttl_us != 0 && computes_windows(step);
}

// The table of a lookup does not count, because only its current rows matter.
size_t replayed_inputs(const PlanNode& step) {
  return step.temporal && step.temporal->kind != streams::TemporalMatch::Kind::kAsOf ? 1 : step.inputs.size();
}

// `views` has the result for each view that was visited.
bool has_expiring_windows(const PlanNode& step, const sql::Catalog& catalog, std::map<std::string, bool>& views) {
  if (step.kind == PlanNode::Kind::kView) {
    const sql::ObjectPtr view = catalog.find(step.name);
    const auto [known, is_new] = views.try_emplace(step.name, false);
    if (is_new && view != nullptr && view->physical_plan != nullptr)
      known->second = has_expiring_windows(*view->physical_plan, catalog, views);
    return known->second;
  }
  bool expires = expires_windows(step);
  for (size_t i = 0; i < replayed_inputs(step); ++i) expires = has_expiring_windows(*step.inputs[i], catalog, views) || expires;
  return expires;
}

// A transaction of a table can change several windows, which must then change together.
bool may_read_transactions(const PlanNode& step) {
  if (step.kind == PlanNode::Kind::kUpsert) return true;
  if (step.kind == PlanNode::Kind::kView) return !streams::properties_of(step).is_append_only;
  return std::ranges::any_of(std::span(step.inputs).first(replayed_inputs(step)),
                             [](const streams::PlanPtr& input) { return may_read_transactions(*input); });
}

streams::PlanPtr replay_windows(const streams::PlanPtr& plan, bool is_combined, bool& is_changed) {
  using streams::ReplayOrder;
  auto copy = std::make_shared<PlanNode>(*plan);
  if (expires_windows(*plan)) {
    const bool is_ordered = is_combined && !may_read_transactions(*plan);
    streams::TimeFilterMethod filter = std::get<streams::TimeFilterMethod>(plan->method->what);
    filter.order = is_ordered ? ReplayOrder::kEventTime : ReplayOrder::kExpiryLast;
    copy->method = make_method(filter);
    is_changed = true;
  } else if (!forwards_each_row(*plan)) {
    is_combined = true;
  }
  for (size_t i = 0; i < replayed_inputs(*plan); ++i) copy->inputs[i] = replay_windows(plan->inputs[i], is_combined, is_changed);
  return copy;
}

}  // namespace

std::set<std::string> views_with_expiring_windows(const sql::Object& sink, const sql::Catalog& catalog) {
  std::map<std::string, bool> visited;
  if (sink.kind == sql::ObjectKind::kSink && sink.physical_plan != nullptr)
    has_expiring_windows(*sink.physical_plan, catalog, visited);
  std::set<std::string> views;
  for (const auto& [name, expires] : visited) {
    if (expires) views.insert(name);
  }
  return views;
}

void write_expiring_windows(streams::SinkDefinition& sink) {
  sink.plan = replay_windows(sink.plan, false, sink.writes_expired_rows);
}

}  // namespace weir::engine
