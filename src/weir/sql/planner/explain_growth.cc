#include "weir/sql/planner/explain_growth.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "weir/sql/planner/explain_step.h"
#include "weir/streams/ops/join/join_method.h"

namespace weir::sql {
namespace {

using streams::PlanNode;
using streams::StepState;
using Growth = StepState::Growth;

class GrowthAnalysis {
 public:
  explicit GrowthAnalysis(const Catalog& catalog) : catalog_(catalog) {}

  Growth of_result(const PlanNode& step) {
    if (const auto known = results_.find(&step); known != results_.end()) return known->second;
    // A chain of views can be long. Beyond this depth the analysis assumes the common case.
    constexpr size_t kAnalyzedDepthMax = 1000;
    if (depth_ == kAnalyzedDepthMax) return Growth::kPerKey;
    ++depth_;
    const Growth growth = derive(step);
    --depth_;
    results_.emplace(&step, growth);
    return growth;
  }

  // A step cannot keep more than its inputs have rows.
  Growth of_state(const PlanNode& step) {
    if (step.kind == PlanNode::Kind::kJoin && step.method != nullptr &&
        (streams::is_probed_in_first_epoch_only(step, 0) || streams::is_probed_in_first_epoch_only(step, 1)))
      return Growth::kBounded;
    return std::min(state_of_step(step).growth, of_inputs(step));
  }

 private:
  Growth of_inputs(const PlanNode& step) {
    Growth growth = Growth::kBounded;
    for (const streams::PlanPtr& input : step.inputs) growth = std::max(growth, of_result(*input));
    return growth;
  }

  Growth derive(const PlanNode& step) {
    switch (step.kind) {
      case PlanNode::Kind::kSource: return Growth::kPerRow;
      case PlanNode::Kind::kView: {
        const ObjectPtr view = step.name.empty() ? nullptr : catalog_.find(step.name);
        return view == nullptr || view->physical_plan == nullptr ? Growth::kBounded : of_result(*view->physical_plan);
      }
      case PlanNode::Kind::kRank:
        if (!step.first) return of_inputs(step);
        [[fallthrough]];
      case PlanNode::Kind::kGroup:
        return step.columns.empty() || step.ttl_us != 0 ? Growth::kBounded : std::min(Growth::kPerKey, of_inputs(step));
      case PlanNode::Kind::kUpsert: return Growth::kBounded;  // by the size of its table, which the user controls
      case PlanNode::Kind::kTimeFilter: return step.valid_until != nullptr ? Growth::kBounded : of_inputs(step);
      case PlanNode::Kind::kJoin: return step.temporal ? of_result(*step.inputs.front()) : of_inputs(step);
      default: return of_inputs(step);
    }
  }

  const Catalog& catalog_;
  std::map<const PlanNode*, Growth> results_;
  size_t depth_ = 0;
};

struct GrowingStep {
  const PlanNode* step = nullptr;
  Growth growth = Growth::kBounded;
};

// Of several steps that grow equally, returns the one nearest to the sources.
GrowingStep fastest_growing_step(const PlanNode& plan, GrowthAnalysis& analysis) {
  GrowingStep fastest;
  std::set<const PlanNode*> seen{&plan};
  for (std::vector<const PlanNode*> open{&plan}; !open.empty();) {
    const PlanNode& step = *open.back();
    open.pop_back();
    for (const streams::PlanPtr& input : step.inputs) {
      if (seen.insert(input.get()).second) open.push_back(input.get());
    }
    // The rows of a table leave when they are deleted; no option expires them.
    const Growth growth = step.kind == PlanNode::Kind::kUpsert ? Growth::kBounded : analysis.of_state(step);
    if (growth != Growth::kBounded && growth >= fastest.growth) fastest = {&step, growth};
  }
  return fastest;
}

std::string abbreviated_step(const PlanNode& step) {
  constexpr size_t kStepTextBytesMax = 60;
  std::string text = describe_step(step);
  if (step.kind == PlanNode::Kind::kGroup && !step.columns.empty()) text.resize(std::min(text.size(), text.find(": ")));
  if (text.size() <= kStepTextBytesMax) return text;
  const size_t space = text.rfind(' ', kStepTextBytesMax);
  return space == std::string::npos ? text : text.substr(0, space) + " ...";
}

std::string growth_remedy(const Object& object, const PlanNode* step) {
  const bool is_join = step != nullptr && step->kind == PlanNode::Kind::kJoin;
  const std::string_view bound = is_join ? "a time bound to the join condition" : "a condition on now()";
  return fmt::format("add {}{}", object.state_options.ttl_us ? "" : "WITH (ttl = '30 days') or ", bound);
}

}  // namespace

Growth result_growth_of(const PlanNode& plan, const Catalog& catalog) { return GrowthAnalysis(catalog).of_result(plan); }

GrowthMessage growth_message_of(const Object& object, const Catalog& catalog) {
  if (object.physical_plan == nullptr) return {};
  GrowthAnalysis analysis(catalog);
  GrowingStep fastest = fastest_growing_step(*object.physical_plan, analysis);
  if (object.kind == ObjectKind::kMaterializedView && analysis.of_result(*object.physical_plan) > fastest.growth)
    fastest = {nullptr, analysis.of_result(*object.physical_plan)};
  if (fastest.growth == Growth::kBounded) return {};
  // One entry per group is what such a view is for, and a ttl would change its totals.
  if (object.kind == ObjectKind::kMaterializedView && fastest.growth == Growth::kPerKey && fastest.step != nullptr &&
      fastest.step->kind == PlanNode::Kind::kGroup)
    return {};
  const std::string subject = fmt::format("{} \"{}\"", name_of(object.kind), object.name);
  const std::string keeps = fastest.step == nullptr ? "it keeps all result rows"
                                                    : fmt::format("step \"{}\" keeps {}", abbreviated_step(*fastest.step),
                                                                  state_of_step(*fastest.step).keeps);
  const std::string remedy = growth_remedy(object, fastest.step);
  if (fastest.growth == Growth::kPerRow)
    return {.warning = fmt::format("{} has unbounded state: {}; to limit it, {}", subject, keeps, remedy)};
  return {.notice =
              fmt::format("the state of {} grows with each new key: {}; if keys become obsolete, {}", subject, keeps, remedy)};
}

}  // namespace weir::sql
