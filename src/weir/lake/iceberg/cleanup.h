// Decides which snapshots of a table expire, and which files can be deleted by their names. Pure.
//
// Invariants: only names that Weir generates are selected, and never those of a version that has not been committed, because
// another writer may be about to commit it. The decision therefore remains correct if `metadata` is outdated.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>

#include "weir/base/time.h"
#include "weir/lake/iceberg/manifest.h"

namespace weir::lake {

inline constexpr size_t kRetainedSnapshotsMax = 10'000;

// Removes the snapshots that are older than `retention`, or than the table's own setting. Without either, it keeps the last
// `count`. The current snapshot, tagged and staged ones, and the history of other branches remain.
void expire_snapshots(TableMetadata& metadata, std::optional<Duration> retention, size_t count);
// False if the table's owner has declared that other tables may use its files.
bool allows_garbage_collection(const TableMetadata& metadata);

// The remaining functions are for tables that are not shared.
//
// Whether the file `name` in data/ belongs to a failed commit, or to overwritten content.
bool is_obsolete_data_file(const TableMetadata& metadata, std::string_view name);
// Whether the file `name` in metadata/ belongs to a failed commit, or only to expired snapshots. `oldest_manifests` is the
// manifest list of the oldest snapshot.
bool is_obsolete_metadata_file(const TableMetadata& metadata, std::span<const Manifest> oldest_manifests, std::string_view name);

}  // namespace weir::lake
