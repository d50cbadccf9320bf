// Tells how many messages the alerts that a text creates send at once (docs/alerts.md, "Messages at the start"). It runs their
// dataflows as a query, after the DDL lock has been released.
//
// Errors: none. The notice says why an alert could not be counted.
#pragma once

#include <vector>

#include "weir/engine/backtest/query_backtest.h"
#include "weir/engine/query/query_service.h"

namespace weir::engine {

struct StartForecast {
  EngineContext& context;
  CurrentReads deployment;
  QueryService& queries;
  Backtests& backtests;
  RequestPtr request;
  bool is_dry_run = false;
};

// Adds to the notices and the changes of `result`.
Task<void> forecast_starts(StartForecast parts, const std::vector<DataflowDefinition>* alerts, StatementResult* result);

}  // namespace weir::engine
