// What a query needs of backtests. They are in a higher layer (backtest/query_backtest.h), because they run queries.
#pragma once

#include "weir/engine/prepared_queries.h"
#include "weir/engine/query/query_run.h"
#include "weir/sql/backtest.h"

namespace weir::engine {

class BacktestRunner {
 public:
  virtual ~BacktestRunner() = default;
  // `statement` is the only input of `query`, which is one of `queries`. Finishes that query.
  virtual Task<Result<void>> run(QueryRun* query, const sql::Backtest* statement, const PreparedQueries* queries,
                                 QueryControl* control) = 0;
};

}  // namespace weir::engine
