// The records of a batch as compaction sees them: where each lies, its key, and whether it has a value. Pure.
//
// Owner    the caller's stack; views over the batch, or over the scratch buffer that it was decompressed into.
// Format   docs/formats/record-batch.md, "Record".
#pragma once

#include <optional>

#include "weir/base/reader.h"
#include "weir/codec/compression.h"
#include "weir/record/batch.h"

namespace weir::storage {

inline constexpr size_t kDecompressedBatchBytesMax = size_t{1} << 30;  // of one batch

struct RawRecord {
  ByteView whole;            // with its length before it
  ByteView after_timestamp;  // from its offset delta on
  int64_t timestamp_delta = 0;
  int32_t offset_delta = 0;
  std::optional<ByteView> key;
  bool has_value = false;
};

class RawRecords {
 public:
  // Errors: kCorruptMessage (the checksum is wrong, or the codec says so), kOutputTooLarge.
  static Result<RawRecords> open(const record::BatchView& batch, codec::Codecs& codecs, Bytes& scratch);

  // The next one; nullopt behind the last. Errors: kCorruptMessage.
  Result<std::optional<RawRecord>> next();

 private:
  RawRecords(const record::BatchView& batch, ByteView body) : batch_(batch), body_(body), left_(batch.record_count()) {}
  std::unexpected<Error> corrupt(const char* what) const;

  record::BatchView batch_;
  ByteView body_;  // what is left of it
  int32_t left_;
  int32_t last_delta_ = -1;
};

}  // namespace weir::storage
