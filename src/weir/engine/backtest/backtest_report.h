// The result of a backtest: a row with the totals, then one row for each message and for each firing without a message
// (docs/alerts.md, "Backtests"). Performs no I/O.
//
// Invariants: the totals cover the whole period, also if the list is truncated.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "weir/alert/firing/firing_observer.h"
#include "weir/columnar/batch.h"
#include "weir/engine/warnings.h"
#include "weir/sql/backtest.h"
#include "weir/streams/dropped_rows.h"

namespace weir::engine {

// What a backtest has read. Times are event times.
struct BacktestExtent {
  bool has_records = false;
  columnar::TimestampUs first_event = 0;
  columnar::TimestampUs last_event = 0;
  columnar::TimestampUs end = 0;
  uint64_t records = 0;
  streams::DroppedRowCounts dropped;
  std::string order_by = {};  // the columns that replaced the timestamps of the records
};

class BacktestReport final : public alert::FiringObserver {
 public:
  // `statement` outlives this object. `key` holds the key columns of the alert.
  BacktestReport(const sql::Backtest& statement, std::vector<size_t> key, bool hides_secrets);

  void on_outcome(alert::Firing firing, const std::vector<alert::Delivery>& deliveries) override;
  // Records that a partition of `topic` has lost the records before the timestamp `first_retained`; INT64_MAX for all of them.
  void on_deleted_records(const std::string& topic, columnar::TimestampUs first_retained);
  size_t bytes() const { return bytes_; }

  // Returns the rows. Call it once, and then warnings().
  std::vector<columnar::Batch> finish(const BacktestExtent& extent);
  const Warnings& warnings() const { return warnings_; }

 private:
  void add_row(const alert::Firing& firing, std::string_view state, const alert::Message* message);
  void add_warnings(const BacktestExtent& extent);

  const sql::Backtest& statement_;
  std::vector<size_t> key_;
  bool hides_secrets_;
  columnar::BatchBuilder builder_;
  std::vector<columnar::Batch> batches_;
  size_t bytes_ = 0;
  std::map<std::string, columnar::TimestampUs> first_retained_;  // by topic
  Warnings warnings_;
  uint64_t rows_ = 0;  // including those beyond the limit
  uint64_t firings_ = 0;
  uint64_t emails_ = 0;
  uint64_t webhooks_ = 0;
  uint64_t failed_ = 0;
  uint64_t cancelled_ = 0;
  uint64_t suppressed_ = 0;
};

}  // namespace weir::engine
