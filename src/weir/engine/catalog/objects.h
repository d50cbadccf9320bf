// The SQL objects of a node: their stored statements, and the catalog and plans that these produce.
//
// Invariants:
// - `file` is in dependency order: an object comes after everything that it reads.
// - An object that cannot be planned is in `invalid`, and is in the catalog without a plan so that it can be dropped.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "weir/engine/catalog/definitions.h"
#include "weir/engine/catalog/objects_file.h"

namespace weir::engine {

struct Objects {
  ObjectsFile file;
  sql::Catalog catalog;
  Definitions definitions;  // derived from the current statements
  std::map<std::string, Error, std::less<>> invalid;
  std::map<std::string, DataflowDefinition, std::less<>> dataflows;           // planned from ObjectEntry::recipe
  std::map<std::string, DataflowDefinition, std::less<>> previous_dataflows;  // planned from ObjectEntry::previous

  // Plans the statements and the dataflows.
  static Objects of(ObjectsFile file);
  // Plans the statements only.
  static Objects without_dataflows(ObjectsFile file);
  // Plans `dataflows` and `previous_dataflows` from the recipes in `file`.
  void plan_dataflows();

  const ObjectEntry* entry(std::string_view name) const;
  ObjectEntry* entry(std::string_view name);
  const DataflowDefinition* dataflow(std::string_view name) const;
  // The same, or its previous version while that serves reads.
  const DataflowDefinition* serving_dataflow(std::string_view name) const;
  // The statements that produce the plan of the entry's dataflow, whether or not its recipe lists them.
  std::vector<StoredStatement> statements_of(const ObjectEntry& entry) const;
  // The current statement of an object, preceded by those of its dependencies.
  std::vector<StoredStatement> current_statements_of(std::string_view name) const;
};

// Plans the dataflow `name` from `recipe.statements`. Errors: kMalformedFile if they do not define it. Also propagates errors
// from sql::prepare.
Result<DataflowDefinition> plan_recipe(std::string_view name, const PlanRecipe& recipe);

// Whether `entry`, which may be null, is a source with a connector. Its statement need not be valid.
bool has_source_connector(const ObjectEntry* entry);

}  // namespace weir::engine
