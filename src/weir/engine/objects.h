// The SQL objects of a node: their stored statements, and the catalog and plans that these produce. A pure value.
#pragma once

#include <string_view>
#include <vector>

#include "weir/engine/definitions.h"
#include "weir/engine/objects_file.h"

namespace weir::engine {

struct Objects {
  ObjectsFile file;
  sql::Catalog catalog;
  Definitions definitions;

  // Errors: those of sql::prepare, when a statement is not valid after those before it.
  static Result<Objects> of(ObjectsFile file);
  const ObjectEntry* entry(std::string_view name) const;
  // The parts of job `id`, in order.
  std::vector<PartDefinition> parts_of(uint64_t id) const;
};

}  // namespace weir::engine
