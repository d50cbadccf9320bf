// Builds a record batch for a dead-letter topic (KIP-1191). No I/O. The format is described in docs/queues.md.
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "weir/base/bytes.h"
#include "weir/codec/compression.h"
#include "weir/coordinator/share/share_partition.h"

namespace weir::coordinator::share {

// The result of a log read at the first archiving offset.
struct SourceRecords {
  std::span<const SharedBytes> slices;  // whole batches
  Offset log_start{0};
  size_t decompressed_bytes_max = 0;
};

struct DeadLetterParams {
  std::string_view group;
  std::string_view topic;
  PartitionIndex partition;
  TimestampMs now = 0;
  size_t bytes_max = 0;                      // the largest batch that the dead-letter topic accepts
  std::optional<SourceRecords> source = {};  // set if keys and values are copied
};

struct DeadLetterBatch {
  Bytes bytes;
  Offset last = kNoOffset;  // the source offset of the last record
  int32_t records = 0;
  int32_t omitted_copies = 0;  // records whose key and value were requested but could not be copied
};

// Returns one record per offset for a non-empty prefix of `ranges`, which ends when the batch is full or the source records end.
//
// Errors: kOffsetNotAvailable (the source records end before the first offset), kCorruptMessage (a slice is not whole batches).
Result<DeadLetterBatch> build_dead_letters(const DeadLetterParams& params, std::span<const Archiving> ranges,
                                           codec::Codecs& codecs);

}  // namespace weir::coordinator::share
