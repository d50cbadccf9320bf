// The algorithm that executes a step of a physical plan, if it is not the general operator of the step's kind.
//
// A method is immutable, and holds the parameters that PlanNode lacks. It reads only the columns that the step's fields refer
// to (source/source_columns.h), except that the method of a kRank may read all of them.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "weir/streams/plan_properties.h"

namespace weir::streams {

class Operator;
struct WindowedGroup;  // ops/time/time_steps.h

// What a step stores, in words for EXPLAIN.
struct StepState {
  enum class Growth : uint8_t {
    kBounded,  // by a constant, or by a span of time
    kPerKey,   // with the number of distinct keys, for ever
    kPerRow,   // with the number of rows of its inputs
  };
  Growth growth = Growth::kBounded;
  std::string keeps = {};  // "the first 10 rows of each device"; empty for a step without state
  std::string until = {};  // "1 day after the end of its window"; empty if the state never expires
};

// StepMethod::stored_text() in parts, so that an edited plan can be compared without names, positions and time limits.
struct MethodLayout {
  struct Value {
    size_t input = 0;
    ExpressionPtr expression;  // may be null
  };
  std::string text;
  std::vector<Value> values = {};
  bool stores_only_values = false;      // of a join: it stores no columns but those in `values`
  std::vector<int64_t> limits_us = {};  // how long after its time the state is discarded
  // The end of the name of a table with a watermark from which the limits are subtracted. Empty if the operator stores the
  // difference instead.
  std::string_view watermark_table = {};
};

class StepMethod {
 public:
  virtual ~StepMethod() = default;

  // Identifies the method, its state layout and all of its parameters. It is appended to the step's stored text, so it must
  // never change.
  virtual std::string stored_text(const PlanNode& step) const = 0;
  virtual MethodLayout layout(const PlanNode& step) const { return {stored_text(step)}; }
  // The step's line in EXPLAIN, without its state: "interval join on id = id_2".
  virtual std::string describe(const PlanNode& step) const = 0;
  virtual StepState state(const PlanNode& step) const = 0;
  // Corrects `properties`, which were derived from the step's kind and from `inputs`.
  virtual void refine(const PlanNode& step, const std::vector<PlanProperties>& inputs, PlanProperties& properties) const {}
  // Null unless the step is a group that computes the bounds of its windows itself.
  virtual const WindowedGroup* windowed_group() const { return nullptr; }
  // Whether the step holds its rows until their window closes. One row of its state is then its watermark.
  virtual bool emits_on_window_close() const { return false; }
  // `name` is unique in the plan, and is the prefix of the operator's table names.
  virtual std::unique_ptr<Operator> make_operator(const PlanNode& step, const std::string& name) const = 0;
};

}  // namespace weir::streams
