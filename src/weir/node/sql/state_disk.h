// A Disk wrapper for the engine that fails job writes early, so that free space remains for the broker's logs. A job that gets
// kNoSpace waits and retries.
//
// Owner: SqlChild.
//
// Shard: runs on the engine shard.
//
// Invariants:
// - Files in subdirectories of `dir`, and temporary files, are written only while 1.5 times the broker's reserve remains free.
// - The copy of a job's files, which PAUSE needs to split a job, may use most of the reserve.
// - Files in `dir` itself are always written, so that DROP can free space.
// - Every read of a job's file yields, so that heartbeats are served while a large state is recovered.
#pragma once

#include <string>

#include "weir/runtime/environment.h"
#include "weir/runtime/temporary_file.h"

namespace weir::node {

class StateDisk final : public runtime::Disk, public runtime::TemporaryFileFactory {
 public:
  // `reserve_bytes` is storage::LogManagerOptions::disk_reserve_bytes. The services of `underlying` outlive the disk and its
  // files.
  StateDisk(const runtime::Environment& underlying, std::string dir, int64_t reserve_bytes)
      : executor_(underlying.executor), underlying_(underlying.disk), dir_(std::move(dir)), reserve_bytes_(reserve_bytes) {}

  Task<Result<std::unique_ptr<runtime::File>>> open(std::string path, runtime::OpenMode mode) override;
  Result<std::unique_ptr<runtime::TemporaryFile>> create_temporary(const std::string& dir) override;

  Task<Result<std::vector<runtime::DirEntry>>> list(std::string dir) override { return underlying_.list(std::move(dir)); }
  Task<Result<void>> create_directories(std::string dir) override { return underlying_.create_directories(std::move(dir)); }
  Task<Result<void>> create_directory(std::string dir) override { return underlying_.create_directory(std::move(dir)); }
  Task<Result<void>> rename(std::string from, std::string to) override {
    return underlying_.rename(std::move(from), std::move(to));
  }
  Task<Result<void>> remove(std::string path) override { return underlying_.remove(std::move(path)); }
  Task<Result<void>> remove_all(std::string dir) override { return underlying_.remove_all(std::move(dir)); }
  Task<Result<void>> sync_directory(std::string dir) override { return underlying_.sync_directory(std::move(dir)); }
  Task<Result<std::unique_ptr<runtime::Volume>>> volume(std::string dir) override { return underlying_.volume(std::move(dir)); }
  Task<Result<runtime::DirEntry>> stat(std::string path) override { return underlying_.stat(std::move(path)); }
  Task<Result<runtime::DiskSpace>> space(std::string path) override { return underlying_.space(std::move(path)); }
  Task<Result<std::unique_ptr<runtime::FileLock>>> lock(std::string path) override { return underlying_.lock(std::move(path)); }

 private:
  class LimitedFile;
  class LimitedTemporaryFile;
  // Errors: kNoSpace.
  Task<Result<void>> admit_write(int64_t bytes);
  Task<Result<void>> admit_copy(int64_t bytes);
  // The bytes that jobs may still write. Errors: kNoSpace if that is less than `bytes`.
  Result<int64_t> available_for(int64_t bytes, const runtime::DiskSpace& space) const;

  runtime::Executor& executor_;
  runtime::Disk& underlying_;
  const std::string dir_;
  const int64_t reserve_bytes_;
  int64_t available_bytes_ = 0;  // last measured free space, minus the bytes written since
  MonoTime measured_at_;
};

}  // namespace weir::node
