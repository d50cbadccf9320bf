#include "weir/storage/log_load.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "weir/base/assert.h"
#include "weir/storage/log_leftovers.h"
#include "weir/storage/log_recover.h"
#include "weir/storage/segment_files.h"

namespace weir::storage {
namespace {

// Registers the segments, indexes and snapshots among `files`, and deletes indexes without a segment.
Task<Result<void>> find_segments(const LogContext& context, LogContents contents, const std::vector<runtime::DirEntry>& files) {
  SegmentList& segments = contents.segments;
  SegmentList::Segments found;
  std::vector<Offset> snapshots;
  for (const runtime::DirEntry& file : files) {
    const auto name = parse_segment_file_name(file.name);
    if (!name) continue;
    if (name->suffix == kSnapshotSuffix) snapshots.push_back(name->base);
    if (name->suffix != kLogSuffix) continue;
    auto segment = segments.make_segment(name->base);
    segment->on_log_found(file.size);
    found.push_back(std::move(segment));
  }
  segments.assign(std::move(found));
  contents.snapshots.assign(std::move(snapshots));
  for (const runtime::DirEntry& file : files) {
    const auto name = parse_segment_file_name(file.name);
    if (!name || name->suffix == kLogSuffix || name->suffix == kSnapshotSuffix) continue;
    const size_t i = segments.empty() ? 0 : segments.index_of(name->base);
    if (i == segments.size() || segments[i]->base_offset() != name->base) {
      context.logger().warning("log {}: deleting orphaned index file {}", context.path(), file.name);
      WEIR_CO_CHECK(co_await context.files.disk().remove(context.files.path_of(file.name)));
    } else {
      segments[i]->on_index_found(name->suffix, file.size);
    }
  }
  co_return Result<void>();
}

// Without a segment, only the checkpoint records where the log starts.
Task<Result<LoadedLog>> load_without_segments(LogContext& context, LogContents contents) {
  WEIR_ASSERT(contents.segments.empty());
  LogOffsets& offsets = context.offsets;
  contents.segments.restart_at(offsets.start);
  offsets.end = offsets.start;
  WEIR_CO_CHECK(co_await contents.snapshots.delete_above(kNoOffset));
  contents.epochs.clear();
  contents.producers.set_map_end(offsets.end);
  context.files.mark_changed();
  co_return LoadedLog{};
}

// After a clean shutdown, the indexes and the last batches give the end offset. Otherwise, or if they are invalid, recovery does.
Task<Result<LoadedLog>> load_segments(LogContext& context, LogContents contents, LogRecovery recovery) {
  const SegmentList& segments = contents.segments;
  LogOffsets& offsets = context.offsets;
  if (context.tier_file.exists())
    offsets.tiered = segments.first_base_offset();
  else
    offsets.start = std::max(offsets.start, segments.first_base_offset());
  const Offset recovery_point = recovery.clean ? segments.active().base_offset() : recovery.recovery_point;
  if (const std::optional<Offset> missing = segments.first_missing_txn_index()) {
    // After a crash, the files of the segments that recovery reads may not have been durable.
    if (recovery.clean || segments.index_of(*missing) < segments.index_of(recovery_point))
      context.logger().warning("log {}: the transaction index of segment {} is missing; rebuilding it", context.path(), *missing);
    co_return co_await recover_log(context, contents, std::min(*missing, recovery_point));
  }
  bool trusted = recovery.clean;
  for (size_t i = 0; trusted && i < segments.size(); ++i) {
    WEIR_CO_TRY(trusted, co_await segments[i]->check_indexes_after_clean_stop(i + 1 == segments.size()));
  }
  if (trusted) {
    const Result<Offset> found = co_await segments.active().load_end();
    if (!found && found.error().code() != ErrorCode::kCorruptMessage) co_return fail(found.error());
    trusted = found.has_value() && !segments.active().indexes_damaged();
    if (trusted) offsets.end = *found;
  }
  if (!trusted) co_return co_await recover_log(context, contents, recovery_point);
  WEIR_CO_CHECK(co_await contents.snapshots.restore(contents.producers, offsets.end));
  co_return LoadedLog{};
}

Task<Result<std::vector<runtime::DirEntry>>> list_or_create(const LogContext& context) {
  runtime::Disk& disk = context.files.disk();
  Result<std::vector<runtime::DirEntry>> files = co_await disk.list(context.path());
  if (files || files.error().code() != ErrorCode::kNotFound) co_return files;
  WEIR_CO_CHECK(co_await disk.create_directories(context.path()));
  co_return std::vector<runtime::DirEntry>();
}

}  // namespace

Task<Result<LoadedLog>> load_log(LogContext& context, LogContents contents, LogRecovery recovery,
                                 std::optional<std::vector<runtime::DirEntry>> listing) {
  const LogDirectory& directory = context.services.directory;
  if (directory.is_offline()) co_return fail(directory.offline_error());
  if (!listing) {
    WEIR_CO_TRY(listing, co_await list_or_create(context));
  }
  WEIR_CO_TRY(const std::vector<runtime::DirEntry> files, co_await clear_leftovers(context, std::move(*listing)));
  WEIR_CO_CHECK(co_await find_segments(context, contents, files));
  if (std::ranges::find(files, kTxnIndexListFile, &runtime::DirEntry::name) != files.end())
    WEIR_CO_CHECK(co_await contents.segments.load_txn_index_list());
  WEIR_CO_CHECK(co_await contents.epochs.load(context.files));
  context.offsets.start = recovery.log_start;
  if (std::ranges::find(files, kTierFile, &runtime::DirEntry::name) != files.end()) {
    WEIR_CO_TRY(const TierFile::Offsets saved, co_await context.tier_file.load(context.files));
    context.offsets.start = std::max(recovery.log_start, saved.start);
    if (contents.segments.empty() && std::max(saved.first_segment, recovery.recovery_point) > context.offsets.start)
      WEIR_CO_CHECK(co_await context.tier_file.remove(context.files));
  }
  LoadedLog loaded;
  if (contents.segments.empty()) {
    WEIR_CO_TRY(loaded, co_await load_without_segments(context, contents));
  } else {
    WEIR_CO_TRY(loaded, co_await load_segments(context, contents, recovery));
  }
  WEIR_CO_CHECK(co_await contents.snapshots.delete_above(context.offsets.end));
  WEIR_CO_CHECK(co_await contents.segments.save_txn_index_list());
  WEIR_ASSERT(!contents.segments.empty());
  co_return loaded;
}

}  // namespace weir::storage
