// The rows of partial matches, and the values that DEFINE and MEASURES compute from them.
//
// Owner: the operator of a kMatch step, which lists table() among its tables.
//
// Format: (partition key, row number) -> row (rank_row.h). The matches of a partition share its rows.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/streams/ops/aggregate/accumulator.h"
#include "weir/streams/ops/rank/rank_row.h"
#include "weir/streams/row_pattern.h"

namespace weir::streams {

struct PartialMatch {
  uint64_t start = 0;            // the number of its first row
  TimestampUs deadline = 0;      // the latest time of a row that it accepts
  std::vector<uint64_t> counts;  // of the rows of each variable, up to the current one
  bool is_complete = false;

  // The numbers of the rows of a variable, or of all rows, as a half-open range.
  std::pair<uint64_t, uint64_t> rows_of(std::optional<size_t> variable) const;
};

class MatchRows {
 public:
  MatchRows(const PlanNode& step, std::string name);

  // The other calls refer to this partition.
  void select(std::string_view partition);
  void put(uint64_t number, std::string_view row) { table_.put(key_of(number), row); }
  void erase(uint64_t number) { table_.erase(key_of(number)); }
  // A column for each of `values`, which outlive this object, and a row for each of `matches`.
  columnar::Batch evaluate(const std::vector<PatternValue>& values, std::span<const PartialMatch> matches, RowErrors& errors);

  uint64_t take_read_count() { return std::exchange(read_count_, 0); }
  Table& table() { return table_; }

 private:
  std::string_view key_of(uint64_t number);
  size_t read(uint64_t number);
  columnar::Batch take_read_rows();
  ColumnPtr navigate(const PatternValue& value, std::span<const PartialMatch> matches, RowErrors& errors);
  ColumnPtr aggregate(const columnar::Aggregate& function, std::optional<size_t> variable, std::span<const PartialMatch> matches,
                      RowErrors& errors);
  void accumulate(const columnar::Aggregate& function, uint64_t begin, uint64_t end, const GroupStates& state, RowErrors& errors);

  Table table_;
  RankRowCodec codec_;
  std::optional<size_t> position_column_;
  columnar::BatchBuilder read_rows_;
  ColumnBuilder read_numbers_{{columnar::TypeKind::kBigint}};
  std::map<const columnar::Aggregate*, AccumulatorPtr> accumulators_;  // they are empty between calls
  std::string key_;
  size_t partition_size_ = 0;
  uint64_t read_count_ = 0;
};

}  // namespace weir::streams
