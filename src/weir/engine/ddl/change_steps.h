// The steps that DdlExecutor runs before and after it stores a change. Each has one source file.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/engine/catalog/change_plan.h"
#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/catalog/object_store.h"
#include "weir/engine/catalog/objects_file.h"
#include "weir/engine/context.h"
#include "weir/engine/job/deployment.h"
#include "weir/engine/job/deployment_status.h"
#include "weir/engine/statement_result.h"
#include "weir/engine/system/firing_source.h"
#include "weir/engine/warnings.h"
#include "weir/sql/prepare.h"

namespace weir::engine {

// --- alert_silences.cc ---
// Applies ALTER ALERT ... SILENCE, UNSILENCE and WITHDRAW to the stored objects. Performs no I/O.

// Also discards the expired silences of the alerts that the statements name. Errors: 22023 for an end in the past or too far in
// the future; 42704 if UNSILENCE WHERE finds no silence; 54000 for too many silences.
Result<void> apply_silences(const std::vector<sql::Prepared>& prepared, const std::string& user, int64_t now_us,
                            ObjectsFile& file);
// Checks the firings that WITHDRAW FIRING names, if this node has those of the alert. Errors: 42704 for an unknown firing; 55000
// for one that is neither pending, queued nor withdrawn.
Result<void> check_withdrawn_firings(const std::vector<sql::Prepared>& prepared, const FiringSource& firings);

// --- change_description.cc ---
// Describes what an edit does to the history of each object, and to the systems that it writes to. Performs no I/O.

// Sets ObjectChange::rows_max from the current sizes of the views.
void estimate_affected_rows(const DeploymentStatus& deployment, std::vector<ObjectChange>& changes);
// Sets ObjectChange::description, and adds the warnings and notices.
void describe_changes(const ChangePlan& plan, bool is_dry_run, StatementResult& result);
// Empty unless a change that is not among `visible` has an effect outside Weir.
std::string hidden_effects_warning(const std::vector<ObjectChange>& all, const std::vector<ObjectChange>& visible);
// Whether ExecuteOptions::is_strict rejects the change. `dropped` has the objects that the text drops explicitly.
bool is_rejected_if_strict(const Objects& before, const ObjectChange& change, const Names& dropped);
// The error for these changes, which may be none if the caller may not see them.
Error strict_error(const std::vector<ObjectChange>& rejected);

// --- change_report.cc ---
// Reports the effects of a DDL script in addition to its command tags: the list of changes, and warnings. Performs no I/O.

// `results` has one entry for each element of `prepared`. If it is empty, one entry is added.
void report_change(const ChangePlan& plan, const std::vector<sql::Prepared>& prepared, const ExecuteOptions& options,
                   std::vector<StatementResult>& results);

// Warns of the objects that each statement stops. `visible` has the same statements, prepared against the caller's catalog.
void report_forced_drops(const std::vector<sql::Prepared>& statements, const std::vector<sql::Prepared>& visible,
                         std::vector<StatementResult>& results);

// The end of an error about hidden dependents. Empty unless a statement is a DROP.
std::string_view force_hint(const std::vector<sql::Prepared>& statements);

// --- created_topics.cc ---
// Creates the missing topics of new tables and sinks, and those for dead letters and late records.

// `results` has one element for each statement that is not implicit, and receives the warnings.
Task<Result<void>> create_topics_of(EngineContext* context, const std::vector<sql::Prepared>* statements,
                                    std::vector<StatementResult>* results);

// --- edit_inputs.cc ---
// Reads what the plan of an edit must know about topics and running dataflows.
//
// Shard: the engine's, under the DDL lock.

// Calls plan_change() until it has all facts. Errors: those of plan_change(); 55000 if it defines an object during a rolling
// upgrade.
Task<Result<ChangePlan>> plan_edit(EngineContext* context, Deployment* deployment, const RemainingObjects* rest,
                                   const Names* defined, EditRequest edit, const Request* request);
// Notes where the new dataflows begin to read. An offset that cannot be read stays 0, so that a later edit assumes the worst.
Task<void> record_first_offsets(EngineContext* context, ChangePlan* plan);

// --- missing_fields.cc ---
// Compares the columns of new JSON sources with the latest records of their topics, because a misspelled column is NULL.

// Adds notices to `results`, which has an entry for each of `prepared`. Omits topics that cannot be read promptly.
// The notices name fields, so the caller must have been authorized to create the sources.
Task<void> report_missing_fields(EngineContext* context, const ObjectStore* store, const ChangePlan* plan,
                                 const std::vector<sql::Prepared>* prepared, std::vector<StatementResult>* results);

// --- new_alerts.cc ---
// Checks and lists the alerts that a change creates. Performs no I/O.

// Ten random hexadecimal digits, or 0 if no statement creates an alert.
uint64_t new_message_tag(const std::vector<sql::Prepared>& prepared, runtime::Environment& env);
// An alert that is stored already stays valid, even if a later release would reject its notifications.
Result<void> check_new_alerts(const ChangePlan& plan, const Objects& before, std::string_view console_url);
// Rejects ChangePlan::unaccepted_alerts.
Result<void> check_alert_losses(const ChangePlan& plan);
std::vector<DataflowDefinition> new_notifying_alerts(const ChangePlan& plan);

// --- recovered_outputs.cc ---
// Recognizes a new sink whose topic came from another cluster without the state of the sink that had written it.

// Rejects a sink without a key that `plan` creates and that would write those rows again. With `is_accepted`, only warns.
Task<Result<void>> check_recovered_outputs(EngineContext* context, const Objects* before, const ChangePlan* plan,
                                           bool is_accepted, Warnings* warnings);

// --- sink_schemas.cc ---
// Registers the schemas of the sinks that a DDL statement creates or changes, so that an incompatible schema fails the statement.

// Appends a line to `warnings` for each sink whose registry is unavailable; that sink registers its schemas later. Errors:
// kInvalidArgument if a registry rejects a schema.
Task<Result<void>> register_sink_schemas(EngineContext* context, const ChangePlan* plan, Warnings* warnings);

// --- table_changes.cc ---
// Checks the planned effect of ALTER TABLE and of indexes on tables. No I/O.

// Errors: 0A000 if a reader of an altered table would lose its state, or if a file alters its own table.
Result<void> check_table_changes(const DdlChange& change);

}  // namespace weir::engine
