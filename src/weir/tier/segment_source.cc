#include "weir/tier/segment_source.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/crc32c.h"
#include "weir/protocol/records.h"
#include "weir/record/batches.h"

namespace weir::tier {

void SegmentSource::rewind() {
  next_ = segment_.base;
  has_ended_ = false;
  if (!encoded_footer_.empty()) return;
  footer_ = {};
  segment_.bytes = 0;
}

// After the upload, the other replicas delete their copies, so this one must be intact.
Result<void> SegmentSource::add_block(ByteView batches, Offset end) {
  Block block{end, segment_.bytes, std::ssize(batches), kNoTimestamp, crc32c(batches)};
  for (record::Batches rest(batches);;) {
    WEIR_TRY(const std::optional<record::AnyBatch> batch, rest.next());
    if (!batch) break;
    if (!batch->crc_matches()) {
      return fail(ErrorCode::kCorruptMessage,
                  fmt::format("the local batch at offset {} is corrupt; elect another leader", batch->first_offset().value()));
    }
    block.largest_timestamp = std::max(block.largest_timestamp, batch->max_timestamp());
  }
  footer_.blocks.push_back(block);
  segment_.bytes += block.bytes;
  return {};
}

runtime::Task<Result<SharedBytes>> SegmentSource::next() {
  if (has_ended_) co_return SharedBytes();
  co_await runtime::yield(executor_);
  WEIR_CO_TRY(const replication::PartitionRef partition, role_.pin());
  storage::Log& log = partition->log();
  while (next_ < segment_.end) {
    WEIR_CO_TRY(storage::ReadResult read, co_await log.read(next_, segment_.end, kBlockBytes, true));
    if (read.next_offset <= next_) co_return fail(ErrorCode::kCorruptMessage, "a local batch extends beyond its segment");
    next_ = read.next_offset;
    if (read.bytes == 0) continue;
    protocol::Records slices;
    for (SharedBytes& slice : read.slices) slices.add(std::move(slice));
    SharedBytes block = slices.joined();
    if (encoded_footer_.empty()) WEIR_CO_CHECK(add_block(block, next_));
    co_return block;
  }
  if (encoded_footer_.empty()) {
    WEIR_CO_TRY(footer_.aborted, co_await log.aborted_transactions(segment_.base, segment_.end));
    WEIR_CO_TRY(footer_.producers, co_await log.producer_snapshot(segment_.end));
    encoded_footer_ = SharedBytes::copy_of(as_bytes(footer_.encode(segment_)));
    segment_.footer_bytes = static_cast<int64_t>(encoded_footer_.size());
  }
  has_ended_ = true;
  co_return encoded_footer_;
}

}  // namespace weir::tier
