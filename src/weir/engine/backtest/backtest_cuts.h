// The cuts (streams/cut.h) of a source's retained checkpoints. Moves the rows of its tables to the tick of their cut, so that a
// backtest sees no part of a transaction or a snapshot. Performs no I/O.
//
// Owner: the backtest, for each source with captured tables.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/connect/source_connector.h"
#include "weir/streams/cut.h"
#include "weir/streams/frontier.h"
#include "weir/streams/plan.h"

namespace weir::engine {

class BacktestCuts final : public connect::CommittedRecords::Visitor {
 public:
  // A cut is used only if the columns that `plan` reads are complete in all added tables.
  void add_table(const streams::SourceDefinition& table, const streams::PlanNode& plan);
  // Takes the next checkpoint.
  void on_record(std::string_view key, std::optional<std::string_view> value) override;

  // Also removes the rows after the last cut. Changes nothing for a table that was not added.
  columnar::Batch at_cuts(const streams::SourceDefinition& table, columnar::Batch rows);
  // Whether a row has kept its own time, because it is older than the retained checkpoints.
  bool has_rows_without_cut() const { return has_rows_without_cut_; }

 private:
  // The last cut of a tick.
  struct TickEnd {
    Offset end;
    columnar::TimestampUs time;
  };
  struct CapturedTable {
    std::vector<columnar::Field> columns;
    Uuid topic_id;
    Offset unknown_until = Offset(0);  // earlier cuts may have been compacted
    std::vector<TickEnd> ticks;
    columnar::TimestampUs last_time = streams::kNoTime;
  };
  bool is_complete(const streams::Cut& cut) const;

  std::map<std::string, CapturedTable> tables_;  // by topic
  bool has_cut_ = false;
  bool has_rows_without_cut_ = false;
};

}  // namespace weir::engine
