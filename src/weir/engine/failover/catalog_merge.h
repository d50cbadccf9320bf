// Adds the objects of a member's directory to the shared catalog, and recognizes a directory that was added before. Performs no
// I/O.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/catalog/objects.h"
#include "weir/engine/failover/catalog_state.h"

namespace weir::engine {

struct DirectoryObjects {
  const Objects& objects;
  std::string member;
  std::string directory_id;  // see EngineOptions
  bool is_node = false;      // of a Weir cluster, as opposed to a process of a group
};

// True for a directory that was merged, and for its earlier snapshots, whatever has happened to their objects since.
bool is_imported(const DirectoryObjects& directory, const CatalogState& catalog);

// Gives the jobs new numbers, and seeds them from the directory. An object that the catalog declares in the same way keeps the
// catalog's entry and state. Errors: 42P07 if an object cannot be merged; `catalog` is unchanged then.
Result<void> merge_directory(const DirectoryObjects& directory, CatalogState& catalog);

// The sinks, alerts and sources with a connector whose output an object of the catalog with the same name produces too.
std::vector<std::string> duplicated_outputs(const DirectoryObjects& directory, const CatalogState& catalog);

}  // namespace weir::engine
