#include "weir/engine/connector/connector_sinks.h"

#include <memory>

#include <fmt/core.h>

#include "weir/connect/sink/connector_sink_writer.h"
#include "weir/connect/sink/former_rows.h"
#include "weir/engine/connector/connector_report.h"
#include "weir/engine/connector/sink_loop.h"
#include "weir/engine/view_warnings.h"
#include "weir/sql/parser/source_text.h"
#include "weir/streams/sink/connector_sink_definition.h"

namespace weir::engine {
namespace {

constexpr Duration kSinkFlushPoll = 10ms;

// Adds the line of `sql` and a caret to an error of connect::Options. Other errors are returned unchanged.
Error positioned_option_error(const Error& error, std::string_view sql) {
  const SqlDetail* const detail = error.sql_detail();
  if (detail == nullptr || detail->position == 0 || error.sql_state() != SqlState::kInvalidParameterValue) return error;
  return sql::SourceText(sql).error_at({detail->position - 1, detail->position}, error).error();
}

bool awaits_first_commit(const DeploymentStatus& deployment, std::string_view sink) {
  const RunningJob* const job = deployment.serving(sink);
  const connect::ConnectorSinkWriter* const writer = job == nullptr ? nullptr : job->connector_writer(sink);
  if (writer != nullptr) return writer->sink().outbox().is_new();
  // Another member may be running it.
  return connector_status(deployment, sink).value_or(connect::Status()).state == connect::State::kSnapshotting;
}

// These continue a sentence that begins with the sink. `checked` is the result of SinkConnector::check().
std::string stated_sink_warning(const Result<std::string>& checked) {
  return checked ? ": " + *checked : " cannot validate its target, and will retry: " + checked.error().message();
}

std::string rebuilt_sink_warning(const Result<std::string>& checked, bool is_restricted) {
  if (is_restricted || (!checked && connect::is_transient(checked.error())))
    return " is rebuilt, and may delete or repeat rows in its target, or stop";
  return checked ? " is rebuilt: " + *checked : " is rebuilt, and will stop: " + checked.error().message();
}

// Continues the warning about a target that has rows.
std::string late_start_warning(const DataflowDefinition& sink) {
  for (const streams::SourceDefinition& source : sink.sources) {
    if (!source.range.starts_at_log_end) continue;
    return fmt::format(". Source \"{}\" has start = 'latest', so the sink skips all records that have arrived until now",
                       source.name);
  }
  return "";
}

}  // namespace

Task<Result<void>> check_connector_sinks(EngineContext* context, const DeploymentStatus* deployment, std::string_view sql,
                                         const std::vector<sql::Prepared>* prepared, const ChangePlan* plan, bool is_restricted,
                                         std::vector<StatementResult>* results) {
  using Action = ObjectChange::Action;
  for (const ObjectChange& change : plan->changes) {
    const streams::SinkDefinition* sink = connector_sink_named(plan->next, change.name);
    if (sink == nullptr || change.action == Action::kKept || change.action == Action::kDropped ||
        change.action == Action::kWaiting)
      continue;
    size_t statement = prepared->size();
    for (size_t i = 0; i < prepared->size(); ++i) {
      const auto* const create = std::get_if<sql::CreateSink>(&(*prepared)[i].what);
      if (create == nullptr || (*prepared)[i].is_skipped || create->sink.name != change.name) continue;
      statement = i;
      sink = &create->sink;  // its options have their positions in `sql`
    }
    const bool is_stated = statement < prepared->size();
    const auto connector = connect::make_sink_connector(context->connectors, *sink);
    if (!connector && is_stated) co_return fail(positioned_option_error(connector.error(), sql));
    if (!connector) continue;  // its status has the error
    const std::string subject = fmt::format("sink \"{}\"", change.name);
    if (deployment->uses_remote_files(change.name, sink->connector->options)) {
      append_warning(
          is_stated ? (*results)[statement].warnings : results->back().warnings,
          warning_line(subject + " writes to the files of another node, so its target was not validated; see SHOW CONNECTORS"));
      continue;
    }
    const bool is_new = plan->new_dataflows.contains(change.name) || awaits_first_commit(*deployment, change.name);
    Result<std::string> checked = co_await (*connector)->check(is_new, context->stop.token());
    if (is_stated && !checked && !connect::is_transient(checked.error())) co_return fail(checked.error().within(subject));
    if (const auto loss = plan->former_losses.find(change.name); checked && loss != plan->former_losses.end()) {
      const streams::FormerRows former = plan->next.entry(change.name)->former_rows;
      if (auto kept = connect::check_former_rows(**connector, former, is_restricted ? "" : loss->second); !kept)
        co_return fail(kept.error().within(subject));
    }
    // Advice about existing rows would harm a table that the sink reads.
    if (std::string loop = sink_loop_warning(plan->next, change.name); checked && !loop.empty()) *checked = std::move(loop);
    if (checked && checked->empty()) continue;
    if (checked && is_new) *checked += late_start_warning(*plan->next.dataflow(change.name));
    append_warning(
        is_stated ? (*results)[statement].warnings : results->back().warnings,
        warning_line(subject + (is_stated ? stated_sink_warning(checked) : rebuilt_sink_warning(checked, is_restricted))));
  }
  co_return Result<void>();
}

const streams::SinkDefinition* connector_sink_named(const Objects& objects, std::string_view name) {
  const DataflowDefinition* const dataflow = objects.dataflow(name);
  return dataflow != nullptr && dataflow->connector() != nullptr ? &std::get<streams::SinkDefinition>(dataflow->definition)
                                                                 : nullptr;
}

void request_sink_flush(const DeploymentStatus& deployment, std::string_view name) {
  const RunningJob* const job = deployment.serving(name);
  connect::ConnectorSinkWriter* const writer = job == nullptr ? nullptr : job->connector_writer(name);
  if (writer != nullptr) writer->request_flush();
}

Task<std::string> flush_sink(EngineContext* context, const RunningJob* job, std::string name, client::Patience patience) {
  runtime::Executor& executor = context->env.executor;
  const auto is_running = [job] {
    const streams::ReplicaStatus replica = job->job().replica_status();
    return !job->is_stopped() && !job->has_failed() && !replica.is_fenced && !replica.is_lost;
  };
  if (connect::ConnectorSinkWriter* const writer = job->connector_writer(name); writer != nullptr && is_running()) {
    const connect::CommitOutbox& outbox = writer->sink().outbox();
    writer->request_flush();
    while (!outbox.is_flushed() && !writer->transient_error() && is_running() && executor.now() < patience.deadline.when &&
           !patience.stop.stop_requested())
      (void)co_await runtime::sleep_until(executor, executor.now() + kSinkFlushPoll, patience.stop);
    if (outbox.is_flushed() && !outbox.is_new() && !outbox.pending_since()) co_return "";
  }
  const int64_t unsent = job->connector_sink_status(name).value_or(connect::Status()).lag_records;
  co_return unsent <= 0 ? "" : fmt::format("sink \"{}\" is dropped with rows that its target does not have: {}", name, unsent);
}

}  // namespace weir::engine
