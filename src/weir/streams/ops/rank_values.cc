#include "weir/streams/ops/rank_values.h"

#include <algorithm>

#include "weir/base/assert.h"
#include "weir/base/memory_charge.h"
#include "weir/streams/ops/accumulator.h"

namespace weir::streams {

using columnar::Batch;
using columnar::Column;

namespace {

using Kind = RankFunction::Kind;

struct RowRange {
  size_t begin;
  size_t end;
};

// The window frame of row `row`.
RowRange frame_of(const RankFunction::Frame& frame, const RankedPartition& partition, size_t row) {
  const auto rows = static_cast<int64_t>(partition.rows());
  if (!frame.counts_rows) {
    return {frame.begin ? partition.peers_begin[row] : 0, frame.end ? partition.peers_end[row] : partition.rows()};
  }
  const auto at = static_cast<int64_t>(row);
  // A frame offset may be any bigint.
  const int64_t begin = frame.begin ? std::clamp<int64_t>(at + std::min(*frame.begin, rows), 0, rows) : 0;
  const int64_t end = frame.end ? std::clamp<int64_t>(at + std::min(*frame.end, rows) + 1, begin, rows) : rows;
  return {static_cast<size_t>(begin), static_cast<size_t>(end)};
}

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
      : function_(function),
        partition_(partition),
        locator_(locator),
        accumulator_(
            make_accumulator(*function.aggregate, {.offset = 0, .is_append_only = !function.frame.begin, .table = "values"})),
        state_(accumulator_->size() + 1) {}

  void move_to(RowRange frame) {
    add(std::max(seen_.end, frame.begin), frame.end, 1);
    add(seen_.begin, std::min(frame.begin, seen_.end), -1);
    seen_ = frame;
  }
  void finish(ColumnBuilder& into, RowErrors& errors) const { accumulator_->finish(states(), into, errors); }

 private:
  GroupStates states() const { return {std::span(&kKey, 1), std::span(&state_begin_, 1)}; }

  void add(size_t begin, size_t end, int64_t weight) {
    while (begin < end) {
      const size_t batch = locator_.batch_of(begin);
      const size_t first = locator_.begin_of(batch);
      const size_t stop = std::min<size_t>(end, first + partition_.batches[batch].rows);
      const ColumnPtr values = function_.argument ? partition_.batches[batch].columns[*function_.argument] : nullptr;
      std::vector<uint32_t> rows;
      for (; begin < stop; ++begin) {
        const auto row = static_cast<uint32_t>(begin - first);
        if (values == nullptr || !values->is_null(row)) rows.push_back(row);
      }
      if (rows.empty()) continue;
      const std::vector<int64_t> weights(rows.size(), weight);
      const std::vector<uint32_t> groups(rows.size(), 0);
      accumulator_->add(values, {rows, weights, groups}, states());
    }
  }

  static constexpr std::string_view kKey = "";
  const RankFunction& function_;
  const RankedPartition& partition_;
  const RowLocator& locator_;
  AccumulatorPtr accumulator_;
  std::vector<char> state_;
  char* state_begin_ = state_.data();
  RowRange seen_{0, 0};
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
  const auto begin = static_cast<int64_t>(frame.begin);
  const auto end = static_cast<int64_t>(frame.end);
  const int64_t row = function.offset > 0 ? begin + function.offset - 1 : end + function.offset;
  if (row < begin || row >= end) return into.add_null();
  locator.add_value(static_cast<size_t>(row), *function.argument, into);
}

}  // namespace

std::vector<ColumnPtr> values_of(const RankFunction& function, const RankedPartition& partition, RowErrors& errors) {
  const RowLocator locator(partition);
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
        case Kind::kNthValue: add_nth(function, locator, frame_of(function.frame, partition, row), into); break;
        case Kind::kAggregate:
          aggregate->move_to(frame_of(function.frame, partition, row));
          aggregate->finish(into, errors);
          break;
      }
    }
    columns.push_back(into.finish());
  }
  return columns;
}

}  // namespace weir::streams
