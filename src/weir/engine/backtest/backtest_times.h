// Gives the records of an uploaded file their own times in a backtest (docs/alerts.md, "Backtests of files"). Performs no I/O.
//
// Owner: the dataflow of the backtest, which has one for each source.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/batch.h"
#include "weir/streams/plan.h"

namespace weir::engine {

class BacktestTimes {
 public:
  // `plan` has no views. `column` is the argument of ORDER BY; if it is empty, the plan and the first records decide.
  // `zone` applies to dates and to timestamps without a time zone; empty for UTC.
  BacktestTimes(const streams::SourceDefinition& source, const streams::PlanNode& plan, std::string_view column,
                const std::string& zone);

  // Returns `rows` with their own times as _timestamp if is_used(). A record without a time follows the record before it.
  columnar::Batch apply(columnar::Batch rows);
  bool is_used() const { return previous_.has_value(); }
  bool reads_column(size_t column) const;
  // The first column that the times are computed from. Requires is_used().
  const std::string& name() const { return candidates_.front().name; }

 private:
  struct Candidate {
    columnar::ExpressionPtr time;  // a timestamptz over the source
    std::string name;
  };
  void choose(const columnar::Batch& rows);

  std::vector<Candidate> candidates_;  // the best first; at most one remains after the first records
  size_t stamp_column_;
  bool is_requested_;
  std::optional<columnar::TimestampUs> previous_;
};

}  // namespace weir::engine
