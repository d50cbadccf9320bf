// The methods of a kRank (step_method.h).
#pragma once

#include <memory>
#include <string>

#include "weir/streams/ops/rank/rank_operators.h"
#include "weir/streams/step_state.h"

namespace weir::streams {

// The line of a kRank in EXPLAIN, without its state.
std::string describe_rank(const PlanNode& step);

struct TopNMethod {
  static constexpr PlanNode::Kind kKind = PlanNode::Kind::kRank;

  TopNLimit limit = {};
  RankClosing closing = {};
  bool is_append_only = false;  // of its input

  std::string stored_text(const PlanNode& step) const;
  MethodLayout layout(const PlanNode& step) const;
  std::string describe(const PlanNode& step) const;
  StepState state(const PlanNode& step) const;
  std::unique_ptr<Operator> make_operator(const PlanNode& step, const std::string& name) const;
};

struct WindowFunctionMethod {
  static constexpr PlanNode::Kind kKind = PlanNode::Kind::kRank;

  bool is_incremental = false;
  RankClosing closing = {};
  bool has_chunks = false;  // not in stored_text(), because the operator reads both layouts

  std::string stored_text(const PlanNode& step) const;
  MethodLayout layout(const PlanNode& step) const;
  std::string describe(const PlanNode& step) const;
  StepState state(const PlanNode& step) const;
  std::unique_ptr<Operator> make_operator(const PlanNode& step, const std::string& name) const;
};

}  // namespace weir::streams
