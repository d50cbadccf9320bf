#include "weir/console/engine_routes.h"

#include "weir/codec/json_writer.h"
#include "weir/console/json.h"
#include "weir/console/lists/list_rows.h"
#include "weir/http/json_response.h"

namespace weir::console {

engine::ViewRows rows_of_jobs(const engine::JobSummaries& summaries) {
  ListRows rows({"job", "objects", "state", "owner", "standbys", "preferred_owner", "lag_records", "standby_lag_records",
                 "state_bytes", "replicas", "in_sync_replicas", "reason", "wants_standby"});
  const auto array = [](const std::vector<std::string>& names) { return codec::JsonWriter().array(names).take(); };
  for (const engine::JobSummary& job : summaries.jobs) {
    rows.text(job.job).json(array(job.objects)).text(job.state).text_or_null(job.owner).json(array(job.standbys));
    rows.text_or_null(job.preferred_owner);
    for (const int64_t number : {job.lag_records, job.standby_lag_records, job.state_bytes, job.replicas, job.in_sync_replicas})
      rows.integer_or_null(number);
    rows.text_or_null(job.reason).json(job.wants_standby ? "true" : "false");
  }
  engine::ViewRows found = std::move(rows).take();
  found.warnings = summaries.warnings;
  return found;
}

void JobRoutes::add_routes(http::Router& router) { router.add("GET", "/api/jobs", *this, &JobRoutes::list); }

Task<http::Response> JobRoutes::list(http::Request /*request*/) {
  const Result<engine::JobSummaries> summaries = co_await engine_.jobs();
  if (!summaries) co_return http::json_error(summaries.error());
  const engine::ViewRows found = rows_of_jobs(*summaries);
  RowWriter writer(found.schema);
  codec::JsonWriter json;
  json.begin_object().field("shared", summaries->is_shared).field("connected", summaries->is_connected);
  json.field("catalog_failed", summaries->has_catalog_failure)
      .field("warning", null_if_empty(engine::warnings_text(summaries->warnings)));
  json.key("jobs").begin_array();
  for (const std::vector<columnar::Value>& row : found.rows) {
    std::string line = "\n";
    writer.add(line, row);
    json.raw(line);
  }
  co_return http::json_response(json.end_array().end_object().take());
}

}  // namespace weir::console
