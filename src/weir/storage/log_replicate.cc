#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/record/batches.h"
#include "weir/storage/log_core.h"

namespace weir::storage {
namespace {

std::unexpected<Error> invalid_leader_batch(const record::AnyBatch& batch, std::string_view what) {
  return fail(ErrorCode::kCorruptMessage, fmt::format("the leader's batch with last offset {} {}", batch.last_offset(), what));
}

// Checks that `batches` are valid and can be appended at `end`. Returns the size of the largest.
Result<size_t> check_replicated(ByteView batches, Offset end, LeaderEpoch current, Checksums checksums) {
  record::Batches rest(batches);
  size_t largest = 0;
  for (;;) {
    WEIR_TRY(const std::optional<record::AnyBatch> batch, rest.next());
    if (!batch) break;
    if (checksums == Checksums::kUnverified && !batch->crc_matches()) return invalid_leader_batch(*batch, "has a CRC mismatch");
    if (batch->first_offset() < end) return invalid_leader_batch(*batch, fmt::format("starts before offset {}", end));
    if (batch->leader_epoch() > current) return invalid_leader_batch(*batch, fmt::format("has a leader epoch above {}", current));
    end = batch->next_offset();
    largest = std::max(largest, batch->size_bytes());
  }
  if (rest.has_truncated_tail()) return fail(ErrorCode::kCorruptMessage, "the leader's last batch is truncated");
  return largest;
}

}  // namespace

Result<Offset> Log::Core::append_replicated(SharedBytes batches, LeaderEpoch current, bool may_use_reserve, Checksums checksums) {
  WEIR_CHECK(check_appendable());
  if (writer_.is_stalled()) return fail(writer_.stalled_error());
  WEIR_TRY(const size_t largest, check_replicated(batches.view(), context_.offsets.end, current, checksums));
  if (!may_use_reserve) WEIR_CHECK(reserve_space(batches.size(), largest));
  const TimestampMs now = context_.wall_ms();
  record::Batches rest(batches.view());
  for (;;) {
    const size_t begin = rest.position();
    const Result<std::optional<record::AnyBatch>> batch = rest.next();
    WEIR_ASSERT(batch.has_value(), begin);
    if (!*batch) break;
    BatchInfo info{(*batch)->first_offset(), (*batch)->last_offset(), (*batch)->max_timestamp(), (*batch)->leader_epoch(),
                   std::nullopt};
    if (const record::BatchView* v2 = (*batch)->v2()) info.producer = *v2;
    enqueue(batches.slice(begin, (*batch)->size_bytes()), info, now);
  }
  return context_.offsets.end;
}

}  // namespace weir::storage
