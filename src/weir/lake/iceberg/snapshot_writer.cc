#include "weir/lake/iceberg/snapshot_writer.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace weir::lake {

namespace {

void count_table_file(auto& by_content, const TableFile& file) {
  auto& counts = by_content[static_cast<size_t>(file.content)];
  ++counts.files;
  counts.rows += file.rows;
  counts.bytes += file.bytes;
}

}  // namespace

Task<Result<std::string>> SnapshotWriter::put(FileKind kind, std::string content) {
  keys_.push_back(file_key(next_, origin_, kind, file_counts_[static_cast<size_t>(kind)]++));
  WEIR_CO_CHECK(co_await catalog_.store().put(keys_.back(), std::move(content)));
  co_return next_.location + '/' + keys_.back();
}

Task<void> SnapshotWriter::discard() {
  for (std::string& key : std::exchange(keys_, {})) {
    const Result<void> removed = co_await catalog_.store().remove(std::move(key));
    if (!removed) break;
  }
}

Task<Result<void>> SnapshotWriter::add_file(FileContent content, std::optional<int32_t> day, std::span<const FileColumn> columns,
                                            ParquetFile file) {
  ManifestEntry entry = new_entry(content, day, columns, file);
  const FileKind kind = content == FileContent::kData ? FileKind::kData : FileKind::kDeletes;
  WEIR_CO_TRY(entry.file.path, co_await put(kind, std::move(file.content)));
  added_.push_back(std::move(entry));
  co_return Result<void>();
}

Task<Result<void>> SnapshotWriter::finish_manifest(Attempt* attempt) {
  Manifest manifest = attempt->builder->manifest();
  if (manifest.live_files() + manifest.deleted_files == 0) co_return Result<void>();
  WEIR_CO_TRY(manifest.path, co_await put(FileKind::kManifest, attempt->builder->content()));
  attempt->builder.emplace(next_, manifest.content);
  attempt->written.push_back(std::move(manifest));
  co_return Result<void>();
}

// Other programs find their conflicts with this commit by the entries of the removed files.
Task<Result<void>> SnapshotWriter::copy_entries(Attempt* attempt, const Manifest* manifest) {
  WEIR_CO_TRY(const std::vector<ManifestEntry> entries, co_await reader_.entries(manifest));
  for (const ManifestEntry& entry : entries) {
    const bool is_removed = attempt->removal.is_everything || attempt->removal.paths.contains(entry.file.path);
    if (is_removed) count_table_file(attempt->removed, entry.file);
    attempt->builder->add(entry, is_removed ? EntryStatus::kDeleted : EntryStatus::kExisting);
    if (std::ssize(attempt->builder->content()) > kMergedManifestBytesMax) WEIR_CO_CHECK(co_await finish_manifest(attempt));
  }
  co_return Result<void>();
}

Task<Result<void>> SnapshotWriter::update_manifests(Attempt* attempt, int64_t content, std::vector<Manifest>* manifests) {
  attempt->builder.emplace(next_, content);
  for (const ManifestEntry& entry : added_) {
    if ((entry.file.content == FileContent::kData) != (content == Manifest::kData)) continue;
    count_table_file(attempt->added, entry.file);
    attempt->builder->add(entry, EntryStatus::kAdded);
  }
  std::vector<Manifest> mergeable;
  for (Manifest& manifest : std::exchange(*manifests, {})) {
    const bool has_current_spec = manifest.spec_id == next_.spec.id;
    if (attempt->removal.is_everything || attempt->removal.manifests.contains(manifest.path)) {
      WEIR_ASSERT(has_current_spec || attempt->removal.is_everything, manifest.path);
      if (has_current_spec) WEIR_CO_CHECK(co_await copy_entries(attempt, &manifest));
    } else {
      (has_current_spec && is_own_file(next_, manifest.path) ? mergeable : *manifests).push_back(std::move(manifest));
    }
  }
  if (const Manifest open = attempt->builder->manifest(); open.live_files() > 0) {
    const size_t kept = mergeable.size() - manifests_to_merge(mergeable, open);
    for (size_t i = kept; i < mergeable.size(); ++i) WEIR_CO_CHECK(co_await copy_entries(attempt, &mergeable[i]));
    mergeable.resize(kept);
  }
  WEIR_CO_CHECK(co_await finish_manifest(attempt));
  std::ranges::move(mergeable, std::back_inserter(*manifests));
  std::ranges::move(std::exchange(attempt->written, {}), std::back_inserter(*manifests));
  co_return Result<void>();
}

