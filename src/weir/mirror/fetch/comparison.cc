#include "weir/mirror/fetch/comparison.h"

#include <algorithm>

#include "weir/base/assert.h"
#include "weir/record/record.h"

namespace weir::mirror {
namespace {

constexpr size_t kComparedBatchBytesMax = size_t{256} << 20;

bool is_same_field(const std::optional<ByteView>& a, const std::optional<ByteView>& b) {
  return a.has_value() == b.has_value() && (!a || equal(*a, *b));
}

bool is_same_record(const record::Record& a, const record::Record& b) {
  return a.timestamp == b.timestamp && is_same_field(a.key, b.key) && is_same_field(a.value, b.value) &&
         equal(a.headers.bytes(), b.headers.bytes());
}

// Some services store single records, and group them anew for each fetch.
bool may_be_regrouped(const record::BatchView& batch) {
  return batch.producer_id() == kNoProducerId && !batch.is_control() &&
         batch.record_count() == batch.next_offset() - batch.base_offset();
}

// Compaction keeps these fields.
bool is_same_header(const record::BatchView& a, const record::BatchView& b) {
  return a.base_offset() == b.base_offset() && a.last_offset() == b.last_offset() && a.producer_id() == b.producer_id() &&
         a.producer_epoch() == b.producer_epoch() && a.base_sequence() == b.base_sequence() && a.is_control() == b.is_control();
}

Result<BatchComparison> compare_overlapping(const record::BatchView& a, const record::BatchView& b, codec::Codecs& codecs) {
  if (a.record_count() == 0 || b.record_count() == 0) return BatchComparison{};
  if (!a.crc_matches() || !b.crc_matches()) return fail(ErrorCode::kCorruptMessage, "a compared batch has a CRC mismatch");
  if (!is_same_header(a, b) && !(may_be_regrouped(a) && may_be_regrouped(b))) return BatchComparison{.differs = true};
  if (a.base_offset() == b.base_offset() && equal(a.bytes().subspan(record::kCrcAt), b.bytes().subspan(record::kCrcAt)))
    return BatchComparison{a.next_offset()};
  Bytes scratch_a;
  Bytes scratch_b;
  WEIR_TRY(const auto records_a, record::read_records(a, codecs, kComparedBatchBytesMax, scratch_a));
  WEIR_TRY(const auto records_b, record::read_records(b, codecs, kComparedBatchBytesMax, scratch_b));
  BatchComparison comparison;
  for (const record::Record& one : records_a) {
    const auto other = std::ranges::lower_bound(records_b, one.offset, {}, &record::Record::offset);
    if (other == records_b.end() || other->offset != one.offset) continue;
    if (!is_same_record(one, *other)) return BatchComparison{.differs = true};
    if (b.next_offset() >= a.next_offset()) comparison.equal_end = a.next_offset();
  }
  return comparison;
}

}  // namespace

Result<BatchComparison> compare_batches(std::span<const record::BatchView> local, std::span<const record::BatchView> source,
                                        codec::Codecs& codecs) {
  BatchComparison all;
  while (!local.empty() && !source.empty() && !all.differs) {
    const record::BatchView& a = local.front();
    const record::BatchView& b = source.front();
    if (a.base_offset() < b.next_offset() && b.base_offset() < a.next_offset()) {
      WEIR_TRY(const BatchComparison one, compare_overlapping(a, b, codecs));
      all = {std::max(all.equal_end, one.equal_end), one.differs};
    }
    auto& earlier = a.next_offset() <= b.next_offset() ? local : source;
    earlier = earlier.subspan(1);
  }
  return all;
}

CommonEndSearch::CommonEndSearch(OffsetRange local, OffsetRange source, bool is_expected_equal)
    : low_(std::max(local.start, source.start)),
      high_(std::min(local.end, source.end)),
      common_end_(local.start),
      is_expected_equal_(is_expected_equal && local.end <= source.end) {
  if (is_done() && is_expected_equal_) common_end_ = local.end;
}

void CommonEndSearch::on_compared(const BatchComparison& comparison) {
  WEIR_ASSERT(!is_done(), low_, high_);
  const Offset probed = probe();
  if (comparison.equal_end > probed) {
    low_ = common_end_ = comparison.equal_end;
    if (comparison.differs) high_ = low_;
  } else if (is_first_ && is_expected_equal_ && !comparison.differs) {
    low_ = common_end_ = high_;
  } else {
    high_ = probed;
  }
  is_first_ = false;
}

}  // namespace weir::mirror
