#include "weir/lake/cleanup.h"

#include <algorithm>

namespace weir::lake {
namespace {

// `origin` must not be older than the oldest snapshot.
bool is_from_failed_commit(const TableMetadata& metadata, const FileOrigin& origin) {
  const auto index = static_cast<size_t>(origin.version - metadata.snapshots.front().version);
  return index < metadata.snapshots.size() && metadata.snapshots[index].id != origin.snapshot_id;
}

}  // namespace

bool is_obsolete_data_file(const TableMetadata& metadata, std::string_view name) {
  const std::optional<FileOrigin> origin = file_origin(name);
  if (!origin) return false;
  const Snapshot& oldest = metadata.snapshots.front();
  return origin->version < oldest.version ? oldest.is_overwrite : is_from_failed_commit(metadata, *origin);
}

bool is_obsolete_metadata_file(const TableMetadata& metadata, std::span<const Manifest> oldest_manifests, std::string_view name) {
  const int64_t oldest_version = metadata.snapshots.front().version;
  if (const std::optional<int64_t> version = metadata_file_version(name)) return *version < oldest_version;
  const std::optional<FileOrigin> origin = file_origin(name);
  if (!origin) return false;
  if (origin->version >= oldest_version) return is_from_failed_commit(metadata, *origin);
  // A manifest that a snapshot has dropped is in no later snapshot.
  return std::none_of(oldest_manifests.begin(), oldest_manifests.end(),
                      [&](const Manifest& manifest) { return manifest.path.ends_with(name); });
}

}  // namespace weir::lake
