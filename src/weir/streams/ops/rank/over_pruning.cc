#include "weir/streams/ops/rank/over_pruning.h"

#include <algorithm>

#include "weir/base/memory_charge.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/ops/time/window_sweep.h"

namespace weir::streams {
namespace {

// The partitions that an epoch visits: a base amount, plus an amount per change.
constexpr size_t kPrunedPartitions = 64;
constexpr size_t kPrunedPartitionsPerChange = 2;
// A pass begins when event time has advanced by this fraction of the delay, and at least by a second.
constexpr int64_t kPruningPassesPerDelay = 8;
constexpr int64_t kPruningIntervalUsMin = 1'000'000;
// A pass reads the last frame of each partition. After longer frames, it waits for one change per this many rows.
constexpr size_t kPrunedFrameRowsMax = 1024;
constexpr size_t kPruningReadsPerChange = 16;

}  // namespace

bool OverPruning::run(TimestampUs watermark, size_t changes) {
  switch (closing_.kind) {
    case RankClosing::Kind::kNever: break;
    case RankClosing::Kind::kPartition: return pruning_.erase_until(input_.advance(watermark, std::nullopt));
    case RankClosing::Kind::kOrder: return prune_by_order(watermark, changes);
  }
  return true;
}

bool OverPruning::prune_by_order(TimestampUs watermark, size_t changes) {
  const TimestampUs until = input_.advance(watermark, std::nullopt);
  if (!next_partition_) {
    unpaid_rows_ -= std::min(unpaid_rows_, kPruningReadsPerChange * changes);
    const int64_t interval_us = std::max(closing_.delay_us / kPruningPassesPerDelay, kPruningIntervalUsMin);
    if (unpaid_rows_ > 0 || until == kNoTime || until < shifted_time(pass_until_, interval_us)) return true;
    pass_until_ = until;
    next_partition_.emplace();
  }
  std::string open;  // the smallest key that a change to the partition can have
  for (; epoch_visits_ < kPrunedPartitions + kPrunedPartitionsPerChange * changes; ++epoch_visits_) {
    std::optional<OverRow> first;
    rows_.scan({}, *next_partition_, std::nullopt, [&](const OverRow& row) {
      first = row;
      return false;
    });
    if (!first) {
      next_partition_.reset();
      break;
    }
    const std::string partition(first->key.partition());
    open.assign(partition).append(first_key_after(until));
    if (first->key.bytes < open) {
      needed_.clear();
      const RankKey position{open, first->key.partition_size, static_cast<uint32_t>(open.size() - partition.size())};
      rows_.load_before(position, true, needed_);
      if (is_memory_denied()) return false;
      for (OverBlocks& blocks : blocks_) blocks.keep_between(partition, needed_.front().key.bytes, partition + '\xFF');
      if (!pruning_.erase_range(partition, needed_.front().chunk.key)) return false;
      rows_.trim_chunk(needed_.front());
      rows_.flush();
      if (needed_.size() > kPrunedFrameRowsMax) unpaid_rows_ += needed_.size();
    }
    next_partition_ = partition + '\xFF';  // no ascending key begins with this byte
    if (!pruning_.add_work()) return false;
  }
  epoch_visits_ = 0;
  return true;
}

}  // namespace weir::streams
