// Decides whether a statement can use the state of an earlier version unchanged, and under which planner version. Pure.
//
// `old` is an object or a saved version of `before`, and `entry` is an object of `next`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/engine/catalog/objects.h"
#include "weir/engine/catalog/visible_objects.h"

namespace weir::engine {

// Returns the recipe with which `entry` computes the same rows from the state of `old`, or nullopt. `is_replaced` tells which of
// the views that `old` reads have another history now, and will send it the difference.
std::optional<PlanRecipe> recipe_that_keeps_state(const Objects& before, const ObjectEntry& old, const Objects& next,
                                                  const ObjectEntry& entry,
                                                  FunctionRef<bool(const std::string& view)> is_replaced);
bool is_too_large_to_inline(const Objects& objects, const std::string& name, const std::vector<std::string>& not_inlined);
streams::ViewLayout layout_of_view(const DataflowDefinition& view);
// The objects that `name` reads directly or indirectly, other than through `excluded`.
Names dependencies_of(const sql::Catalog& catalog, std::string_view name, const std::vector<std::string>& excluded = {});
// The same for the version of a dataflow that runs, whose statement may be an earlier one.
Names inputs_of_running(const Objects& objects, const ObjectEntry& entry);
// The topics of the sources and tables among them.
Names input_topics_of(const sql::Catalog& catalog, std::string_view name);

// A statement that can use the state of an earlier version keeps the planner version of that state. The catalog would otherwise
// describe a plan with other properties than the one that runs. An edit that adds something which that version computes
// differently gets the current version.
void keep_planner_versions(const Objects& before, const Names& defined, bool may_continue, ObjectsFile& file);
// A dataflow that starts without state moves to the current version, unless that would change its columns. It must move if it
// reads a newer plain view, whose steps an earlier version may be unable to execute. Returns false if `file` is unchanged.
bool upgrade_planner_versions(const Objects& next, const Names& new_dataflows, ObjectsFile& file);

}  // namespace weir::engine
