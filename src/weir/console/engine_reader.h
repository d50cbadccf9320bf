// The console's read-only interface to the engine, which runs on another shard or in another process. Every result is a value of
// bounded size.
//
// Owner: the node.
//
// Shard: runs on the HTTP server's shard.
//
// Errors: propagates errors from engine::Engine. Returns kUnavailable while the engine is not running.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/dashboard/dashboard_query.h"
#include "weir/engine/engine.h"
#include "weir/engine/job_summary.h"
#include "weir/engine/object_status.h"

namespace weir::console {

class EngineReader {
 public:
  virtual ~EngineReader() = default;

  virtual Task<Result<std::vector<engine::ObjectStatus>>> objects() = 0;
  virtual Task<Result<engine::JobSummaries>> jobs() = 0;
  // Runs all queries in one step of the engine, so views of one unit are consistent. Each query has its own result.
  virtual Task<std::vector<Result<engine::ViewRows>>> read(std::vector<engine::Engine::ReadQuery> queries) = 0;
  virtual Task<Result<engine::DashboardRows>> read_dashboard(engine::DashboardQuery query, runtime::StopToken stop) = 0;
  // Waits for a visible change after change number `change`, and returns the new number. Errors: kDeadlineExceeded.
  virtual Task<Result<uint64_t>> changed(uint64_t change, Duration within) = 0;
  // A caller holds the result while it follows changes, so its use count tells how many do. Null if they are not counted.
  virtual std::shared_ptr<const void> watcher_token() const { return nullptr; }
  // Returns firings, newest first. An empty `alert` selects all alerts. Message bodies may be omitted.
  virtual Task<Result<std::vector<alert::Firing>>> firings(std::string alert, size_t limit, alert::FiringFilter filter) = 0;
  virtual Task<Result<alert::Firing>> firing(uint64_t id) = 0;
  virtual Task<Result<std::vector<engine::AlertPeriods>>> periods(engine::PeriodQuery query) = 0;
};

}  // namespace weir::console
