// Describes how a new job gets its first state from another job, its origin. See Job::write_first_state().
//
// The new job starts at the origin's offsets and watermarks. A dataflow, or the copy of a view, gets the origin's tables of its
// own name, unless it has a conversion.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "weir/streams/job/dataflow.h"
#include "weir/streams/plan.h"

namespace weir::streams {

class RetainedState;
struct Takeover;

struct StateTransfer {
  struct Conversion {
    std::string old_name;
    std::shared_ptr<const Takeover> takeover;
    bool is_from_now_on = false;
    std::unique_ptr<Dataflow> old = {};  // the old version, with empty tables; null for the copy of a view
  };

  std::shared_ptr<const RetainedState> origin = {};
  std::vector<SourceDefinition> old_sources = {};
  std::map<std::string, Conversion> conversions = {};  // by the new name
};

}  // namespace weir::streams
