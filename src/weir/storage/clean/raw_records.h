// Iterates over the records of a batch for compaction, decoding only their position, key and whether they have a value.
//
// Owner: the caller. Records are views into the batch, or into the scratch buffer that holds the decompressed batch.
//
// Format: docs/formats/record-batch.md, "Record".
#pragma once

#include <optional>

#include "weir/base/reader.h"
#include "weir/codec/compression.h"
#include "weir/record/batch.h"

namespace weir::storage {

inline constexpr size_t kDecompressedBatchBytesMax = size_t{1} << 30;

struct RawRecord {
  ByteView whole;            // including the length prefix
  ByteView after_timestamp;  // from the offset delta on
  int64_t timestamp_delta = 0;
  int32_t offset_delta = 0;
  std::optional<ByteView> key;
  bool has_value = false;
};

class RawRecords {
 public:
  // Errors: kCorruptMessage (CRC mismatch or invalid compressed data), kOutputTooLarge.
  static Result<RawRecords> open(const record::BatchView& batch, codec::Codecs& codecs, Bytes& scratch);

  // Returns nullopt after the last record. Errors: kCorruptMessage.
  Result<std::optional<RawRecord>> next();

 private:
  RawRecords(const record::BatchView& batch, ByteView body) : batch_(batch), body_(body), left_(batch.record_count()) {}
  std::unexpected<Error> corrupt(const char* what) const;

  record::BatchView batch_;
  ByteView body_;  // the unread part
  int32_t left_;
  int32_t last_delta_ = -1;
};

}  // namespace weir::storage
