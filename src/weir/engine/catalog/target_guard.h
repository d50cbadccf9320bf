// Protects the rows in the targets of sinks during one change, where no running version of the sink can. Pure.
//
// A sink leaves its target when it is dropped, moves, or loses an input to DROP ... FORCE; its history is then recorded
// (former_sinks.h). A sink that arrives or returns is compared with those records.
//
// Owner: EditPlanner.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "weir/engine/catalog/change_plan.h"
#include "weir/engine/catalog/history_loss.h"

namespace weir::engine {

class TargetGuard {
 public:
  // Records the sinks that leave, in `plan`.
  TargetGuard(const Objects& before, const EditRequest& request, ChangePlan& plan);

  // Call it once the sink `entry` has its job. `old` may be null.
  Result<void> check(ObjectEntry& entry, const ObjectEntry* old, const LossContext& context);

 private:
  bool leaves(const ObjectEntry& old) const;
  bool loses_input(const ObjectEntry& old) const;
  bool lacks_input(const ObjectEntry& old) const;
  bool is_yet_to_arrive(const ObjectEntry& sink) const;
  bool lacks_older_rows(const ObjectEntry& old, const DataflowDefinition& wanted, const LossContext& context) const;
  Result<void> check_arrival(ObjectEntry& entry, const DataflowDefinition& wanted, const LossContext& context);
  Result<void> check_return(const ObjectEntry& entry, const DataflowDefinition& wanted, const LossContext& context);
  Result<void> claim_url(const DataflowDefinition& wanted);

  const Objects& before_;
  const EditRequest& request_;
  ChangePlan& plan_;
  std::optional<std::set<std::string>> urls_;  // of the HTTP sinks that remain or have arrived
};

}  // namespace weir::engine
