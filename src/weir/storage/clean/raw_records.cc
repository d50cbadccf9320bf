#include "weir/storage/clean/raw_records.h"

#include <fmt/format.h>

namespace weir::storage {

std::unexpected<Error> RawRecords::corrupt(const char* what) const {
  return fail(ErrorCode::kCorruptMessage, fmt::format("corrupt batch at offset {}: {}", batch_.base_offset(), what));
}

Result<RawRecords> RawRecords::open(const record::BatchView& batch, codec::Codecs& codecs, Bytes& scratch) {
  RawRecords records(batch, batch.body());
  // Rewriting the batch with a new CRC would hide disk corruption.
  if (!batch.crc_matches()) return records.corrupt("CRC mismatch");
  if (batch.compression() == codec::Compression::kNone || batch.record_count() == 0) return records;
  WEIR_CHECK(codecs.decompress_into(batch.compression(), batch.body(), kDecompressedBatchBytesMax, scratch));
  records.body_ = scratch;
  return records;
}

Result<std::optional<RawRecord>> RawRecords::next() {
  if (left_ == 0) return std::nullopt;
  --left_;
  Reader outer(body_);
  const int32_t length = outer.varint();
  if (outer.failed() || length < 0) return corrupt("invalid record length");
  const ByteView inside = outer.bytes(static_cast<size_t>(length));
  if (outer.failed()) return corrupt("truncated record");
  RawRecord record;
  record.whole = body_.first(outer.position());
  body_ = outer.rest();

  Reader in(inside);
  in.skip(1);
  record.timestamp_delta = in.varlong();
  record.after_timestamp = in.rest();
  record.offset_delta = in.varint();
  const int32_t key_size = in.varint();
  if (key_size >= 0) record.key = in.bytes(static_cast<size_t>(key_size));
  record.has_value = in.varint() >= 0;
  if (in.failed()) return corrupt("fields exceed the record length");
  if (record.offset_delta <= last_delta_ || record.offset_delta > batch_.last_offset_delta()) {
    return corrupt("record offset is not increasing or exceeds the last offset of the batch");
  }
  last_delta_ = record.offset_delta;
  return record;
}

}  // namespace weir::storage
