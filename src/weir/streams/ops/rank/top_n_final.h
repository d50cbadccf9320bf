// Top-N with a TTL and EMIT ON WINDOW CLOSE: the first rows of each partition in the order of event time, each emitted once.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "weir/streams/ops/time/closing.h"
#include "weir/streams/step_state.h"

namespace weir::streams {

struct FinalTopNSpec {
  size_t time_column = 0;  // ORDER BY begins with it
  Closing closing;         // of that column
  bool retracts = false;   // the rows of a partition are retracted when it expires
};

// For a kRank with a limit and a TTL. Its input must be append-only, and hold each row until `spec.closing`.
struct FinalTopNMethod {
  static constexpr PlanNode::Kind kKind = PlanNode::Kind::kRank;

  FinalTopNSpec spec = {};

  std::string stored_text(const PlanNode& step) const;
  std::string describe(const PlanNode& step) const;
  StepState state(const PlanNode& step) const;
  void refine(const PlanNode& step, const std::vector<PlanProperties>& inputs, PlanProperties& properties) const;
  std::unique_ptr<Operator> make_operator(const PlanNode& step, const std::string& name) const;
};

// Whether `plan` has such a step. Unless it retracts, the key of a partition can occur again after it has expired.
bool has_final_top_n(const PlanNode& plan);

}  // namespace weir::streams
