// Divides fetched records into the chunks in which they are decoded and delivered. Performs no I/O.
//
// A boundary is the position of a subscription that is ahead of its reader. That subscription must receive only the records from
// there on, and a chunk is delivered completely or not at all.
//
// Invariants:
// - The records of each partition stay in order.
// - No chunk has records on both sides of a boundary. A chunk with records before a boundary has only that partition.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <vector>

#include "weir/streams/source/topic_consumer.h"

namespace weir::streams {

using Boundaries = std::map<PartitionIndex, std::set<Offset>>;

struct ChunkRecords {
  std::vector<RecordSlice> slices;
  size_t records = 0;
  size_t bytes = 0;
};

// A chunk has at most kBatchRowsMax records. No slice is added to a chunk that has `bytes_max` bytes.
std::vector<ChunkRecords> divide_into_chunks(const std::vector<RecordSlice>& slices, const Boundaries& boundaries,
                                             size_t bytes_max);

}  // namespace weir::streams
