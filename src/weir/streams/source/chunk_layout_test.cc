#include "weir/streams/source/chunk_layout.h"

#include <memory>
#include <string>

#include <fmt/core.h>
#include <gtest/gtest.h>

namespace weir::streams {
namespace {

RecordSlice slice_of_offsets(int32_t partition, int64_t first, int64_t end, int64_t step = 1) {
  auto batch = std::make_shared<client::ConsumedBatch>();
  batch->partition = PartitionIndex(partition);
  for (int64_t offset = first; offset < end; offset += step) batch->records.emplace_back().offset = Offset(offset);
  return {batch, batch->records};
}

std::string chunk_layout_text(const std::vector<RecordSlice>& slices, const Boundaries& boundaries) {
  std::string text;
  for (const ChunkRecords& chunk : divide_into_chunks(slices, boundaries, SIZE_MAX)) {
    for (const RecordSlice& slice : chunk.slices)
      text += fmt::format("{}:{}-{} ", slice.batch->partition.value(), slice.records.front().offset.value(),
                          slice.records.back().offset.value());
    text += "| ";
  }
  return text;
}

// Property: chunks are full batches that combine partitions, except that records before a boundary are kept apart. Fails if a
// chunk crosses a boundary, also one in a compacted gap, or if a partition's records change their order.
TEST(ChunkLayout, combines_slices_and_splits_at_boundaries) {
  EXPECT_EQ(chunk_layout_text({slice_of_offsets(0, 0, 2000), slice_of_offsets(1, 0, 100)}, {}), "0:0-1999 1:0-47 | 1:48-99 | ");
  const Boundaries boundaries = {{PartitionIndex(0), {Offset(0), Offset(5), Offset(6), Offset(13)}}};
  EXPECT_EQ(
      chunk_layout_text({slice_of_offsets(1, 0, 3), slice_of_offsets(0, 0, 10, 2), slice_of_offsets(0, 10, 16)}, boundaries),
      "0:0-4 | 0:6-8 0:10-12 | 1:0-2 0:13-15 | ");
}

}  // namespace
}  // namespace weir::streams
