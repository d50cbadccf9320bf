#include "weir/storage/managed_directory.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/base/disk_reserve.h"
#include "weir/storage/journal_replay.h"

namespace weir::storage {
namespace {

constexpr int64_t kResumeMarginMax = 16 << 20;
constexpr int64_t kJournalShareOfDisk = 64;  // the journal takes at most this fraction

}  // namespace

ManagedDirectory::ManagedDirectory(runtime::Environment& environment, const LogManagerOptions& options, size_t index,
                                   CheckpointSource& source)
    : environment_(environment),
      options_(options),
      index_(index),
      source_(source),
      health_(environment.executor, options.dirs[index], environment.log),
      spare_(environment, health_.path()) {
  health_.recovery_points = this;
}

DirectoryInfo ManagedDirectory::info() const {
  return {path(),
          properties_.directory_id,
          previous_shutdown_.found,
          previous_shutdown_.broker_epoch,
          !lost_topics_.empty(),
          health_.failure(),
          health_.is_full(),
          is_cordoned_,
          journal_ == nullptr ? JournalCounts() : journal_->counts(),
          lost_topics_};
}

std::string ManagedDirectory::path_of(const TopicPartition& partition) const {
  return fmt::format("{}/{}", path(), directory_name(partition.topic, partition.partition));
}

Task<Result<void>> ManagedDirectory::lock() {
  WEIR_ASSERT(lock_ == nullptr, path());
  WEIR_CO_CHECK(co_await environment_.disk.create_directories(path()));
  Result<std::unique_ptr<runtime::FileLock>> lock = co_await environment_.disk.lock(fmt::format("{}/{}", path(), kLockFile));
  if (!lock) {
    if (lock.error().code() != ErrorCode::kLocked) co_return fail(lock.error());
    co_return fail(ErrorCode::kLocked, fmt::format("log directory {} is in use: {}", path(), lock.error().message()));
  }
  lock_ = std::move(*lock);
  co_return Result<void>();
}

Task<Result<void>> ManagedDirectory::open() {
  WEIR_ASSERT(lock_ != nullptr && volume_ == nullptr, path());
  runtime::Disk& disk = environment_.disk;
  WEIR_CO_TRY(volume_, co_await disk.volume(path()));
  co_await spare_.open();
  WEIR_CO_TRY(const std::optional<MetaProperties> existing, co_await read_meta_properties(disk, path()));
  if (!existing || existing->directory_id.is_zero()) WEIR_CO_CHECK(co_await write_meta_properties(disk, path(), properties_));
  for (const std::string_view file : kCheckpointFiles) {
    Result<Checkpoint> checkpoint = co_await read_checkpoint(disk, fmt::format("{}/{}", path(), file));
    if (!checkpoint) {
      if (checkpoint.error().code() != ErrorCode::kMalformedFile) co_return fail(checkpoint.error());
      // Without the file, recovery reads more and loses nothing, so the node can still start.
      environment_.log.warning("{}; treating the checkpoint as empty", checkpoint.error().message());
      checkpoint = Checkpoint{};
    }
    checkpoints_[file] = std::move(*checkpoint);
  }
  missing_ = checkpoints_[kReplicationFile];
  WEIR_CO_TRY(previous_shutdown_, co_await take_clean_shutdown(disk, path()));
  if (!was_clean() && !missing_.empty()) environment_.log.info("{} was not shut down cleanly; recovering its logs", path());
  WEIR_CO_CHECK(co_await replay_journal(environment_, *volume_, path(), was_clean()));
  // The loss counts at every start until the controller has heard of it, which a clean shutdown with a broker epoch proves.
  if (previous_shutdown_.broker_epoch < 0) {
    WEIR_CO_TRY(const bool is_corrupt, co_await has_corrupt_journal(disk, path()));
    if (is_corrupt) mark_records_lost();
  }
  if (options_.journal_bytes > 0) journal_ = std::make_unique<Journal>(environment_, health_, *volume_);
  health_.journal = journal_.get();
  co_await measure_space();
  co_return Result<void>();
}

Task<Result<void>> ManagedDirectory::close_journal(bool is_obsolete) {
  if (journal_ == nullptr) co_return Result<void>();
  co_return co_await journal_->close(is_obsolete);
}

Task<Result<void>> ManagedDirectory::mark_clean(BrokerEpoch broker_epoch) {
  WEIR_ASSERT(lock_ != nullptr, path());
  return write_clean_shutdown(environment_.disk, path(), broker_epoch.value());
}

void ManagedDirectory::unlock() {
  volume_.reset();
  lock_.reset();
}

Task<Result<void>> ManagedDirectory::write_checkpoint(std::string_view file) {
  WEIR_CO_CHECK(co_await checkpointing_.acquire(environment_.executor));
  const runtime::HeldPermit permit(checkpointing_);
  if (is_offline()) co_return fail(health_.offline_error());
  Checkpoint checkpoint = co_await source_.collect_checkpoint(index_, file);
  for (const auto& row : checkpoints_[file]) {
    if (source_.must_preserve(index_, row.first)) checkpoint.insert(row);
  }
  if (checkpoint == checkpoints_[file]) co_return Result<void>();
  const Result<void> written =
      co_await storage::write_checkpoint(environment_.disk, fmt::format("{}/{}", path(), file), checkpoint);
  if (!written) {
    // On a full disk the old file stays, which is safe.
    if (!is_passing(written.error())) health_.take_offline(written.error());
    co_return written;
  }
  checkpoints_[file] = std::move(checkpoint);
  co_return Result<void>();
}

Task<Result<void>> ManagedDirectory::write_checkpoints() {
  for (const std::string_view file : kCheckpointFiles) {
    WEIR_CO_CHECK(co_await write_checkpoint(file));
  }
  co_return Result<void>();
}

Task<Result<void>> ManagedDirectory::write_recovery_points() {
  WEIR_CO_CHECK(co_await write_checkpoint(kRecoveryPointFile));
  WEIR_CO_CHECK(co_await write_checkpoint(kCleanerFile));
  co_return co_await write_checkpoint(kLogStartFile);
}

Task<Result<void>> ManagedDirectory::wait_for_checkpoints() {
  WEIR_CO_CHECK(co_await checkpointing_.acquire(environment_.executor));
  checkpointing_.release();
  co_return Result<void>();
}

Offset ManagedDirectory::missing_high_watermark(const TopicPartition& partition) const {
  const auto found = missing_.find(partition);
  return found == missing_.end() ? Offset(0) : found->second;
}

Task<Result<std::string>> ManagedDirectory::rename_for_removal(std::string from, const TopicPartition& partition,
                                                               DirectoryKind kind) {
  WEIR_ASSERT(kind == DirectoryKind::kDelete || kind == DirectoryKind::kStray, from);
  if (is_offline()) co_return fail(health_.offline_error());
  runtime::Disk& disk = environment_.disk;
  const std::string to =
      fmt::format("{}/{}", path(), directory_name(partition.topic, partition.partition, environment_.random.uuid(), kind));
  Result<void> done = co_await disk.rename(from, to);
  if (!done && done.error().code() == ErrorCode::kNoSpace && kind == DirectoryKind::kDelete) {
    done = co_await disk.remove_all(from);  // a full disk may have no space for the new name
  }
  if (!done && done.error().code() == ErrorCode::kNotFound) {
    environment_.log.warning("{} has already been deleted by another process", from);
    done = Result<void>();
  }
  if (done) done = co_await disk.sync_directory(path());
  if (!done && done.error().code() == ErrorCode::kUnavailable) co_return fail(done.error());  // the next start retries
  if (!done) {
    health_.take_offline(done.error());
    co_return fail(health_.offline_error());
  }
  co_return to;
}

Task<void> ManagedDirectory::resize_spare_file(int64_t usable_bytes, size_t log_count) {
  return spare_.maybe_grow(usable_bytes, log_count, journal_ == nullptr ? 0 : journal_->logs_max());
}

Task<int64_t> ManagedDirectory::measure_space() {
  const Result<runtime::DiskSpace> space = co_await environment_.disk.space(path());
  if (!space) co_return 0;
  const auto total = static_cast<int64_t>(space->total_bytes);
  if (journal_ != nullptr)
    journal_->set_capacity(static_cast<uint64_t>(std::min(options_.journal_bytes, total / kJournalShareOfDisk)));
  const int64_t reserve = options_.disk_reserve_bytes >= 0 ? options_.disk_reserve_bytes : default_disk_reserve(total);
  const int64_t room = static_cast<int64_t>(space->usable_bytes) - reserve;
  // Writes resume only above a margin, so that the state does not flip every second.
  const bool was_below = health_.below_reserve();
  const bool below = was_below ? room < std::min(reserve / 8, kResumeMarginMax) : room < 0 || health_.refused();
  health_.set_room(below ? 0 : room);
  health_.set_reserve_room(room + (reserve / 2));
  if (below && !was_below) {
    environment_.log.warning("{} has {} bytes free and a reserve of {} bytes; rejecting writes from clients", path(),
                             space->usable_bytes, reserve);
  } else if (!below && was_below) {
    environment_.log.info("{} has free space again; accepting writes from clients", path());
  }
  health_.set_below_reserve(below);
  co_return static_cast<int64_t>(space->usable_bytes);
}

}  // namespace weir::storage
