// Derives the SQL catalog that a restore stores from the one in the backup. Performs no I/O.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/engine/failover/catalog_state.h"

namespace weir::backup {

struct CatalogTarget {
  const engine::CatalogState& existing;  // it has no objects; its revision is 0 if the target has no catalog
  std::vector<std::string> nodes;        // empty for a group, whose members are unknown
  uint64_t now_ms = 0;
  bool pauses_external = true;              // the objects that affect other systems are paused
  std::map<std::string, Uuid> owners = {};  // the users and roles that the restore brings back, with their IDs
};

struct RestoredCatalog {
  engine::CatalogState catalog;          // no new job is initialized
  std::map<uint64_t, uint64_t> origins;  // for each new job, the job of the backup from whose log it starts
  std::vector<std::string> paused = {};  // the statements that resume the objects that the restore pauses
  std::vector<std::string> warnings = {};
  bool has_connectors = false;  // that write to another system, or read PostgreSQL
};

// Errors: those of engine::pin_local_objects().
Result<RestoredCatalog> restore_catalog(const engine::CatalogState& saved, const CatalogTarget& target);

}  // namespace weir::backup
