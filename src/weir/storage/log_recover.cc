#include "weir/storage/log_recover.h"

#include <algorithm>
#include <string>

#include <fmt/format.h>

#include "weir/record/batches.h"
#include "weir/storage/producer_replay.h"
#include "weir/storage/segment_files.h"
#include "weir/storage/segment_scan.h"

namespace weir::storage {
namespace {

constexpr size_t kRecoveryChunkBytes = 1 << 20;

// The prefix of a buffer that consists of whole batches with valid CRCs.
struct Checked {
  size_t good_bytes = 0;
  std::string problem;  // empty if the buffer simply ended, possibly inside a batch
};

Checked check_batches(ByteView bytes) {
  record::Batches batches(bytes);
  Checked checked;
  for (;;) {
    const Result<std::optional<record::AnyBatch>> batch = batches.next();
    if (!batch) {
      checked.problem = batch.error().message();
      return checked;
    }
    if (!*batch) return checked;
    if (!(*batch)->crc_matches()) {
      checked.problem = "CRC mismatch in a batch";
      return checked;
    }
    checked.good_bytes = batches.position();
  }
}

// Appends the valid batches `bytes` to the accounting of `segment`. Returns the bytes accepted: all, unless it sets `problem`.
Result<size_t> recover_batches(LogContext& context, LogContents contents, Segment& segment, ByteView bytes,
                               std::string& problem) {
  Offset& end = context.offsets.end;
  record::Batches batches(bytes);
  for (;;) {
    const size_t position = batches.position();
    WEIR_TRY(const std::optional<record::AnyBatch> batch, batches.next());
    if (!batch) return position;
    // For a legacy message, first_offset() is its last offset, the only one that it stores.
    if (batch->first_offset() < end || batch->last_offset() - segment.base_offset() > INT32_MAX ||
        segment.size_bytes() + static_cast<int64_t>(batch->size_bytes()) > INT32_MAX) {
      problem = fmt::format("offset {} does not follow {}", batch->first_offset(), end);
      return position;
    }
    segment.on_append(batch->last_offset(), batch->max_timestamp(), batch->size_bytes(), context.options.index_interval_bytes);
    if (const record::BatchView* v2 = batch->v2()) {
      if (v2->leader_epoch() > contents.epochs.cache().latest()) contents.epochs.assign(v2->leader_epoch(), v2->base_offset());
      if (const auto aborted = apply_to_producers(contents.producers, *v2, v2->bytes(), v2->base_offset()))
        segment.add_aborted(*aborted);
    }
    end = batch->next_offset();
    contents.producers.set_map_end(end);
  }
}

// Reads a whole segment, rebuilds its indexes, producer state and epochs, and truncates it after the last valid batch. Returns
// false if it truncated the file.
Task<Result<bool>> recover_segment(LogContext& context, LogContents contents, Segment& segment, bool is_first) {
  Offset& end = context.offsets.end;
  WEIR_CO_TRY(const auto file, co_await segment.log_file());
  WEIR_CO_TRY(const uint64_t file_bytes, file->size());
  segment.begin_recovery();
  if (is_first || end < segment.base_offset()) end = segment.base_offset();
  Bytes buffer;  // the file contents from segment.size_bytes() on
  std::string problem;
  size_t wanted = std::min<uint64_t>(kRecoveryChunkBytes, file_bytes);
  while (problem.empty()) {
    const size_t have = buffer.size();
    const uint64_t left = file_bytes - static_cast<uint64_t>(segment.size_bytes()) - have;
    if (left == 0 || wanted > have + left) break;  // the file ends, possibly inside a batch
    buffer.resize(wanted);
    WEIR_CO_CHECK(
        co_await read_fully(*file, static_cast<uint64_t>(segment.size_bytes()) + have, MutableBytes(buffer).subspan(have)));
    const Checked checked =
        co_await context.services.environment.offload.run(context.executor(), [&buffer] { return check_batches(buffer); });
    problem = checked.problem;
    WEIR_CO_TRY(const size_t taken,
                recover_batches(context, contents, segment, ByteView(buffer).first(checked.good_bytes), problem));
    buffer.erase(buffer.begin(), buffer.begin() + static_cast<ptrdiff_t>(taken));
    // Grow the buffer for a batch that is larger than a chunk.
    const Result<std::optional<size_t>> size = record::peek_size(buffer);
    const uint64_t ahead = file_bytes - static_cast<uint64_t>(segment.size_bytes());
    wanted = size && *size ? std::max(**size, std::min<uint64_t>(kRecoveryChunkBytes, ahead))
                           : std::min<uint64_t>(kRecoveryChunkBytes, ahead);
  }
  segment.end_recovery();
  const uint64_t good = static_cast<uint64_t>(segment.size_bytes());
  if (good == file_bytes) co_return true;
  const bool zeros = !buffer.empty() && std::all_of(buffer.begin(), buffer.end(), [](std::byte b) { return b == std::byte{0}; });
  if (zeros) {
    context.logger().info("{}: truncating {} zero bytes at offset {}", file->path(), file_bytes - good, end);
  } else {
    context.logger().warning("{}: truncating {} bytes at offset {}: {}", file->path(), file_bytes - good, end,
                             problem.empty() ? "the last batch is incomplete" : problem);
  }
  WEIR_CO_CHECK(co_await file->truncate(good));
  co_return false;
}

}  // namespace

// Segments are read in offset order, which the producer state and the leader epochs require.
Task<Result<LoadedLog>> recover_log(LogContext& context, LogContents contents, Offset recovery_point) {
  SegmentList& segments = contents.segments;
  Offset& end = context.offsets.end;
  LoadedLog loaded;
  size_t first = segments.index_of(recovery_point);
  for (size_t i = 0; i < first; ++i) {
    // Also recover from an earlier segment whose indexes are missing or corrupt.
    WEIR_CO_TRY(const bool survived, co_await segments[i]->check_indexes_after_crash());
    if (survived) continue;
    context.logger().warning("log {}: an index of segment {} is missing or corrupt; recovering from there", context.path(),
                             segments[i]->base_offset());
    first = i;
  }
  end = segments[first]->base_offset();
  WEIR_CO_CHECK(co_await contents.snapshots.restore(contents.producers, end));
  for (size_t i = first; i < segments.size(); ++i) {
    const std::shared_ptr<Segment> segment = segments[i];
    const bool had_txn_index = segment->may_have_txn_index_file();
    WEIR_CO_TRY(const bool intact, co_await recover_segment(context, contents, *segment, i == first));
    if (!intact || i + 1 < segments.size()) loaded.files_changed = true;
    if (!intact && i + 1 < segments.size()) {
      context.logger().warning("log {}: deleting {} segments after the truncation at offset {}", context.path(),
                               segments.size() - i - 1, end);
      WEIR_CO_CHECK(co_await segments.delete_from(i + 1));
    }
    if (i + 1 == segments.size()) {
      // The transaction index is written when the segment is complete.
      if (had_txn_index) WEIR_CO_CHECK(co_await context.files.disk().remove(segment->path(kTxnIndexSuffix)));
    } else {
      segment->seal();
      WEIR_CO_CHECK(co_await segment->rewrite_aborted());
      WEIR_CO_CHECK(co_await segment->write_indexes());
    }
  }
  context.files.mark_changed();
  co_return loaded;
}

}  // namespace weir::storage
