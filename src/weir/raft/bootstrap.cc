#include "weir/raft/bootstrap.h"

#include <fmt/format.h>

#include "weir/base/internal_topics.h"

namespace weir::raft {
namespace {

std::string initial_snapshot_name() { return snapshot_file_name({Offset(0), LeaderEpoch(0)}); }

}  // namespace

runtime::Task<Result<std::string>> find_bootstrap_file(runtime::Disk& disk, std::string dir, bool has_initial_snapshot) {
  if (has_initial_snapshot) {
    const std::string path = fmt::format("{}/{}/{}", dir, kMetadataLogName, initial_snapshot_name());
    WEIR_CO_TRY(const LoadedSnapshot snapshot, co_await load_snapshot_file(disk, path));
    size_t records = 0;
    const auto count = [&](const std::vector<ByteView>& values) {
      records += values.size();
      return Result<void>();
    };
    WEIR_CO_CHECK(visit_snapshot(snapshot, count));
    if (records > 0) co_return path;
  }
  co_return fmt::format("{}/{}", dir, kBootstrapCheckpoint);
}

runtime::Task<Result<MetadataLogState>> metadata_log_state(runtime::Disk& disk, std::string dir) {
  const std::string log_dir = fmt::format("{}/{}", dir, kMetadataLogName);
  const auto files = co_await disk.list(log_dir);
  if (!files && files.error().code() == ErrorCode::kNotFound) co_return MetadataLogState::kAbsent;
  if (!files) co_return fail(files.error());
  if (files->size() != 1 || files->front().name != initial_snapshot_name()) co_return MetadataLogState::kInQuorum;
  WEIR_CO_TRY(const LoadedSnapshot snapshot, co_await load_snapshot_file(disk, log_dir + "/" + initial_snapshot_name()));
  co_return snapshot.control.voters.empty() ? MetadataLogState::kBootstrapOnly : MetadataLogState::kInQuorum;
}

}  // namespace weir::raft
