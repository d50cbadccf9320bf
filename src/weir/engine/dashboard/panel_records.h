// Reads the source records of one row of a panel, and reports why they may differ from it (docs/http.md, "Source records").
//
// Owner: one call of DashboardReader, on the engine's shard.
//
// Invariants: nothing is planned or reported until the caller is known to have READ on all that the panel is computed from.
#pragma once

#include "weir/engine/dashboard/dashboard_query.h"
#include "weir/engine/query/query_service.h"
#include "weir/sql/provenance/record_queries.h"

namespace weir::engine {

class PanelRecords {
 public:
  // `queries` is the prepared query of `panel`.
  PanelRecords(EngineContext& context, const ObjectStore& store, Privileges& privileges, CurrentStatus deployment,
               QueryService& service, PreparedQueries queries, sql::PreparedPanel panel)
      : context_(context),
        store_(store),
        privileges_(privileges),
        warnings_(context, store, privileges, deployment),
        service_(service),
        queries_(std::move(queries)),
        panel_(std::move(panel)) {}

  // Returns JSON. Errors: kTopicAuthorizationFailed; 57014 after `time_max`. Also propagates errors from planning and running.
  Task<Result<std::string>> read(DashboardQuery::Records wanted, Duration time_max);
  // Cancels read().
  const runtime::StopSource& stop() const { return stop_; }

 private:
  struct Found {
    sql::RecordQueries planned;
    std::vector<StatementResult> results = {};
  };

  Task<Result<std::string>> read_until_stopped(sql::SelectedRow row);
  Task<Result<Found>> find(const sql::SelectedRow* row);
  // Returns the topics of the sources, and adds a note for each that has lost records.
  Task<Result<std::vector<std::string>>> check_topics(sql::RecordQueries* planned);

  EngineContext& context_;
  const ObjectStore& store_;
  Privileges& privileges_;
  const ObjectWarnings warnings_;
  QueryService& service_;
  PreparedQueries queries_;
  sql::PreparedPanel panel_;
  runtime::StopSource stop_;
};

}  // namespace weir::engine
