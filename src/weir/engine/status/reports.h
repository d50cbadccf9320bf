// The reports on objects and jobs, for SHOW, EXPLAIN, DESCRIBE and the HTTP API. Each has one source file.
#pragma once

#include <string>
#include <vector>

#include "weir/alert/firing/firing.h"
#include "weir/alert/firing/firing_filter.h"
#include "weir/engine/catalog/definitions.h"
#include "weir/engine/catalog/privileges.h"
#include "weir/engine/job/deployment_status.h"
#include "weir/engine/object_status.h"
#include "weir/engine/statement_result.h"
#include "weir/engine/view_warnings.h"
#include "weir/streams/step_statistics.h"

namespace weir::sql {
struct Object;
}

namespace weir::engine {

// --- event_time_report.cc ---
// Reports the watermarks of an object's sources, and what the firings of an alert wait for. Performs no I/O.

// The columns of SHOW WATERMARKS: those of weir.watermarks without is_stale.
columnar::Schema watermark_columns();
// Appends one row for each source of the object `name`.
void add_watermark_rows(const std::string& name, const streams::JobStatus& status, ViewRows& rows);

// Sets Firing::wait if the firing waits. `status` is that of its alert; no source is named unless `shows_sources`.
void explain_wait(alert::Firing& firing, const streams::JobStatus& status, bool shows_sources);
// The firings of a loaded alert, with their waits. Includes the entry for its waiting input if `filter` names that kind.
std::vector<alert::Firing> listed_firings(const DeploymentStatus& deployment, const std::string& alert, size_t limit,
                                          const alert::FiringFilter& filter, bool shows_sources);

// The columns and rows of SHOW WAITING FIRINGS.
columnar::Schema waiting_firing_columns();
void add_waiting_firing_row(const alert::Firing& firing, ViewRows& rows);

// --- job_listing.cc ---
// Lists the jobs and the sources with a connector, for SHOW JOBS, weir.jobs, GET /api/jobs and the metrics.
//
// Shard: runs on the engine's shard.

class Privileges;

// For DeploymentStatus::job_summaries(). `by_number` may have jobs without objects. `add_placement` gets the number, or 0 for a
// source.
std::vector<JobSummary> summarize_jobs(const DeploymentStatus& deployment, std::map<uint64_t, JobSummary> by_number,
                                       FunctionRef<void(uint64_t, JobSummary&)> add_placement);
// With replica counts. Omits the objects that the caller may not describe, and the jobs that have no others.
Task<JobSummaries> visible_jobs(EngineContext* context, CurrentStatus deployment, Privileges* privileges,
                                const auth::Caller* caller);

// The columns and rows of SHOW JOBS: those of weir.jobs without is_stale.
columnar::Schema job_columns();
ViewRows job_rows(const JobSummaries& summaries);

// --- object_flow.cc ---
// Describes what an object reads and writes, and the work and memory of its dataflow. Performs no I/O.

struct DataflowDefinition;

// Sets the names of the inputs and topics. They are empty if the object's definition is redacted.
void set_flow_names(ObjectFlow& flow, const sql::Object& object);
// Sets the figures of a dataflow whose job is open.
void set_flow_figures(ObjectFlow& flow, const DataflowDefinition& dataflow,
                      const std::vector<streams::StepStatistics>& statistics);

// --- step_report.cc ---
// Formats the steps of a running materialized view, sink or alert, for EXPLAIN and SHOW STATISTICS. Performs no I/O.

columnar::Schema statistics_columns();

// `statistics` is the result of Dataflow::statistics(). The steps of a dataflow that has released its state are shown with zeros.
std::vector<std::vector<columnar::Value>> statistics_rows(const DataflowDefinition& dataflow,
                                                          std::vector<streams::StepStatistics> statistics);
std::string explain_dataflow(const DataflowDefinition& dataflow, std::vector<streams::StepStatistics> statistics,
                             const sql::ExplainStyle& style, const sql::Catalog& catalog);

// --- version_report.cc ---
// Reports saved versions, edits from now on, and the sinks and alerts that wait for ACCEPT.

void add_waiting_warning(const Objects& objects, const ObjectEntry& entry, WarningSubject& subject);
// "a saved version from 2026-03-29 01:30:00+00, kept until ...". Names no object.
std::string saved_version_text(const Objects& objects, const ObjectEntry& saved);
// The text of DESCRIBE, followed by comments on the history of the object.
Task<std::string> with_versions(const DeploymentStatus* deployment, Privileges* privileges, const sql::TextResult* description,
                                const auth::Caller* caller);

// --- warning_report.cc ---
// The result of SHOW WARNINGS. Performs no I/O.

columnar::Schema warning_columns();
// One row for each ID, or two if only some of its objects have acknowledged it. Open warnings come first.
ViewRows warning_rows(std::vector<Warning> warnings);

}  // namespace weir::engine
