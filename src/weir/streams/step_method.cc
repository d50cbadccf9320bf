#include "weir/streams/step_method.h"

#include "weir/streams/operator.h"
#include "weir/streams/ops/upsert.h"

namespace weir::streams {

std::string CachedUpsertMethod::stored_text(const PlanNode& /*step*/) const { return "cache"; }

std::string CachedUpsertMethod::describe(const PlanNode& /*step*/) const { return "cache"; }

StepState CachedUpsertMethod::state(const PlanNode& /*step*/) const { return {}; }

std::unique_ptr<Operator> CachedUpsertMethod::make_operator(const PlanNode& step, const std::string& name) const {
  return std::make_unique<Upsert>(step, name, result);
}

PlanNode::Kind StepMethod::kind() const {
  return std::visit([]<typename Method>(const Method&) { return Method::kKind; }, what);
}

std::string StepMethod::stored_text(const PlanNode& step) const {
  return std::visit([&](const auto& method) { return method.stored_text(step); }, what);
}

MethodLayout StepMethod::layout(const PlanNode& step) const {
  const auto layout_of_method = [&](const auto& method) -> MethodLayout {
    if constexpr (requires { method.layout(step); })
      return method.layout(step);
    else
      return {method.stored_text(step)};
  };
  return std::visit(layout_of_method, what);
}

std::string StepMethod::describe(const PlanNode& step) const {
  return std::visit([&](const auto& method) { return method.describe(step); }, what);
}

StepState StepMethod::state(const PlanNode& step) const {
  return std::visit([&](const auto& method) { return method.state(step); }, what);
}

void StepMethod::refine(const PlanNode& step, const std::vector<PlanProperties>& inputs, PlanProperties& properties) const {
  const auto refine_by_method = [&](const auto& method) {
    if constexpr (requires { method.refine(step, inputs, properties); }) method.refine(step, inputs, properties);
  };
  std::visit(refine_by_method, what);
}

const WindowedGroup* StepMethod::windowed_group() const {
  if (const auto* const sliced = std::get_if<SlicedGroupMethod>(&what)) return &sliced->group;
  const auto* const sessions = std::get_if<SessionGroupMethod>(&what);
  return sessions == nullptr ? nullptr : &sessions->group;
}

bool StepMethod::emits_on_window_close() const {
  if (const WindowedGroup* const group = windowed_group()) return group->emits_on_close;
  const auto* const hold = std::get_if<WindowHoldMethod>(&what);
  return hold != nullptr && hold->closing.has_value();
}

std::unique_ptr<Operator> StepMethod::make_operator(const PlanNode& step, const std::string& name) const {
  return std::visit([&](const auto& method) { return method.make_operator(step, name); }, what);
}

}  // namespace weir::streams
