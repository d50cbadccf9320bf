// Decides which dataflows keep their stored state after a DDL change, and which start in a new job. Performs no I/O.
//
// - A dataflow keeps its state if it computes the same rows as before. If necessary, it keeps its old plan too (PlanRecipe).
// - Otherwise it is restored from a saved version, continues from converted state, or is rebuilt (edit_planner.h).
// - A dataflow is rebuilt together with any view that it reads in the same job. A dataflow that subscribes to a view of another
//   job keeps its state and receives the difference, unless the layout of that view changes, or a step relies on the view being
//   append-only or in time order.
// - A dataflow keeps its planner version as long as it keeps its state. When it is rebuilt, it moves to the current version.
// - The new dataflows of one SQL text share a job. An alert recomputes the views of its own job and subscribes to all others.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/engine/catalog/objects.h"
#include "weir/engine/catalog/visible_objects.h"
#include "weir/engine/object_change.h"

namespace weir::engine {

struct InputFacts;  // input_facts.h

// What a text asks for in addition to its definitions.
struct EditRequest {
  InputFacts* facts = nullptr;       // if null, no loss is detected, and nothing is continued, saved or made to wait
  bool accepts_all = false;          // no sink or alert starts to wait
  Names accepted = {};               // ALTER ... ACCEPT
  Names rebuilt = {};                // ALTER ... REBUILD
  VersionIds reverted = {};          // ALTER ... REVERT: the saved versions to restore
  Names dropped = {};                // by DROP; they are not saved, even if the text creates them again
  Names discarded = {};              // the relations whose saved versions and saved dependents are removed
  std::string truncated_table = {};  // TRUNCATE has given it a new topic
  std::string copied_table = {};     // ALTER TABLE has copied its rows to a new topic
  bool converts_values = false;      // in that copy
  uint64_t message_tag = 0;          // for new alerts

  bool has_versions() const { return facts != nullptr; }
  bool switches_table() const { return !truncated_table.empty() || !copied_table.empty(); }
};

struct ChangePlan {
  Objects next;
  Names new_dataflows;                                    // dataflows that start without state
  std::vector<ObjectChange> changes;                      // one for each object that the text names or affects
  Names mixed_ages = {};                                  // see Continuation::mixes_ages
  Names evicted = {};                                     // the views that lose an older saved version
  std::map<std::string, std::string> former_losses = {};  // by sink: why its ObjectEntry::former_rows are irreplaceable
  Names unaccepted_alerts = {};                           // their new queries lose rows, so the change may only be previewed
};

// `file` holds the statements after the change. `defined` names the objects that the text creates or replaces.
// Propagates the error from sql::prepare if the change makes an object invalid, unless it is one of `stopped`. Errors: 55000 if
// an object with a dropped input is resumed but cannot continue from its state, or if keep_history or REVERT is impossible.
Result<ChangePlan> plan_change(const Objects& before, ObjectsFile file, const Names& defined, int64_t now_us,
                               const Names& stopped = {}, const EditRequest& request = {});

}  // namespace weir::engine
