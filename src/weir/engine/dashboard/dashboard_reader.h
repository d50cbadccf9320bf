// Runs the queries of dashboards with the permissions of a viewer. The caller remembers the version of each
// result, and a query runs only if its inputs have another version.
//
// Owner: Engine, on its shard.
//
// Invariants: the queries of one call take their snapshots in consecutive steps of the event loop, so those over the views of one
// unit see the same epoch.
#pragma once

#include "weir/engine/dashboard/dashboard_query.h"
#include "weir/engine/query/query_service.h"
#include "weir/sql/dashboard.h"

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
  std::vector<std::string> topics_of(const sql::Dashboard::Query& query) const;
  // Updates `offsets_` for the wanted queries.
  Task<void> read_offsets(const DashboardQuery* query, runtime::StopToken stop);
  // Changes with the offsets and warnings of the query's sources, and with the caller's permissions. Nullopt if any is unknown.
  std::optional<uint64_t> sources_version(const sql::Dashboard::Query& query, const auth::Caller& caller) const;
  // The version of the inputs of each wanted query, and when they last changed.
  std::vector<PanelRows> changed_queries(const DashboardQuery& query, const sql::Dashboard& dashboard,
                                         const auth::Caller& caller) const;
  Task<Result<void>> prepare(Reading* reading, Run* run);
  Task<Result<DashboardRows>> read_records(Reading* reading);
  static Task<void> execute(DashboardReader* self, Reading* reading, Run* run);

  EngineContext& context_;
  const ObjectStore& store_;
  Privileges& privileges_;
  const CurrentReads deployment_;
  QueryService& queries_;
  const rpc::Lane lane_ = context_.cluster.own_lane();
  std::map<std::string, StableRange> offsets_;  // by topic
};

}  // namespace weir::engine
