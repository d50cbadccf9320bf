#include "weir/raft/store.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/internal_topics.h"
#include "weir/raft/control_records.h"
#include "weir/storage/partition_metadata.h"

namespace weir::raft {

namespace {

constexpr size_t kScanBytes = 1u << 20;  // per read

// The voters until the log records a set: those of the snapshot, a static set, this node alone, or none. `follows`: the node is,
// or once was, configured to join a quorum.
VoterSet first_voters(const QuorumOptions& options, const ElectionState& election, const ControlState& control, bool follows) {
  if (!control.voters.empty()) return VoterSet(control.voters);
  const Voter self{options.node_id, options.directory_id, options.listeners};
  std::vector<Voter> fixed;
  for (const BrokerId id : election.voters) fixed.push_back(id == self.id ? self : Voter{id, kZeroUuid, {}});
  if (!fixed.empty()) return VoterSet(std::move(fixed));
  return follows ? VoterSet() : VoterSet({self});
}

}  // namespace

Store::Store(storage::LogServices services, const QuorumOptions& options)
    : services_(services),
      environment_(services.environment),
      options_(options),
      dir_(fmt::format("{}/{}", options.dir, kMetadataLogName)) {}

std::string Store::path_of(SnapshotId id) const { return fmt::format("{}/{}", dir_, snapshot_file_name(id)); }

// ---- Opening

Task<Result<RecoveredLog>> Store::open() {
  WEIR_CO_CHECK(co_await environment_.disk.create_directories(dir_));
  WEIR_CO_CHECK(co_await check_topic_id());
  WEIR_CO_TRY(snapshots_, co_await list_snapshots(environment_.disk, dir_));
  WEIR_CO_CHECK(co_await open_log());
  RecoveredLog found;
  WEIR_CO_TRY(found.election, co_await read_quorum_state(environment_.disk, dir_));
  ControlState control;
  if (!snapshots_.empty()) {
    found.snapshot_id = snapshots_.back().id;
    WEIR_CO_TRY(found.snapshot, co_await load_snapshot_file(environment_.disk, path_of(found.snapshot_id)));
    control = found.snapshot->control;
    // A snapshot that ends beyond the log, or in another epoch, was fetched from a leader just before a crash, and the log was
    // not yet emptied.
    const LeaderEpoch log_epoch = log_->epoch_at(found.snapshot_id.end.prev());
    const bool diverges =
        log_epoch != kNoLeaderEpoch && log_epoch != found.snapshot_id.epoch && found.snapshot_id.end > Offset(0);
    if (found.snapshot_id.end > log_->end_offset() || diverges) {
      WEIR_CO_CHECK(co_await log_->truncate_fully_and_start_at(found.snapshot_id.end));
    }
  }
  if (found.snapshot_id.end < log_->start_offset()) {
    co_return fail(
        ErrorCode::kMalformedFile,
        fmt::format("{}: the log starts at offset {}, but no snapshot covers the earlier records", dir_, log_->start_offset()));
  }
  WEIR_CO_TRY(const bool follows, co_await starts_as_follower(found.election));
  found.outline = LogOutline(found.snapshot_id, first_voters(options_, found.election, control, follows));
  WEIR_CO_CHECK(co_await read_outline(found, std::move(control)));
  co_return found;
}

Task<Result<void>> Store::check_topic_id() {
  WEIR_CO_TRY(const Uuid topic, co_await storage::read_partition_metadata(environment_.disk, dir_));
  if (topic == kMetadataTopicId) co_return Result<void>();
  if (topic.is_zero()) co_return co_await storage::write_partition_metadata(environment_.disk, dir_, kMetadataTopicId);
  co_return fail(ErrorCode::kMalformedFile,
                 fmt::format("{}/partition.metadata has topic ID {}, not that of {}", dir_, topic, kMetadataLogName));
}

// A node configured to join a quorum must not form its own if it is restarted without a bootstrap address, however little it has
// fetched. It therefore writes quorum-state at its first start. A node that forms a quorum names itself in that file.
Task<Result<bool>> Store::starts_as_follower(ElectionState election) {
  const auto file = co_await environment_.disk.stat(fmt::format("{}/{}", dir_, kQuorumStateFile));
  if (!file && file.error().code() != ErrorCode::kNotFound) co_return fail(file.error());
  if (file) co_return election.leader != options_.node_id&& election.voted != options_.node_id;
  if (options_.bootstrap.empty()) co_return false;
  WEIR_CO_CHECK(co_await save(std::move(election), kKraftVersionMax));
  co_return true;
}

Task<Result<void>> Store::open_log() {
  storage::LogOptions log_options;
  log_options.segment_bytes = static_cast<int64_t>(options_.segment_bytes);
  log_options.flush_on_ack = true;
  log_options.cleanup_delete = false;  // retention is driven by snapshots
  storage::LogRecovery recovery;
  if (!snapshots_.empty()) {
    // The log below a snapshot was durable before the snapshot was written.
    recovery.recovery_point = snapshots_.back().id.end;
    recovery.log_start = snapshots_.front().id.end;
  }
  WEIR_CO_TRY(log_, co_await storage::Log::open(services_, dir_, log_options, recovery));
  // The recovered records may not have been synced.
  co_return co_await log_->flush();
}

// Scans the log after the newest snapshot for epochs and voter sets.
Task<Result<void>> Store::read_outline(RecoveredLog& recovered, ControlState control) {
  const Offset end = log_->end_offset();
  while (recovered.outline.end() < end) {
    const Offset from = recovered.outline.end();
    WEIR_CO_TRY(const storage::ReadResult read, co_await log_->read(from, end, kScanBytes, true));
    if (read.slices.empty()) co_return fail(ErrorCode::kMalformedFile, fmt::format("{}: no batch at offset {}", dir_, from));
    for (const SharedBytes& slice : read.slices) {
      const Result<void> taken = for_each_batch(slice.view(), [&](const record::BatchView& batch) -> Result<void> {
        if (batch.next_offset() <= recovered.outline.end()) return {};  // a read starts at the batch that contains the offset
        control.voters.clear();
        if (batch.is_control()) WEIR_CHECK(read_control_batch(batch, control));
        if (batch.leader_epoch() < recovered.outline.last_epoch()) {
          return fail(ErrorCode::kMalformedFile, fmt::format("the leader epoch decreases at offset {}", batch.base_offset()));
        }
        BatchOutline outline{recovered.outline.end(), batch.next_offset(), batch.leader_epoch(), std::nullopt};
        if (!control.voters.empty()) outline.voters = VoterSet(control.voters);
        recovered.outline.append(outline);
        return {};
      });
      if (!taken) co_return fail(taken.error().within(dir_));
    }
  }
  recovered.outline.mark_synced(end);
  // An empty log gets the latest version. An existing log without a voter set keeps its version.
  recovered.kraft_version = end == Offset(0) ? kKraftVersionMax : control.kraft_version;
  co_return Result<void>();
}

// ---- Writing

Task<Result<void>> Store::save(ElectionState election, int16_t kraft_version) {
  co_return co_await write_quorum_state(environment_.disk, dir_, std::move(election), kraft_version);
}

Result<void> Store::append(ByteView batch) {
  WEIR_TRY(const record::BatchView view, record::BatchView::parse(batch));
  WEIR_ASSERT(view.size_bytes() == batch.size() && view.base_offset() == log_->end_offset(), view.base_offset(),
              log_->end_offset());
  const storage::AppendInfo info{view.leader_epoch(), environment_.clock.wall_ms(), storage::AppendOrigin::kRaftLeader};
  WEIR_TRY(const storage::AppendResult appended, log_->append(SharedBytes::copy_of(batch), info));
  WEIR_ASSERT(appended.base_offset == view.base_offset() && appended.last_offset == view.last_offset(), appended.base_offset,
              appended.last_offset);
  return {};
}

Task<Result<void>> Store::truncate(Offset end) {
  WEIR_CO_CHECK(co_await log_->truncate_to(end));
  if (log_->end_offset() == end) co_return Result<void>();
  co_return fail(ErrorCode::kInvalidRequest,
                 fmt::format("{}: the leader's log diverges from this one at offset {}, in the middle of a batch", dir_, end));
}

Task<Result<void>> Store::reset_to_snapshot(SnapshotId snapshot) {
  WEIR_CO_CHECK(co_await log_->truncate_fully_and_start_at(snapshot.end));
  while (snapshots_.size() > 1 && snapshots_.front().id.end < snapshot.end) {
    const std::string path = path_of(snapshots_.front().id);
    snapshots_.erase(snapshots_.begin());
    WEIR_CO_CHECK(co_await environment_.disk.remove(path));
  }
  co_return Result<void>();
}

// ---- Snapshots

bool Store::has_snapshot(SnapshotId id) const {
  return std::any_of(snapshots_.begin(), snapshots_.end(), [&](const SnapshotFile& one) { return one.id == id; });
}

Task<Result<void>> Store::write_snapshot(SnapshotId id, SnapshotContent content) {
  if (has_snapshot(id)) co_return Result<void>();  // same content, and another node may be fetching it
  WEIR_CO_CHECK(co_await write_snapshot_file(environment_.disk, dir_, snapshot_file_name(id), std::move(content), id.epoch,
                                             environment_.clock.wall_ms()));
  WEIR_CO_TRY(snapshots_, co_await list_complete_snapshots(environment_.disk, dir_));
  co_return Result<void>();
}

uint64_t Store::total_bytes() const {
  auto total = static_cast<uint64_t>(log_->size_bytes());
  for (const SnapshotFile& snapshot : snapshots_) total += snapshot.size_bytes;
  return total;
}

Task<Result<void>> Store::apply_retention(Offset committed) {
  const TimestampMs now = environment_.clock.wall_ms();
  while (snapshots_.size() > 1) {
    const SnapshotFile oldest = snapshots_.front();
    const bool too_old = options_.retention_ms >= 0 && now - oldest.modified_ms > options_.retention_ms;
    const bool formatters = oldest.id.end == Offset(0);  // its voters are also in the log
    const bool before_log = oldest.id.end < log_->start_offset();
    if (total_bytes() <= options_.retention_bytes && !too_old && !formatters && !before_log) break;
    snapshots_.erase(snapshots_.begin());
    WEIR_CO_CHECK(co_await environment_.disk.remove(path_of(oldest.id)));
    const Result<void> moved = co_await log_->advance_start_offset(snapshots_.front().id.end, committed);
    if (!moved) environment_.log.warning("cannot delete old metadata segments: {}", moved.error().describe());
  }
  co_return co_await environment_.disk.sync_directory(dir_);
}

std::optional<SnapshotsChanged> Store::snapshots_from(Offset from) const {
  const auto oldest = std::ranges::find_if(snapshots_, [&](const SnapshotFile& one) { return one.id.end >= from; });
  if (oldest == snapshots_.end()) return std::nullopt;
  return SnapshotsChanged{oldest->id, snapshots_.back().id};
}

Task<Result<Store::Chunk>> Store::read_chunk(SnapshotId id, uint64_t position, size_t bytes_max) {
  if (!has_snapshot(id)) co_return fail(ErrorCode::kSnapshotNotFound);
  const auto file = co_await environment_.disk.open(path_of(id), runtime::OpenMode::kRead);
  if (!file) co_return fail(file.error().code() == ErrorCode::kNotFound ? Error(ErrorCode::kSnapshotNotFound) : file.error());
  WEIR_CO_TRY(const uint64_t size, (*file)->size());
  if (position >= size) co_return fail(ErrorCode::kPositionOutOfRange);
  const SharedBytes bytes = SharedBytes::allocate(std::min<uint64_t>(bytes_max, size - position));
  WEIR_CO_TRY(const size_t count, co_await (*file)->read_at(position, bytes.mutable_view()));
  co_return Chunk{bytes.slice(0, count), size};
}

Task<Result<std::unique_ptr<runtime::File>>> Store::begin_snapshot_download(SnapshotId id) {
  const std::string part = path_of(id) + std::string(kPartSuffix);
  WEIR_CO_CHECK(co_await environment_.disk.remove(part));
  co_return co_await environment_.disk.open(part, runtime::OpenMode::kCreateNew);
}

Task<Result<LoadedSnapshot>> Store::finish_snapshot_download(SnapshotId id, std::unique_ptr<runtime::File> file) {
  WEIR_CO_CHECK(co_await file->sync_data());
  const std::string part = file->path();
  file.reset();
  // Validate first, so that only a complete snapshot gets the final name.
  WEIR_CO_TRY(LoadedSnapshot loaded, co_await load_snapshot_file(environment_.disk, part));
  WEIR_CO_CHECK(co_await environment_.disk.rename(part, path_of(id)));
  WEIR_CO_CHECK(co_await environment_.disk.sync_directory(dir_));
  WEIR_CO_TRY(snapshots_, co_await list_complete_snapshots(environment_.disk, dir_));
  co_return loaded;
}

}  // namespace weir::raft
