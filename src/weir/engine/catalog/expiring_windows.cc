#include "weir/engine/catalog/expiring_windows.h"

#include <algorithm>
#include <map>
#include <memory>

#include "weir/streams/ops/time_steps.h"
#include "weir/streams/plan_properties.h"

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

// `views` has the result for each view that was visited.
bool forwards_expiring_windows(const PlanNode& step, const sql::Catalog& catalog, std::map<std::string, bool>& views) {
  if (step.kind == PlanNode::Kind::kView) {
    const sql::ObjectPtr view = catalog.find(step.name);
    const auto [known, is_new] = views.try_emplace(step.name, false);
    if (is_new && view != nullptr && view->physical_plan != nullptr)
      known->second = forwards_expiring_windows(*view->physical_plan, catalog, views);
    return known->second;
  }
  if (!forwards_each_row(step)) return expires_windows(step);
  bool forwards = false;
  for (const streams::PlanPtr& input : step.inputs) forwards = forwards_expiring_windows(*input, catalog, views) || forwards;
  return forwards;
}

streams::PlanPtr defer_window_expiry(const streams::PlanPtr& plan, bool& is_changed) {
  auto copy = std::make_shared<PlanNode>(*plan);
  if (expires_windows(*plan)) {
    copy->method = streams::with_deferred_expiry(*plan->method);
    is_changed = true;
  } else if (forwards_each_row(*plan)) {
    for (streams::PlanPtr& input : copy->inputs) input = defer_window_expiry(input, is_changed);
  }
  return copy;
}

}  // namespace

std::set<std::string> views_with_expiring_windows(const sql::Object& sink, const sql::Catalog& catalog) {
  std::map<std::string, bool> visited;
  // The target of a connector holds only the current rows.
  if (sink.kind == sql::ObjectKind::kSink && !sink.topic.empty())
    forwards_expiring_windows(*sink.physical_plan, catalog, visited);
  std::set<std::string> views;
  for (const auto& [name, expires] : visited) {
    if (expires) views.insert(name);
  }
  return views;
}

void write_expiring_windows(streams::SinkDefinition& sink) {
  sink.plan = defer_window_expiry(sink.plan, sink.writes_expired_rows);
}

}  // namespace weir::engine
