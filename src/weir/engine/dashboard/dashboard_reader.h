// Runs the queries of dashboards with the permissions of a viewer. It keeps no state: the caller remembers the version of each
// result, and a query runs only if its inputs have another version.
//
// Owner: Engine, on its shard.
//
// Invariants: the queries of one call take their snapshots in consecutive steps of the event loop, so those over the views of one
// unit see the same epoch.
#pragma once

#include "weir/engine/dashboard/dashboard_query.h"
#include "weir/engine/query/query_service.h"

namespace weir::engine {

class DashboardReader {
 public:
  DashboardReader(EngineContext& context, const ObjectStore& store, Privileges& privileges, CurrentReads deployment,
                  QueryService& queries)
      : context_(context), store_(store), privileges_(privileges), deployment_(deployment), queries_(queries) {}

  // Described in engine.h. The error of a query is part of its result.
  Task<Result<DashboardRows>> read(DashboardQuery query, auth::Caller caller, runtime::StopToken stop);

 private:
  struct Reading;  // the state of one call
  struct Run;      // one of its queries

  // Sets the dashboard and the catalog of `reading`.
  Task<Result<void>> find(Reading* reading);
  // The version of the inputs of each wanted query, and when they last changed.
  std::vector<PanelRows> changed_queries(const DashboardQuery& query, const sql::Dashboard& dashboard) const;
  Task<Result<void>> prepare(Reading* reading, Run* run);
  Task<Result<DashboardRows>> read_records(Reading* reading);
  static Task<void> execute(DashboardReader* self, Reading* reading, Run* run);

  EngineContext& context_;
  const ObjectStore& store_;
  Privileges& privileges_;
  const CurrentReads deployment_;
  QueryService& queries_;
};

}  // namespace weir::engine
