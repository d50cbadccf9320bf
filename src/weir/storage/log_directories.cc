#include "weir/storage/log_directories.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

namespace weir::storage {

Task<Result<void>> LogDirectories::open(CheckpointSource& source) {
  WEIR_ASSERT(directories_.empty());
  const std::vector<std::string>& paths = options_.dirs;
  if (paths.empty()) co_return fail(ErrorCode::kInvalidConfig, "log.dirs is empty");
  for (size_t i = 0; i < paths.size(); ++i) {
    if (std::count(paths.begin(), paths.end(), paths[i]) > 1) {
      co_return fail(ErrorCode::kInvalidConfig, fmt::format("log.dirs lists {} twice", paths[i]));
    }
    directories_.push_back(std::make_unique<ManagedDirectory>(environment_, options_, i, source));
  }
  WEIR_CO_CHECK(co_await check_identity());
  for (const auto& directory : directories_) {
    const Result<void> locked = co_await directory->lock();
    WEIR_CO_CHECK(tolerate_disk_failure(*directory, locked));
  }
  for (const auto& directory : directories_) {
    if (directory->is_offline()) continue;
    const Result<void> opened = co_await directory->open();
    WEIR_CO_CHECK(tolerate_disk_failure(*directory, opened));
  }
  co_return Result<void>();
}

// With several directories, a failed disk takes its partitions offline but does not stop the node.
Result<void> LogDirectories::tolerate_disk_failure(ManagedDirectory& directory, const Result<void>& result) const {
  if (result || result.error().code() != ErrorCode::kDiskError || directories_.size() == 1) return result;
  directory.health().take_offline(result.error());
  return {};
}

// Reads and compares all meta.properties files, and assigns an identity to each new directory. Writes nothing.
Task<Result<void>> LogDirectories::check_identity() {
  std::vector<bool> formatted(directories_.size(), false);
  for (size_t i = 0; i < directories_.size(); ++i) {
    const std::string& path = directories_[i]->path();
    WEIR_CO_TRY(const std::optional<MetaProperties> found, co_await read_meta_properties(environment_.disk, path));
    if (!found) continue;
    formatted[i] = true;
    directories_[i]->set_properties(*found);
    if (cluster_id_.empty()) cluster_id_ = found->cluster_id;
    if (!found->cluster_id.empty() && found->cluster_id != cluster_id_) {
      co_return fail(ErrorCode::kInconsistentClusterId,
                     fmt::format("{} belongs to cluster {}, not to {}; specify the correct directory or format an empty one",
                                 path, found->cluster_id, cluster_id_));
    }
    if (found->node_id >= BrokerId(0) && found->node_id != options_.node_id) {
      co_return fail(ErrorCode::kInvalidConfig,
                     fmt::format("{} belongs to node {}, but node.id is {}", path, found->node_id, options_.node_id));
    }
    for (size_t j = 0; j < i; ++j) {
      if (!found->directory_id.is_zero() && directories_[j]->properties().directory_id == found->directory_id) {
        co_return fail(ErrorCode::kInvalidConfig,
                       fmt::format("{} and {} have the same directory.id {}: one is a copy of the other", directories_[j]->path(),
                                   path, found->directory_id.text()));
      }
    }
  }
  if (std::none_of(formatted.begin(), formatted.end(), [](bool b) { return b; })) {
    co_return fail(ErrorCode::kNotFound,
                   fmt::format("{} is not formatted: meta.properties does not exist", directories_[0]->path()));
  }
  for (size_t i = 0; i < directories_.size(); ++i) {
    MetaProperties properties = directories_[i]->properties();
    if (formatted[i] && !properties.directory_id.is_zero()) continue;
    properties.version = 1;
    properties.cluster_id = cluster_id_;
    properties.node_id = options_.node_id;
    properties.directory_id = environment_.random.uuid();
    directories_[i]->set_properties(properties);
  }
  co_return Result<void>();
}

size_t LogDirectories::offline_count() const {
  return static_cast<size_t>(std::ranges::count_if(directories_, [](const auto& directory) { return directory->is_offline(); }));
}

Task<Result<void>> LogDirectories::write_checkpoint(std::string_view file) {
  Result<void> all;
  for (const auto& directory : directories_) {
    if (directory->is_offline()) continue;
    const Result<void> written = co_await directory->write_checkpoint(file);
    if (!written) all = written;
  }
  co_return all;
}

Task<Result<void>> LogDirectories::write_checkpoints() {
  Result<void> all;
  for (const auto& directory : directories_) {
    if (directory->is_offline()) continue;
    const Result<void> written = co_await directory->write_checkpoints();
    if (!written) all = written;
  }
  co_return all;
}

}  // namespace weir::storage
