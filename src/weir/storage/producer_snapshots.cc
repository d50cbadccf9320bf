#include "weir/storage/producer_snapshots.h"

#include <algorithm>
#include <string>
#include <utility>

#include "weir/base/assert.h"
#include "weir/storage/producer_replay.h"
#include "weir/storage/segment_files.h"

namespace weir::storage {
namespace {

constexpr uint64_t kSnapshotBytesMax = uint64_t{1} << 30;
constexpr Duration kSnapshotLockTimeout = 10s;  // the caller may hold the log

}  // namespace

void ProducerSnapshots::assign(std::vector<Offset> found) {
  WEIR_ASSERT(offsets_.empty() && unsynced_.empty());
  offsets_ = std::move(found);
  std::sort(offsets_.begin(), offsets_.end());
}

Task<Result<void>> ProducerSnapshots::write(Offset offset, const Bytes& snapshot) {
  WEIR_ASSERT(offsets_.empty() || offsets_.back() <= offset, offset);
  LogFiles& files = context_.files;
  WEIR_CO_TRY(const auto file, co_await files.disk().open(files.path_of(offset, kSnapshotSuffix), runtime::OpenMode::kCreate));
  WEIR_CO_CHECK(co_await file->truncate(0));
  const ByteView part(snapshot);
  WEIR_CO_CHECK(co_await file->write_at(0, {&part, 1}));
  if (!covers(offset)) offsets_.push_back(offset);
  unsynced_.push_back(offset);
  files.mark_changed();
  co_return Result<void>();
}

Task<Result<void>> ProducerSnapshots::sync() {
  const LogFiles& files = context_.files;
  while (!unsynced_.empty()) {
    const Offset offset = unsynced_.back();
    WEIR_CO_TRY(const auto file,
                co_await files.disk().open(files.path_of(offset, kSnapshotSuffix), runtime::OpenMode::kReadWrite));
    WEIR_CO_CHECK(co_await file->sync_data());
    std::erase(unsynced_, offset);
  }
  co_return Result<void>();
}

Task<Result<void>> ProducerSnapshots::delete_above(Offset offset) {
  WEIR_ASSERT(std::is_sorted(offsets_.begin(), offsets_.end()));
  LogFiles& files = context_.files;
  while (!offsets_.empty() && offsets_.back() > offset) {
    const Offset last = offsets_.back();
    WEIR_CO_CHECK(co_await files.disk().remove(files.path_of(last, kSnapshotSuffix)));
    files.mark_changed();
    std::erase(unsynced_, last);
    offsets_.pop_back();
  }
  co_return Result<void>();
}

Task<Result<void>> ProducerSnapshots::delete_below_first_segment() {
  const LogFiles& files = context_.files;
  while (!offsets_.empty() && offsets_.front() < segments_.first_base_offset()) {
    const Offset offset = offsets_.front();
    offsets_.erase(offsets_.begin());
    std::erase(unsynced_, offset);
    WEIR_CO_CHECK(co_await files.disk().remove(files.path_of(offset, kSnapshotSuffix)));
  }
  co_return Result<void>();
}

Task<Result<void>> ProducerSnapshots::delete_stray() {
  WEIR_CO_CHECK(co_await delete_below_first_segment());
  const LogFiles& files = context_.files;
  const std::vector<Offset> all = offsets_;
  for (size_t i = 0; i + 1 < all.size(); ++i) {
    const Offset offset = all[i];
    if (segments_[segments_.index_of(offset)]->base_offset() == offset) continue;
    WEIR_CO_CHECK(co_await files.disk().remove(files.path_of(offset, kSnapshotSuffix)));
    std::erase(offsets_, offset);
  }
  co_return Result<void>();
}

// A snapshot below the first segment is ignored because the batches after it have been deleted. It would hold stale sequence
// numbers for their producers, whose next batches would be rejected forever. An unknown producer may continue at any sequence.
Task<Result<void>> ProducerSnapshots::restore(ProducerState& producers, Offset up_to) {
  const LogFiles& files = context_.files;
  const Offset begin = std::min(context_.offsets.start, up_to);  // a checkpointed start offset can have any value
  producers.clear();
  producers.set_map_end(begin);
  for (size_t i = offsets_.size(); i-- > 0;) {
    const Offset at = offsets_[i];
    if (at > up_to) continue;
    if (at < segments_.first_base_offset()) break;
    const std::string name = files.path_of(at, kSnapshotSuffix);
    const Result<Bytes> content = co_await runtime::read_file(files.disk(), name, kSnapshotBytesMax);
    if (!content && content.error().code() != ErrorCode::kNotFound) co_return fail(content.error());
    const Result<void> loaded =
        content ? producers.load(*content, at) : Result<void>(fail(ErrorCode::kMalformedFile, "file does not exist"));
    if (loaded) break;
    context_.logger().warning("{}: {}; falling back to an older snapshot", name, loaded.error().message());
    WEIR_CO_CHECK(co_await files.disk().remove(name));
    offsets_.erase(offsets_.begin() + static_cast<ptrdiff_t>(i));
    producers.clear();
    producers.set_map_end(begin);
  }
  if (producers.map_end() < up_to) WEIR_CO_CHECK(co_await replay_producers(producers, segments_, up_to));
  producers.expire(context_.wall_ms() - context_.options.producer_id_expiration_ms);
  co_return Result<void>();
}

Task<Result<Bytes>> ProducerSnapshots::read(Offset offset) {
  const LogFiles& files = context_.files;
  ProducerState producers;
  Result<Bytes> content = co_await runtime::read_file(files.disk(), files.path_of(offset, kSnapshotSuffix), kSnapshotBytesMax);
  if (content && producers.load(*content, offset)) co_return content;
  runtime::Executor& executor = context_.executor();
  WEIR_CO_CHECK(co_await context_.maintenance.acquire(executor, 1, Deadline::at(executor.now() + kSnapshotLockTimeout)));
  const runtime::HeldPermit lock(context_.maintenance);
  WEIR_CO_CHECK(context_.status.check_open());
  if (offset < segments_.first_base_offset() || offset > context_.offsets.written) co_return fail(ErrorCode::kOffsetOutOfRange);
  WEIR_CO_CHECK(co_await restore(producers, offset));
  co_return producers.snapshot();
}

}  // namespace weir::storage
