// Decides whether an edited dataflow can continue from the state of its previous version. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "weir/base/error.h"

namespace weir::streams {
struct Takeover;  // takeover/takeover_plan.h
}  // namespace weir::streams

namespace weir::engine {

struct DataflowDefinition;

struct Continuation {
  enum class Kind : uint8_t {
    kExact,      // as if the new definition had always applied
    kNewLimits,  // another delay, lateness or ttl, or a wider source integer: applies from now on, and needs no option
    kFromNowOn,  // needs on_change = 'keep_history'
  };
  Kind kind = Kind::kExact;
  std::string old_name;
  bool discards = false;          // the old version could not be continued back from the new one
  bool keeps_rows = false;        // the same rows, with the same values in the columns that both have: readers need no difference
  bool only_adds_checks = false;  // it keeps the rows unless a new expression over the stored columns fails
  bool mixes_ages = false;        // an expression combines aggregates that started at different times
  // It removes an expression that can fail. If the old version has failed rows, they would stay missing: rebuild it instead.
  bool assumes_no_failed_rows = false;
  std::shared_ptr<const streams::Takeover> takeover;
};
using Continuations = std::map<std::string, Continuation, std::less<>>;  // by the new name

// `views` has the views that were continued earlier in the same edit. Any other view that `next` reads must be unchanged. The
// error tells the user why it is impossible: "its grouping keys differ".
Result<Continuation> plan_continuation(const DataflowDefinition& old, const DataflowDefinition& next, const Continuations& views);

}  // namespace weir::engine
