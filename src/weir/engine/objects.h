// The SQL objects of a node: their stored statements, and the catalog and plans that these produce. A pure value.
//
// Invariants  - `file` is in dependency order: an object comes after everything that it reads
//             - an object that cannot be planned is in `invalid`, and in the catalog without a plan, so that it can be dropped
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "weir/engine/definitions.h"
#include "weir/engine/objects_file.h"

namespace weir::engine {

struct Objects {
  ObjectsFile file;
  sql::Catalog catalog;
  Definitions definitions;  // of the current statements
  std::map<std::string, Error, std::less<>> invalid;
  std::map<std::string, DataflowDefinition, std::less<>> dataflows;           // by ObjectEntry::recipe
  std::map<std::string, DataflowDefinition, std::less<>> previous_dataflows;  // by ObjectEntry::previous

  // Plans the statements and the parts.
  static Objects of(ObjectsFile file);
  // Plans the statements only.
  static Objects without_dataflows(ObjectsFile file);
  // Plans `parts` and `previous_dataflows` from the recipes in `file`.
  void plan_dataflows();

  const ObjectEntry* entry(std::string_view name) const;
  ObjectEntry* entry(std::string_view name);
  const DataflowDefinition* dataflow(std::string_view name) const;
  // The statements that give the plan of `entry`'s part, whether or not its recipe lists them.
  std::vector<StoredStatement> statements_of(const ObjectEntry& entry) const;
};

// The part `name` as `recipe.statements` define it. Errors: those of sql::prepare; kMalformedFile if they do not define it.
Result<DataflowDefinition> plan_recipe(std::string_view name, const PlanRecipe& recipe);

}  // namespace weir::engine
