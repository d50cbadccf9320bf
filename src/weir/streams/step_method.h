// The algorithm that executes a step of a physical plan, if it is not the general operator of the step's kind.
//
// A method is a plain struct with the parameters that PlanNode lacks. It reads only the columns that the step's fields refer
// to (source/source_columns.h), except that the method of a kRank may read all of them. Its functions are those of StepMethod;
// it may omit layout() and refine().
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "weir/streams/ops/join/join_method.h"
#include "weir/streams/ops/rank/rank_methods.h"
#include "weir/streams/ops/rank/top_n_final.h"
#include "weir/streams/ops/time/time_steps.h"
#include "weir/streams/step_state.h"

namespace weir::streams {

struct UpsertResult;  // ops/upsert.h

// The kUpsert of a table's cache, which is never stored.
struct CachedUpsertMethod {
  static constexpr PlanNode::Kind kKind = PlanNode::Kind::kUpsert;

  UpsertResult* result = nullptr;  // outlives the plan

  std::string stored_text(const PlanNode& step) const;
  std::string describe(const PlanNode& step) const;
  StepState state(const PlanNode& step) const;
  std::unique_ptr<Operator> make_operator(const PlanNode& step, const std::string& name) const;
};

struct StepMethod {
  std::variant<HashGroupMethod, SlicedGroupMethod, SessionGroupMethod, ExpiringGroupMethod, TimeWindowMethod, TimeFilterMethod,
               WindowHoldMethod, MatchMethod, HashJoinMethod, AsOfJoinMethod, TopNMethod, FinalTopNMethod, WindowFunctionMethod,
               CachedUpsertMethod>
      what;

  // The kind of step that it executes.
  PlanNode::Kind kind() const;
  // Identifies the method, its state layout and all of its parameters. It is appended to the step's stored text, so it must
  // never change.
  std::string stored_text(const PlanNode& step) const;
  MethodLayout layout(const PlanNode& step) const;
  // The step's line in EXPLAIN, without its state: "interval join on id = id_2".
  std::string describe(const PlanNode& step) const;
  StepState state(const PlanNode& step) const;
  // Corrects `properties`, which were derived from the step's kind and from `inputs`.
  void refine(const PlanNode& step, const std::vector<PlanProperties>& inputs, PlanProperties& properties) const;
  // Null unless the step is a group that computes the bounds of its windows itself.
  const WindowedGroup* windowed_group() const;
  // Whether the step holds its rows until their window closes. One row of its state is then its watermark.
  bool emits_on_window_close() const;
  // `name` is unique in the plan, and is the prefix of the operator's table names.
  std::unique_ptr<Operator> make_operator(const PlanNode& step, const std::string& name) const;
};

template <typename Method>
std::shared_ptr<const StepMethod> make_method(Method method) {
  return std::make_shared<const StepMethod>(std::move(method));
}

// Null unless the step has this method.
template <typename Method>
const Method* method_as(const PlanNode& step) {
  return step.method == nullptr ? nullptr : std::get_if<Method>(&step.method->what);
}

}  // namespace weir::streams
