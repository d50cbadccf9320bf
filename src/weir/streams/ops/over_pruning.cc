#include "weir/streams/ops/over_pruning.h"

#include <algorithm>

#include "weir/base/memory_charge.h"
#include "weir/columnar/row.h"
#include "weir/streams/ops/event_time.h"

namespace weir::streams {
namespace {

// The rows that one step erases, plus the partitions that it visits.
constexpr size_t kPrunedPerStep = 4096;
// The partitions that an epoch visits: a base amount, plus an amount per change.
constexpr size_t kPrunedPartitions = 64;
constexpr size_t kPrunedPartitionsPerChange = 2;
// A pass begins when event time has advanced by this fraction of the delay, and at least by a second.
constexpr int64_t kPruningPassesPerDelay = 8;
constexpr int64_t kPruningIntervalUsMin = 1'000'000;

// Appends the key of the first time after `until`.
void append_open_time(std::string& key, TimestampUs until) {
  append_key(key, columnar::Value{{columnar::TypeKind::kTimestamptz}, until + 1});
}

}  // namespace

bool OverPruning::run(TimestampUs watermark, size_t changes) {
  step_work_ = 0;
  switch (closing_.kind) {
    case RankClosing::Kind::kNever: break;
    case RankClosing::Kind::kPartition: return prune_closed_partitions(watermark);
    case RankClosing::Kind::kOrder: return prune_by_order(watermark, changes);
  }
  return true;
}

bool OverPruning::prune_closed_partitions(TimestampUs watermark) {
  const TimestampUs until = input_.advance(watermark, std::nullopt);
  if (until == kNoTime) return true;
  std::string end;
  append_open_time(end, until);
  return erase_range({}, end);
}

bool OverPruning::prune_by_order(TimestampUs watermark, size_t changes) {
  const TimestampUs until = input_.advance(watermark, std::nullopt);
  if (!next_partition_) {
    const int64_t interval_us = std::max(closing_.delay_us / kPruningPassesPerDelay, kPruningIntervalUsMin);
    if (until == kNoTime || until < shifted_time(pass_until_, interval_us)) return true;
    pass_until_ = until;
    next_partition_.emplace();
  }
  std::string open;  // the smallest key that a change to the partition can have
  for (; epoch_visits_ < kPrunedPartitions + kPrunedPartitionsPerChange * changes; ++epoch_visits_) {
    std::optional<OverRow> first;
    rows_.scan({}, *next_partition_, [&](const OverRow& row) {
      first = row;
      return false;
    });
    if (!first) {
      next_partition_.reset();
      break;
    }
    const std::string partition(first->key.partition());
    open = partition;
    append_open_time(open, until);
    if (first->key.bytes < open) {
      needed_.clear();
      const RankKey position{open, first->key.partition_size, static_cast<uint32_t>(open.size() - partition.size())};
      rows_.load_before(position, true, needed_);
      if (is_memory_denied() || !erase_range(partition, needed_.front().key.bytes)) return false;
    }
    next_partition_ = partition + '\xFF';  // no ascending key begins with this byte
    if (++step_work_ >= kPrunedPerStep) return false;
  }
  epoch_visits_ = 0;
  return true;
}

bool OverPruning::erase_range(std::string_view begin, std::string_view end) {
  erased_.clear();
  rows_.table().scan(begin, [&](std::string_view key, std::string_view) {
    if (key >= end) return false;
    erased_.next() += key;
    erased_.keep();
    return ++step_work_ < kPrunedPerStep;
  });
  for (size_t i = 0; i < erased_.size(); ++i) rows_.table().erase(erased_[i]);
  return step_work_ < kPrunedPerStep;
}

}  // namespace weir::streams
