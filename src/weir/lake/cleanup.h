// Decides which files of a table can be deleted. Pure.
//
// Invariants: only names that Weir generates are selected, and never those of a version that has not been committed, because
// another writer may be about to commit it. The decision therefore remains correct if `metadata` is outdated.
#pragma once

#include <span>
#include <string_view>

#include "weir/lake/manifest.h"

namespace weir::lake {

// Whether the file `name` in data/ belongs to a failed commit, or to overwritten content.
bool is_obsolete_data_file(const TableMetadata& metadata, std::string_view name);
// Whether the file `name` in metadata/ belongs to a failed commit, or only to expired snapshots. `oldest_manifests` is the
// manifest list of the oldest snapshot.
bool is_obsolete_metadata_file(const TableMetadata& metadata, std::span<const Manifest> oldest_manifests, std::string_view name);

}  // namespace weir::lake
