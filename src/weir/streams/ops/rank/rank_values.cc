#include "weir/streams/ops/rank/rank_values.h"

#include <algorithm>
#include <optional>

#include "weir/base/memory_charge.h"
#include "weir/columnar/row.h"
#include "weir/streams/ops/key_list.h"
#include "weir/streams/ops/rank/rank_frame.h"

namespace weir::streams {

using columnar::Batch;

namespace {

using Kind = RankFunction::Kind;

// The frames of the rows of a partition, which must be requested in order.
class PartitionFrames {
 public:
  PartitionFrames(const RankFunction::Frame& frame, const RankedPartition& partition, std::span<const columnar::SortKey> order)
      : frame_(frame), partition_(partition) {
    if (frame.begin_offset == nullptr && frame.end_offset == nullptr) return;
    const columnar::SortKey& by = order.front();
    for (const Batch& batch : partition.batches) {
      RowErrors none;  // the operator has skipped the rows whose keys fail
      const ColumnPtr values = by.value->evaluate(batch, nullptr, none);
      for (uint32_t row = 0; row < batch.rows; ++row) {
        append_ordered_key(orders_.next(), *values, row, by.order);
        orders_.keep();
      }
      if (frame.begin_offset != nullptr) RangeBound(by, frame.begin_offset).append_keys(values, begins_);
      if (frame.end_offset != nullptr) RangeBound(by, frame.end_offset).append_keys(values, ends_);
    }
  }

  RowRange of(size_t row) {
    const size_t rows = partition_.rows();
    if (frame_.counts_rows) return rows_frame(frame_, row, {0, rows});
    if (frame_.begin_offset != nullptr) {
      while (last_.begin < rows && orders_[last_.begin] < begins_[row]) ++last_.begin;
    } else {
      last_.begin = frame_.begin ? partition_.peers_begin[row] : 0;
    }
    if (frame_.end_offset != nullptr) {
      while (last_.end < rows && orders_[last_.end] <= ends_[row]) ++last_.end;
    } else {
      last_.end = frame_.end ? partition_.peers_end[row] : rows;
    }
    return {last_.begin, std::max(last_.begin, last_.end)};
  }

 private:
  const RankFunction::Frame& frame_;
  const RankedPartition& partition_;
  // For RANGE with an offset: the keys of ORDER BY and of the bounds, by row.
  KeyList orders_;
  KeyList begins_;
  KeyList ends_;
  RowRange last_;
};

// Locates rows by their index in the partition.
class RowLocator {
 public:
  explicit RowLocator(const RankedPartition& partition) : partition_(partition) {
    for (const Batch& batch : partition.batches) {
      begins_.push_back(end_);
      end_ += batch.rows;
    }
  }
  size_t batch_of(size_t row) const { return static_cast<size_t>(std::ranges::upper_bound(begins_, row) - begins_.begin()) - 1; }
  size_t begin_of(size_t batch) const { return begins_[batch]; }
  void add_value(size_t row, size_t column, ColumnBuilder& into) const {
    const size_t batch = batch_of(row);
    into.add_from(*partition_.batches[batch].columns[column], static_cast<uint32_t>(row - begins_[batch]));
  }

 private:
  const RankedPartition& partition_;
  std::vector<size_t> begins_;
  size_t end_ = 0;
};

// An aggregate over a sliding frame, updated with the rows that enter and leave it.
class SlidingAggregate {
 public:
  SlidingAggregate(const RankFunction& function, const RankedPartition& partition, const RowLocator& locator)
      : function_(function), partition_(partition), locator_(locator), aggregate_(function) {}

  void move_to(RowRange frame) {
    add(std::max(seen_.end, frame.begin), frame.end, 1);
    add(seen_.begin, std::min(frame.begin, seen_.end), -1);
    seen_ = frame;
  }
  void finish(ColumnBuilder& into, RowErrors& errors) const { aggregate_.finish(into, errors); }

