// What follows the batches in a segment object. Does no I/O.
//
// Format: docs/formats/tier.md.
#pragma once

#include <string>
#include <vector>

#include "weir/storage/log.h"
#include "weir/tier/manifest.h"

namespace weir::tier {

// The default of max.partition.fetch.bytes, so that a fetch uses a whole block. Only a single batch can be larger.
inline constexpr int64_t kBlockBytes = 1 << 20;

// Whole batches: the unit of downloads and checksums.
struct Block {
  Offset end;
  int64_t position = 0;
  int64_t bytes = 0;
  TimestampMs largest_timestamp = kNoTimestamp;
  uint32_t crc = 0;  // unlike a batch's CRC, it covers the offsets and leader epochs

  // Errors: kMalformedFile.
  Result<void> verify(ByteView content) const;
};

// An object ends with the size of its batches, which is the position of its footer, and a CRC.
inline constexpr int64_t kFooterTailBytes = sizeof(int64_t) + sizeof(uint32_t);

struct SegmentFooter {
  std::vector<Block> blocks;
  std::vector<storage::AbortedTransaction> aborted;  // all that overlap the segment, wherever their markers are
  Bytes producers;                                   // the producer snapshot at the segment's end

  // The index of the first block that ends after `offset`, or the number of blocks.
  size_t index_of(Offset offset) const;

  std::string encode(const RemoteSegment& segment) const;
  // The end offset that decode() expects. Errors: kMalformedFile, kUnsupportedVersion.
  static Result<Offset> decode_end(ByteView content);
  // Errors: kMalformedFile (also if it belongs to another segment), kUnsupportedVersion.
  static Result<SegmentFooter> decode(const RemoteSegment& segment, ByteView content);
};

}  // namespace weir::tier
