#include "weir/lake/iceberg/live_files.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

namespace weir::lake {

void LiveFiles::on_rewritten(const std::set<FileNumber>& numbers) {
  for (const FileNumber number : numbers) {
    files_.at(number).targets.clear();
    files_.at(number).is_read = false;  // in case a rollback precedes the next update
  }
}

void LiveFiles::add(LiveFile live) {
  if (live.file.content != FileContent::kData) ++delete_changes_;
  numbers_[live.file.path] = next_number_;
  files_.emplace(next_number_++, std::move(live));
}

// `listed` has the files of the new manifests.
void LiveFiles::apply(std::vector<LiveFile> listed, std::set<std::string> manifests) {
  const FileNumber first_new = next_number_;
  manifests_ = std::move(manifests);
  for (LiveFile& live : listed) {
    const auto known = numbers_.find(live.file.path);
    LiveFile* const same = known != numbers_.end() ? &files_.at(known->second) : nullptr;
    if (same != nullptr && same->file.sequence_number == live.file.sequence_number && same->file.spec_id == live.file.spec_id)
      same->manifest = std::move(live.manifest);
    else
      add(std::move(live));
  }
  std::set<FileNumber> restored;
  std::erase_if(files_, [&](const auto& one) {
    const LiveFile& live = one.second;
    if (manifests_.contains(live.manifest)) return false;
    if (live.file.content != FileContent::kData) ++delete_changes_;
    restored.insert(live.targets.begin(), live.targets.end());
    return true;
  });
  for (const FileNumber number : restored)
    if (const auto node = files_.extract(number)) add({node.mapped().file, node.mapped().manifest});
  std::erase_if(numbers_, [&](const auto& one) { return !files_.contains(one.second); });

  int64_t oldest_new_data = INT64_MAX;
  for (auto one = files_.lower_bound(first_new); one != files_.end(); ++one)
    if (one->second.file.content == FileContent::kData)
      oldest_new_data = std::min(oldest_new_data, one->second.file.sequence_number);
  for (auto& [number, live] : files_) {
    if (live.file.sequence_number >= oldest_new_data) live.is_read = false;
    std::erase_if(live.targets, [&](FileNumber target) { return !files_.contains(target); });
  }
}

Task<Result<void>> LiveFiles::update(TableReader* reader, std::span<const Manifest> manifests) {
  std::vector<LiveFile> listed;
  std::set<std::string> paths;
  for (const Manifest& manifest : manifests) {
    if (manifest.live_files() == 0) continue;
    paths.insert(manifest.path);
    if (manifests_.contains(manifest.path)) continue;
    WEIR_CO_TRY(std::vector<ManifestEntry> entries, co_await reader->entries(&manifest));
    for (ManifestEntry& entry : entries) {
      if (entry.file.rows > RowSet::kRowsMax)
        co_return fail(ErrorCode::kUnsupportedFeature,
                       fmt::format("file {} has more than {} rows", entry.file.path, RowSet::kRowsMax));
      listed.push_back({std::move(entry.file), manifest.path});
    }
  }
  if (paths != manifests_) apply(std::move(listed), std::move(paths));

  for (auto& [number, live] : files_) {
    if (live.file.content != FileContent::kPositionDeletes || live.is_read) continue;
    DeletedRows rows;
    WEIR_CO_CHECK(co_await read_deletes(reader, number, &rows));
    for (const auto& [target, positions] : rows) {
      live.targets.insert(target);
      RowSet& deleted = files_.at(target).deleted;
      for (int64_t position = positions.next(0); position >= 0; position = positions.next(position + 1)) deleted.insert(position);
    }
    live.is_read = true;
  }
  memory_bytes_ = 0;
  for (const auto& [number, live] : files_)
    memory_bytes_ += sizeof live + 2 * live.file.path.size() + live.manifest.size() + live.deleted.memory_bytes();
  co_return Result<void>();
}

Task<Result<void>> LiveFiles::read_deletes(TableReader* reader, FileNumber number, DeletedRows* rows) const {
  for (FileCursor cursor{files_.at(number).file, position_delete_projection()};;) {
    WEIR_CO_TRY(const bool has_batch, co_await reader->advance(&cursor));
    if (!has_batch) co_return Result<void>();
    const columnar::Column& paths = *cursor.batch.columns[0];
    const columnar::Column& positions = *cursor.batch.columns[1];
    auto target = numbers_.end();
    for (uint32_t row = 0; row < cursor.batch.rows; ++row) {
      if (paths.is_null(row) || positions.is_null(row))
        co_return fail(ErrorCode::kMalformedFile, fmt::format("delete file {} lacks a path or a position", cursor.file.path));
      if (row == 0 || paths.text(row) != paths.text(row - 1)) target = numbers_.find(paths.text(row));
      if (target == numbers_.end()) continue;
      const TableFile& data = files_.at(target->second).file;
      const auto position = positions.get<int64_t>(row);
      const bool applies = data.content == FileContent::kData && data.spec_id == cursor.file.spec_id &&
                           data.sequence_number <= cursor.file.sequence_number;
      if (applies && position >= 0 && position < data.rows) (*rows)[target->second].insert(position);
    }
  }
}

}  // namespace weir::lake
