// The SQL objects of a node: their stored statements, and the catalog and plans that these produce.
//
// Invariants:
// - `file` is in dependency order: an object comes after everything that it reads. Its entries may be changed, but not added,
//   removed, renamed or reordered.
// - An object that cannot be planned is in `invalid`, and is in the catalog without a plan so that it can be dropped.
// - The plans depend only on `file`, even if they were taken from earlier objects.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "weir/engine/catalog/definitions.h"
#include "weir/engine/catalog/objects_file.h"

namespace weir::engine {

// A dataflow that continues from the state of another definition. Both recipes list all statements.
struct ContinuedDataflow {
  std::string old_name;
  PlanRecipe old_recipe;
  std::string name;
  PlanRecipe recipe;
};

// Where a new job gets its first state.
struct JobOrigin {
  uint64_t job = 0;
  std::vector<ContinuedDataflow> continued = {};  // empty for a split; otherwise all of the edit, in dependency order
};

struct Objects {
  ObjectsFile file;
  sql::Catalog catalog;
  Definitions definitions;  // derived from the current statements
  std::map<std::string, Error, std::less<>> invalid;
  bool has_connector_sources = false;
  std::map<uint64_t, JobOrigin> origins;  // of the jobs that were added to `file`; not stored. See job_origins()

  // Plans the statements and the dataflows. Takes the plans of `earlier` except for changed objects and their dependents.
  static Objects of(ObjectsFile file, const Objects* earlier = nullptr);
  // Plans the statements only.
  static Objects without_dataflows(ObjectsFile file, const Objects* earlier = nullptr);
  // Plans the dataflows of the outdated entries from their recipes.
  void plan_dataflows();

  // In these, `entry` is an element of `file`.
  //
  // Whether it or something that it reads has changed, and plan_dataflows() has not been called since.
  bool is_outdated(const ObjectEntry& entry) const { return plans_[position_of(entry)].is_outdated; }
  void set_outdated(const ObjectEntry& entry) { plans_[position_of(entry)] = {}; }
  // Planned from ObjectEntry::recipe, or from ObjectEntry::previous. Null if it has none or is invalid. `entry` may also be a
  // saved version.
  const DataflowDefinition* dataflow(const ObjectEntry& entry, bool is_previous = false) const;
  void set_dataflow(const ObjectEntry& entry, bool is_previous, DataflowDefinition dataflow);

  // Takes constant time if the entry is at `likely_position` of `file`.
  const ObjectEntry* entry(std::string_view name, size_t likely_position = SIZE_MAX) const;
  ObjectEntry* entry(std::string_view name);
  const DataflowDefinition* dataflow(std::string_view name) const;
  // The same, or its previous version while that serves reads.
  const DataflowDefinition* serving_dataflow(std::string_view name) const;
  // The statements that produce the plan of the entry's dataflow, whether or not its recipe lists them.
  std::vector<StoredStatement> statements_of(const ObjectEntry& entry) const;
  // The current statement of an object, preceded by those of its dependencies.
  std::vector<StoredStatement> current_statements_of(std::string_view name) const;
  // Null if there is none.
  const ObjectEntry* saved_version(std::string_view name, int64_t since_us) const;
  // The current or the saved version of `name` that `job` has. Null if it has neither.
  const ObjectEntry* version_in_job(std::string_view name, uint64_t job) const;
  ObjectEntry* version_in_job(std::string_view name, uint64_t job);
  // The version of `view` that `reader` is to read. Null if it does not exist.
  const ObjectEntry* input_of(const ObjectEntry& reader, std::string_view view) const;

 private:
  struct SavedPlan {
    PlanRecipe recipe;
    std::optional<DataflowDefinition> dataflow;
  };
  struct EntryPlans {
    std::shared_ptr<const DataflowDefinition> current;
    std::shared_ptr<const DataflowDefinition> previous;
    bool is_outdated = true;
  };

  size_t position_of(const ObjectEntry& entry) const;
  // Sets `positions_` and `plans_`. Returns the objects that were added or removed, or have another statement.
  std::vector<std::string> compare_entries(const Objects& earlier);
  // Removes the plans of these objects and their dependents. Returns the positions of those that have an entry.
  std::set<size_t> remove_plans(std::vector<std::string> changed);
  void plan_entry(size_t position, bool has_later_objects);
  void plan_saved_versions();

  PersistentMap<std::string, size_t> positions_;  // in `file`
  std::vector<EntryPlans> plans_;                 // by position
  std::map<std::pair<std::string, int64_t>, std::shared_ptr<const SavedPlan>> saved_plans_;
};

// Plans the dataflow `name` from `recipe.statements`. Errors: kMalformedFile if they do not define it. Also propagates errors
// from sql::prepare.
Result<DataflowDefinition> plan_recipe(std::string_view name, const PlanRecipe& recipe);
// The objects that `recipe.statements` define, as far as they are valid.
sql::Catalog catalog_of(const PlanRecipe& recipe);

// Visits the object `name` and those that it reads directly or indirectly, each once, depth first.
template <typename Visit>
void visit_upstream_objects(const sql::Catalog& catalog, std::string_view name, const Visit& visit) {
  std::set<std::string_view> seen;
  for (std::vector<std::string_view> open{name}; !open.empty();) {
    const sql::ObjectPtr object = catalog.find(open.back());
    open.pop_back();
    if (object == nullptr || !seen.insert(object->name).second) continue;
    open.insert(open.end(), object->reads.begin(), object->reads.end());
    visit(*object);
  }
}

// Whether `entry`, which may be null, is a source with a connector. Its statement need not be valid.
bool has_source_connector(const ObjectEntry* entry);

using JobIds = std::set<uint64_t>;
// The jobs that have an object which was added, removed, changed or planned again.
JobIds changed_jobs(const Objects& before, const Objects& next);

}  // namespace weir::engine