 private:
  void add(size_t begin, size_t end, int64_t weight) {
    while (begin < end) {
      const size_t batch = locator_.batch_of(begin);
      const size_t first = locator_.begin_of(batch);
      const size_t stop = std::min<size_t>(end, first + partition_.batches[batch].rows);
      const ColumnPtr values = function_.argument ? partition_.batches[batch].columns[*function_.argument] : nullptr;
      aggregate_.add(values, {begin - first, stop - first}, weight);
      begin = stop;
    }
  }

  const RankFunction& function_;
  const RankedPartition& partition_;
  const RowLocator& locator_;
  FrameAggregate aggregate_;
  RowRange seen_;
};

int64_t tile_of(size_t row, size_t rows, int64_t tiles) {
  const auto count = static_cast<int64_t>(rows);
  const int64_t small = count / tiles;
  const int64_t large = count % tiles;  // this many buckets have one extra row
  const auto at = static_cast<int64_t>(row);
  if (at < large * (small + 1)) return at / (small + 1) + 1;
  return large + (at - large * (small + 1)) / small + 1;
}

void add_lag_lead(const RankFunction& function, const RowLocator& locator, size_t row, size_t rows, ColumnBuilder& into) {
  const int64_t other = static_cast<int64_t>(row) + function.offset;
  if (other >= 0 && other < static_cast<int64_t>(rows))
    return locator.add_value(static_cast<size_t>(other), *function.argument, into);
  function.otherwise ? locator.add_value(row, *function.otherwise, into) : into.add_null();
}

void add_nth(const RankFunction& function, const RowLocator& locator, RowRange frame, ColumnBuilder& into) {
  const std::optional<size_t> row = nth_row(frame, function.offset);
  row ? locator.add_value(*row, *function.argument, into) : into.add_null();
}

}  // namespace

std::vector<ColumnPtr> values_of(const RankFunction& function, const RankedPartition& partition,
                                 std::span<const columnar::SortKey> order, RowErrors& errors) {
  const RowLocator locator(partition);
  PartitionFrames frames(function.frame, partition, order);
  const size_t rows = partition.rows();
  std::optional<SlidingAggregate> aggregate;
  if (function.kind == Kind::kAggregate) aggregate.emplace(function, partition, locator);
  std::vector<ColumnPtr> columns;
  int64_t dense = 0;
  size_t row = 0;
  for (const Batch& batch : partition.batches) {
    ColumnBuilder into(function.type);
    into.reserve(batch.rows);
    // One wide value may be repeated for every row.
    size_t charged_bytes = 0;
    bool is_denied = !charge_memory(sizeof(int64_t), batch.rows);
    for (uint32_t i = 0; i < batch.rows; ++i, ++row) {
      if (into.heap_bytes() > charged_bytes) {
        is_denied = !charge_memory(into.heap_bytes() - charged_bytes);
        charged_bytes = into.heap_bytes();
      }
      if (is_denied) {
        into.add_null();
        continue;
      }
      const size_t peers = partition.peers_begin[row];
      if (peers == row) ++dense;
      switch (function.kind) {
        case Kind::kRowNumber: into.add(static_cast<int64_t>(row) + 1); break;
        case Kind::kRank: into.add(static_cast<int64_t>(peers) + 1); break;
        case Kind::kDenseRank: into.add(dense); break;
        case Kind::kPercentRank: into.add(rows == 1 ? 0.0 : static_cast<double>(peers) / static_cast<double>(rows - 1)); break;
        case Kind::kCumeDist: into.add(static_cast<double>(partition.peers_end[row]) / static_cast<double>(rows)); break;
        case Kind::kNtile: into.add(static_cast<int32_t>(tile_of(row, rows, function.offset))); break;
        case Kind::kLagLead: add_lag_lead(function, locator, row, rows, into); break;
        case Kind::kNthValue: add_nth(function, locator, frames.of(row), into); break;
        case Kind::kAggregate:
          aggregate->move_to(frames.of(row));
          aggregate->finish(into, errors);
          break;
      }
    }
    columns.push_back(into.finish());
  }
  return columns;
}

}  // namespace weir::streams
