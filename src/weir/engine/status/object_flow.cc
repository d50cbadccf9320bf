#include "weir/engine/status/reports.h"

#include <set>
#include <string_view>

#include "weir/engine/catalog/definitions.h"

namespace weir::engine {

void set_flow_names(ObjectFlow& flow, const sql::Object& object) {
  flow.inputs = object.reads;
  flow.topic = object.topic;
  flow.dead_letter_topic = object.dead_letter_topic;
  flow.late_topic = object.late_topic;
}

void set_flow_figures(ObjectFlow& flow, const DataflowDefinition& dataflow,
                      const std::vector<streams::StepStatistics>& statistics) {
  flow.input_rows = flow.memory_bytes = flow.spilled_bytes = 0;
  // The steps of the plan come first, in pre-order. Inputs and shared steps are listed at each of their uses.
  std::vector<const streams::PlanNode*> open{dataflow.plan().get()};
  std::set<std::string_view> inputs;
  std::set<const streams::PlanNode*> counted_steps;
  for (const streams::StepStatistics& step : statistics) {
    if (!open.empty()) {
      const streams::PlanNode& node = *open.back();
      open.pop_back();
      for (size_t i = node.inputs.size(); i-- > 0;) open.push_back(node.inputs[i].get());
      if (!node.name.empty() && inputs.insert(node.name).second) flow.input_rows += static_cast<int64_t>(step.input_rows);
      if (!counted_steps.insert(&node).second) continue;
    }
    flow.has_open_window = flow.has_open_window || step.has_open_window;
    flow.memory_bytes += static_cast<int64_t>(step.memory_bytes);
    flow.spilled_bytes += static_cast<int64_t>(step.spilled_bytes);
  }
}

}  // namespace weir::engine
