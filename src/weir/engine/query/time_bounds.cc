#include "weir/engine/query/time_bounds.h"

namespace weir::engine {
namespace {

constexpr int64_t kTimeBlockOffsets = 2048;  // of a new block
constexpr size_t kTimeBlocksMax = 128;       // per partition

// Blocks grow with their distance from the end, so a recent range stays precise.
void merge_time_blocks(std::vector<TimeBounds::Block>& blocks) {
  const auto cost = [&](size_t i) {
    return static_cast<double>(blocks[i].end - blocks[i - 1].begin) / static_cast<double>(blocks.back().end - blocks[i].begin);
  };
  size_t best = 1;
  for (size_t i = 2; i < blocks.size(); ++i) best = cost(i) < cost(best) ? i : best;
  TimeBounds::Block& first = blocks[best - 1];
  first = {first.begin, blocks[best].end, first.timestamp.either(blocks[best].timestamp),
           first.event_time.either(blocks[best].event_time)};
  blocks.erase(blocks.begin() + static_cast<ptrdiff_t>(best));
}

sql::ValueRange time_in_row(const columnar::Column& times, uint32_t row) {
  if (times.is_null(row)) return {INT64_MAX, INT64_MIN, true};
  return {times.get<int64_t>(row), times.get<int64_t>(row), false};
}

}  // namespace

void TimeBounds::add(const columnar::Batch& rows) {
  using enum streams::HiddenColumn;
  const auto hidden = [&](streams::HiddenColumn column) { return rows.columns[hidden_column(*rows.schema, column)].get(); };
  for (uint32_t row = 0; row < rows.rows; ++row) {
    const auto partition = static_cast<size_t>(hidden(kPartition)->get<int32_t>(row));
    if (partition >= partitions.size()) continue;  // it was added just now
    std::vector<Block>& blocks = partitions[partition].blocks;
    const auto offset = hidden(kOffset)->get<int64_t>(row);
    const int64_t end = blocks.empty() ? 0 : blocks.back().end;
    if (offset < end) continue;
    if (blocks.empty() || end - blocks.back().begin >= kTimeBlockOffsets) {
      if (blocks.size() == kTimeBlocksMax) merge_time_blocks(blocks);
      blocks.push_back({.begin = end});
    }
    Block& last = blocks.back();
    last = {last.begin, offset + 1, last.timestamp.either(time_in_row(*hidden(kTimestamp), row)),
            last.event_time.either(time_in_row(*rows.columns[time_column], row))};
  }
}

streams::SkippedOffsets TimeBounds::outside(const sql::ScanBounds& wanted) const {
  streams::SkippedOffsets skipped{.topic = topic};
  for (const Partition& partition : partitions) {
    std::vector<streams::SkippedOffsets::Range>& ranges = skipped.partitions.emplace_back();
    for (const Block& block : partition.blocks) {
      if (!block.timestamp.both(wanted.timestamp).is_empty() && !block.event_time.both(wanted.event_time).is_empty()) continue;
      if (ranges.empty() || ranges.back().end != block.begin) ranges.push_back({.begin = block.begin});
      ranges.back().end = block.end;
    }
  }
  return skipped;
}

}  // namespace weir::engine
