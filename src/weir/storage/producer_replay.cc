#include "weir/storage/producer_replay.h"

#include "weir/base/assert.h"
#include "weir/record/control.h"

namespace weir::storage {
namespace {

constexpr size_t kReplayChunkBytes = 1 << 20;

}  // namespace

std::optional<AbortedTransaction> apply_to_producers(ProducerState& producers, const record::BatchHeader& batch, ByteView bytes,
                                                     Offset base_offset) {
  if (!batch.has_producer_id()) return std::nullopt;
  if (!batch.is_control()) {
    producers.record(batch, base_offset);
    return std::nullopt;
  }
  const Result<record::BatchView> whole = record::BatchView::parse(bytes);
  if (!whole) return std::nullopt;
  const Result<std::optional<record::Marker>> marker = record::parse_marker(*whole);
  if (!marker || !*marker) return std::nullopt;  // a control record other than a transaction marker
  const auto ended = producers.record_marker(batch, base_offset, (*marker)->type, (*marker)->marker);
  if (!ended || !ended->aborted) return std::nullopt;
  return AbortedTransaction{ended->producer_id, ended->first_offset, ended->last_offset, ended->last_stable_offset};
}

Task<Result<void>> replay_producers(ProducerState& producers, const SegmentList& list, Offset up_to) {
  const Offset from = producers.map_end();
  WEIR_ASSERT(from <= up_to, from, up_to);
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): the copy keeps the segments alive across co_await
  const SegmentList::Segments segments = list.all();
  for (size_t i = list.index_of(from); i < segments.size() && segments[i]->base_offset() < up_to; ++i) {
    Segment& segment = *segments[i];
    if (segment.written_bytes() == 0) continue;
    const Offset begin = segment.base_offset() < from ? from : kNoOffset;
    WEIR_CO_TRY(SegmentScan scan, co_await segment.reader().scan_from(begin, kReplayChunkBytes));
    for (;;) {
      WEIR_CO_TRY(const std::optional<record::AnyBatch> batch, co_await scan.next());
      if (!batch || batch->first_offset() >= up_to) break;
      if (batch->next_offset() <= from) continue;
      // The segment's transaction index already lists the aborts among these batches.
      if (const record::BatchView* v2 = batch->v2()) apply_to_producers(producers, *v2, v2->bytes(), v2->base_offset());
    }
  }
  producers.set_map_end(up_to);
  co_return Result<void>();
}

}  // namespace weir::storage
