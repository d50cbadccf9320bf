// Pausing a log, and switching it to its copy in another log directory.
#include <utility>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/record/batches.h"
#include "weir/storage/log_core.h"

namespace weir::storage {

Task<Result<void>> Log::Core::hold() {
  WEIR_CO_CHECK(context_.status.check_open());
  WEIR_CO_CHECK(co_await context_.maintenance.acquire(context_.executor()));
  co_await writer_.pause();
  Result<void> held = context_.status.check_open();
  if (held && writer_.is_stalled()) held = fail(writer_.stalled_error());
  if (!held) release();
  co_return held;
}

void Log::Core::release() {
  WEIR_ASSERT(writer_.is_paused());
  context_.maintenance.release();
  writer_.resume();
}

// Not a coroutine, so the switch is atomic. The batches appended to `old` while it was held are queued here.
void Log::Core::take_over_from(Core& old) {
  const LogOffsets& offsets = context_.offsets;
  const LogOffsets& old_offsets = old.context_.offsets;
  WEIR_ASSERT(writer_.is_paused() && old.writer_.is_paused() && !context_.status.has_failed() &&
              !old.context_.status.has_failed());
  WEIR_ASSERT(writer_.queue().empty() && offsets.end == offsets.written && offsets.end == old_offsets.written, offsets.end,
              offsets.written, old_offsets.written);
  WEIR_ASSERT(offsets.durable >= old_offsets.durable && offsets.start == old_offsets.start, offsets.durable, old_offsets.durable,
              offsets.start, old_offsets.start);
  context_.services.has_readers = true;
  context_.options = old.context_.options;
  const TimestampMs now = context_.wall_ms();
  for (const QueuedBatch& queued : old.writer_.queue()) {
    if (queued.bytes.empty()) continue;  // a roll that had to wait for disk space
    record::Batches rest(queued.bytes.view());
    const Result<std::optional<record::AnyBatch>> batch = rest.next();
    WEIR_ASSERT(batch && *batch && (*batch)->size_bytes() == queued.bytes.size(), queued.base_offset);
    BatchInfo info{queued.base_offset, queued.next_offset.prev(), (*batch)->max_timestamp(), (*batch)->leader_epoch(),
                   std::nullopt};
    if (const record::BatchView* v2 = (*batch)->v2()) info.producer = *v2;
    enqueue(queued.bytes, info, now);
  }
  WEIR_ASSERT(offsets.end == old_offsets.end, offsets.end, old_offsets.end);
  // The old log also has state that the copied records do not show: idle producers, and an epoch without records.
  producers_ = old.producers_;
  epochs_.adopt(old.epochs_, offsets.written);
  noted_high_watermark = old.noted_high_watermark;
  context_.observer = std::exchange(old.context_.observer, nullptr);
  old.context_.status.fail_with(
      Error(ErrorCode::kKafkaStorageError, fmt::format("log {} has moved to {}", old.context_.path(), context_.path())));
}

}  // namespace weir::storage
