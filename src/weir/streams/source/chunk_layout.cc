#include "weir/streams/source/chunk_layout.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "weir/columnar/batch.h"

namespace weir::streams {
namespace {

void append_to_chunks(RecordSlice slice, size_t bytes_max, std::vector<ChunkRecords>& chunks) {
  while (!slice.records.empty()) {
    if (chunks.empty() || chunks.back().records == columnar::kBatchRowsMax || chunks.back().bytes >= bytes_max)
      chunks.emplace_back();
    ChunkRecords& chunk = chunks.back();
    const size_t count = std::min(slice.records.size(), columnar::kBatchRowsMax - chunk.records);
    chunk.slices.push_back({slice.batch, slice.records.first(count)});
    chunk.records += count;
    chunk.bytes += chunk.slices.back().bytes();
    slice.records = slice.records.subspan(count);
  }
}

}  // namespace

std::vector<ChunkRecords> divide_into_chunks(const std::vector<RecordSlice>& slices, const Boundaries& boundaries,
                                             size_t bytes_max) {
  std::map<std::pair<PartitionIndex, Offset>, std::vector<ChunkRecords>> before_boundary;
  std::vector<ChunkRecords> rest;
  for (RecordSlice slice : slices) {
    if (const auto found = boundaries.find(slice.batch->partition); found != boundaries.end()) {
      for (auto boundary = found->second.upper_bound(slice.records.front().offset);
           boundary != found->second.end() && !slice.records.empty(); ++boundary) {
        const auto count = static_cast<size_t>(std::ranges::lower_bound(slice.records, *boundary, {}, &record::Record::offset) -
                                               slice.records.begin());
        append_to_chunks({slice.batch, slice.records.first(count)}, bytes_max, before_boundary[{found->first, *boundary}]);
        slice.records = slice.records.subspan(count);
      }
    }
    append_to_chunks(std::move(slice), bytes_max, rest);
  }
  std::vector<ChunkRecords> chunks;
  for (auto& [boundary, some] : before_boundary) std::ranges::move(some, std::back_inserter(chunks));
  std::ranges::move(rest, std::back_inserter(chunks));
  return chunks;
}

}  // namespace weir::streams
