#include "weir/storage/sync_files.h"

#include <algorithm>

#include "weir/runtime/task_group.h"

namespace weir::storage {
namespace {

// A sync of the volume also waits for the writes of other programs, so it pays only for many files.
constexpr size_t kFilesSyncedSinglyMax = 64;
constexpr size_t kFileSyncsInParallel = 4;

runtime::Task<void> sync_remaining_files(runtime::Disk* disk, std::vector<std::string>* paths, Result<void>* outcome) {
  while (!paths->empty() && *outcome) {
    std::string path = std::move(paths->back());
    paths->pop_back();
    const auto file = co_await disk->open(std::move(path), runtime::OpenMode::kReadWrite);
    Result<void> synced;
    if (file) {
      synced = co_await (*file)->sync_data();
    } else if (file.error().code() != ErrorCode::kNotFound) {
      synced = fail(file.error());
    }
    // A failed fsync must not be hidden by an error that invites a retry.
    if (!synced && (*outcome || outcome->error().code() == ErrorCode::kUnavailable)) *outcome = synced;
  }
}

}  // namespace

runtime::Task<Result<void>> sync_files_at(runtime::Environment& environment, runtime::Volume& volume,
                                          std::vector<std::string> paths) {
  if (paths.size() > kFilesSyncedSinglyMax) co_return co_await volume.sync();
  Result<void> outcome;
  runtime::TaskGroup workers(environment.executor);
  for (size_t i = 0; i < std::min(paths.size(), kFileSyncsInParallel); ++i)
    workers.spawn(&sync_remaining_files, &environment.disk, &paths, &outcome);
  (void)co_await workers.join();
  co_return outcome;
}

}  // namespace weir::storage
