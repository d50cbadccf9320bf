// BACKTEST ALERT: runs the dataflow of an alert over the retained records, and feeds its report to the query.
//
// Owner: Engine, on its shard. It has no state of its own.
#pragma once

#include "weir/engine/backtest/start_count.h"
#include "weir/engine/catalog/privileges.h"
#include "weir/engine/query/backtest_runner.h"

namespace weir::engine {

class QueryService;

class Backtests final : public BacktestRunner {
 public:
  Backtests(EngineContext& context, const ObjectStore& store, Privileges& privileges)
      : context_(context), store_(store), privileges_(privileges) {}

  Task<Result<void>> run(QueryRun* query, const sql::Backtest* statement, const PreparedQueries* queries,
                         QueryControl* control) override;
  // Runs an alert as it would start now: by the records' timestamps, and with old firings missed.
  Task<Result<StartCount>> count_start(const DataflowDefinition* dataflow, QueryService* queries, RequestPtr request,
                                       QueryControl* control);

 private:
  EngineContext& context_;
  const ObjectStore& store_;
  Privileges& privileges_;
};

}  // namespace weir::engine
