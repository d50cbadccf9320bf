// What the method of a step (step_method.h) reports about its state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "weir/streams/plan_properties.h"

namespace weir::streams {

class Operator;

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

}  // namespace weir::streams
