#include "weir/node/sql/state_disk.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/disk_reserve.h"
#include "weir/streams/state/unfinished_copy.h"

namespace weir::node {
namespace {

constexpr Duration kFreeSpaceAgeMax = 1s;
constexpr int64_t kReserveShareLeftByCopies = 8;  // they leave this fraction of the default reserve

}  // namespace

class StateDisk::LimitedFile final : public runtime::File {
 public:
  LimitedFile(StateDisk& disk, std::unique_ptr<runtime::File> file) : disk_(disk), file_(std::move(file)) {}

  Task<Result<void>> write_at(uint64_t position, std::span<const ByteView> parts) override {
    int64_t bytes = 0;
    for (const ByteView part : parts) bytes += std::ssize(part);
    if (path().ends_with(streams::kUnfinishedCopySuffix)) {
      WEIR_CO_CHECK(co_await disk_.admit_copy(bytes));
    } else {
      WEIR_CO_CHECK(co_await disk_.admit_write(bytes));
    }
    co_return co_await file_->write_at(position, parts);
  }

  // A read from the page cache does not suspend.
  Task<Result<size_t>> read_at(uint64_t position, MutableBytes into) override {
    co_await runtime::yield(disk_.executor_);
    co_return co_await file_->read_at(position, into);
  }

  Result<size_t> read_cached(uint64_t position, MutableBytes into) override { return file_->read_cached(position, into); }
  Task<Result<void>> sync_data() override { return file_->sync_data(); }
  Task<Result<void>> truncate(uint64_t size) override { return file_->truncate(size); }
  Result<uint64_t> size() const override { return file_->size(); }
  const std::string& path() const override { return file_->path(); }

 private:
  StateDisk& disk_;
  std::unique_ptr<runtime::File> file_;
};

class StateDisk::LimitedTemporaryFile final : public runtime::TemporaryFile {
 public:
  LimitedTemporaryFile(const StateDisk& disk, std::unique_ptr<runtime::TemporaryFile> file)
      : disk_(disk), file_(std::move(file)) {}

  // Appends are large, so each measures the free space.
  Result<void> append(ByteView bytes) override {
    if (const Result<runtime::DiskSpace> measured = space()) WEIR_CHECK(disk_.available_for(std::ssize(bytes), *measured));
    return file_->append(bytes);
  }

  Result<void> read_at(uint64_t position, MutableBytes into) const override { return file_->read_at(position, into); }
  Result<runtime::DiskSpace> space() const override { return file_->space(); }
  Result<void> link_as(const std::string& path) const override { return file_->link_as(path); }

 private:
  const StateDisk& disk_;
  std::unique_ptr<runtime::TemporaryFile> file_;
};

Task<Result<std::unique_ptr<runtime::File>>> StateDisk::open(std::string path, runtime::OpenMode mode) {
  const bool is_limited = path.starts_with(dir_ + "/") && runtime::parent_directory(path) != dir_;
  WEIR_CO_TRY(std::unique_ptr<runtime::File> file, co_await underlying_.open(std::move(path), mode));
  if (is_limited) file = std::make_unique<LimitedFile>(*this, std::move(file));
  co_return file;
}

Result<std::unique_ptr<runtime::TemporaryFile>> StateDisk::create_temporary(const std::string& dir) {
  WEIR_TRY(std::unique_ptr<runtime::TemporaryFile> file, runtime::create_temporary_file(underlying_, dir));
  return std::make_unique<LimitedTemporaryFile>(*this, std::move(file));
}

Result<int64_t> StateDisk::available_for(int64_t bytes, const runtime::DiskSpace& space) const {
  const int64_t reserve = reserve_bytes_ >= 0 ? reserve_bytes_ : default_disk_reserve(static_cast<int64_t>(space.total_bytes));
  const uint64_t reserved = static_cast<uint64_t>(reserve) / 2 * 3;
  const int64_t available = space.usable_bytes > reserved ? static_cast<int64_t>(space.usable_bytes - reserved) : 0;
  if (bytes <= available) return available;
  return fail(ErrorCode::kNoSpace, fmt::format("the disk of {} has {} bytes free, and {} are reserved for topics", dir_,
                                               space.usable_bytes, reserved));
}

Task<Result<void>> StateDisk::admit_copy(int64_t bytes) {
  const Result<runtime::DiskSpace> space = co_await underlying_.space(dir_);
  if (!space) co_return Result<void>();  // the write will report the error
  const int64_t reserve = default_disk_reserve(static_cast<int64_t>(space->total_bytes));
  const int64_t left = std::min(reserve, reserve_bytes_ >= 0 ? reserve_bytes_ : reserve) / kReserveShareLeftByCopies;
  if (space->usable_bytes >= static_cast<uint64_t>(bytes + left)) co_return Result<void>();
  co_return fail(ErrorCode::kNoSpace, fmt::format("the disk of {} has no space for a copy of the job's state; drop objects or "
                                                  "delete topics first",
                                                  dir_));
}

Task<Result<void>> StateDisk::admit_write(int64_t bytes) {
  if (bytes > available_bytes_ || executor_.now() - measured_at_ > kFreeSpaceAgeMax) {
    const Result<runtime::DiskSpace> space = co_await underlying_.space(dir_);
    if (!space) co_return Result<void>();  // the write will report the error
    available_bytes_ = 0;
    measured_at_ = executor_.now();
    WEIR_CO_TRY(available_bytes_, available_for(bytes, *space));
  }
  available_bytes_ -= bytes;
  co_return Result<void>();
}

}  // namespace weir::node
