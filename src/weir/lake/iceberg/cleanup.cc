#include "weir/lake/iceberg/cleanup.h"

#include <algorithm>
#include <set>

#include "weir/base/text.h"
#include "weir/lake/iceberg/file_names.h"

namespace weir::lake {
namespace {

// `origin` must not be older than the oldest snapshot.
bool is_from_failed_commit(const TableMetadata& metadata, const FileOrigin& origin) {
  const auto index = static_cast<size_t>(origin.version - metadata.snapshots.front().sequence_number);
  return index < metadata.snapshots.size() && metadata.snapshots[index].id != origin.snapshot_id;
}

std::optional<int64_t> retention_setting(const TableMetadata& metadata, const std::string& name) {
  if (metadata.branch_settings.contains(name)) return metadata.branch_settings.at(name);
  const int64_t value = number_property(metadata.properties, "history.expire." + name);
  return value > 0 ? std::optional(value) : std::nullopt;
}

}  // namespace

bool allows_garbage_collection(const TableMetadata& metadata) {
  return !equals_ignore_case(text_property(metadata.properties, "gc.enabled"), "false");
}

void expire_snapshots(TableMetadata& metadata, std::optional<Duration> retention, size_t count) {
  const std::vector<const Snapshot*> history = metadata.ancestry(metadata.current_snapshot_id);
  if (history.empty() || !allows_garbage_collection(metadata)) return;
  if (const std::optional<int64_t> age_ms = retention ? *retention / 1ms : retention_setting(metadata, "max-snapshot-age-ms")) {
    // A snapshot's age counts from when the next one replaced it, because a scan may have begun just before.
    count = 1;
    while (count < std::min(history.size(), kRetainedSnapshotsMax) && history.front()->time - history[count - 1]->time < *age_ms)
      ++count;
  }
  count = std::max<size_t>(count, retention_setting(metadata, "min-snapshots-to-keep").value_or(1));
  if (count >= history.size()) return;

  const int64_t first_kept = history[count - 1]->sequence_number;
  std::set<int64_t> referenced;
  for (const SnapshotRef& ref : metadata.refs) {
    referenced.insert(ref.snapshot_id);
    if (!ref.is_branch) continue;
    for (const Snapshot* snapshot : metadata.ancestry(ref.snapshot_id)) referenced.insert(snapshot->id);
  }
  std::set<int64_t> published;
  for (const Snapshot* snapshot : history) published.insert(snapshot->id);
  std::erase_if(metadata.snapshots, [&](const Snapshot& snapshot) {
    if (snapshot.sequence_number >= first_kept || referenced.contains(snapshot.id)) return false;
    return published.contains(snapshot.id) || !snapshot.summary.contains("wap.id");
  });
}

bool is_obsolete_data_file(const TableMetadata& metadata, std::string_view name) {
  const std::optional<FileOrigin> origin = file_origin(name);
  if (!origin) return false;
  const Snapshot& oldest = metadata.snapshots.front();
  return origin->version < oldest.sequence_number ? oldest.replaces_all_files() : is_from_failed_commit(metadata, *origin);
}

bool is_obsolete_metadata_file(const TableMetadata& metadata, std::span<const Manifest> oldest_manifests, std::string_view name) {
  const int64_t oldest_version = metadata.snapshots.front().sequence_number;
  if (const std::optional<int64_t> version = metadata_file_version(name))
    return *version < oldest_version || *version <= metadata.version - kMetadataFilesMax;
  const std::optional<FileOrigin> origin = file_origin(name);
  if (!origin) return false;
  if (origin->version >= oldest_version) return is_from_failed_commit(metadata, *origin);
  // A manifest that a snapshot has dropped is in no later snapshot.
  return std::none_of(oldest_manifests.begin(), oldest_manifests.end(),
                      [&](const Manifest& manifest) { return manifest.path.ends_with(name); });
}

}  // namespace weir::lake