void SnapshotWriter::summarize(const Attempt& attempt, std::span<const Manifest> manifests, Snapshot& snapshot) const {
  const auto& [added_data, added_positions, added_equalities] = attempt.added;
  const auto& [removed_data, removed_positions, removed_equalities] = attempt.removed;
  const auto set = [&](const char* name, int64_t value) { snapshot.summary[name] = std::to_string(value); };
  const auto set_unless_zero = [&](const char* name, int64_t value) {
    if (value != 0) set(name, value);
  };
  const int64_t added_bytes = added_data.bytes + added_positions.bytes;
  const int64_t removed_bytes = removed_data.bytes + removed_positions.bytes + removed_equalities.bytes;
  set("added-data-files", added_data.files);
  set("added-records", added_data.rows);
  set("added-files-size", added_bytes);
  set_unless_zero("added-delete-files", added_positions.files);
  set_unless_zero("added-position-deletes", added_positions.rows);
  set_unless_zero("deleted-data-files", removed_data.files);
  set_unless_zero("deleted-records", removed_data.rows);
  set_unless_zero("removed-delete-files", removed_positions.files + removed_equalities.files);
  set_unless_zero("removed-position-deletes", removed_positions.rows);
  set_unless_zero("removed-files-size", removed_bytes);

  Counts data;
  int64_t delete_files = 0;
  for (const Manifest& manifest : manifests) {
    (manifest.content == Manifest::kData ? data.files : delete_files) += manifest.live_files();
    if (manifest.content == Manifest::kData) data.rows += manifest.live_rows();
  }
  set("total-data-files", data.files);
  set("total-records", data.rows);
  set("total-delete-files", delete_files);
  // The other totals are known only if the parent has them.
  const Snapshot* const parent = attempt.removal.is_everything ? nullptr : next_.find_snapshot(snapshot.parent_id);
  const auto set_total = [&](const char* name, int64_t added, int64_t removed) {
    if (parent == nullptr)
      set(name, added);
    else if (parent->summary.contains(name))
      set(name, number_property(parent->summary, name) + added - removed);
  };
  set_total("total-files-size", added_bytes, removed_bytes);
  set_total("total-position-deletes", added_positions.rows, removed_positions.rows);
  set_total("total-equality-deletes", added_equalities.rows, removed_equalities.rows);
}

Task<Result<std::vector<Manifest>>> SnapshotWriter::write_manifests(Snapshot* snapshot, std::span<const Manifest> earlier,
                                                                    const Removal* removal) {
  Attempt attempt{*removal};
  std::vector<Manifest> manifests;
  std::vector<Manifest> deletes;
  for (const Manifest& manifest : earlier)
    if (manifest.live_files() > 0) (manifest.content == Manifest::kData ? manifests : deletes).push_back(manifest);
  WEIR_CO_CHECK(co_await update_manifests(&attempt, Manifest::kData, &manifests));
  WEIR_CO_CHECK(co_await update_manifests(&attempt, Manifest::kDeletes, &deletes));
  std::ranges::move(deletes, std::back_inserter(manifests));
  summarize(attempt, manifests, *snapshot);
  WEIR_CO_TRY(snapshot->manifest_list, co_await put(FileKind::kManifestList, write_manifest_list(*snapshot, manifests)));
  co_return manifests;
}

}  // namespace weir::lake
