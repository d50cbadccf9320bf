#include "weir/engine/connector_sinks.h"

#include <algorithm>
#include <memory>

#include <fmt/core.h>

#include "weir/connect/sink/connector_sink_writer.h"
#include "weir/engine/connector_errors.h"
#include "weir/engine/job_manager.h"
#include "weir/engine/view_warnings.h"
#include "weir/streams/sink/connector_sink_definition.h"

namespace weir::engine {
namespace {

// For all sinks of a statement together.
constexpr Duration kSinkFlushTimeMax = 20s;

const streams::SinkDefinition* connector_sink_named(const Objects& objects, std::string_view name) {
  const DataflowDefinition* const dataflow = objects.dataflow(name);
  return dataflow != nullptr && dataflow->connector() != nullptr ? &std::get<streams::SinkDefinition>(dataflow->definition)
                                                                 : nullptr;
}

bool awaits_first_commit(const JobManager& jobs, std::string_view sink) {
  const RunningJob* const job = jobs.serving(sink);
  const connect::ConnectorSinkWriter* const writer = job == nullptr ? nullptr : job->connector_writer(sink);
  return writer != nullptr && writer->sink().outbox().is_new();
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

}  // namespace

Task<Result<void>> check_connector_sinks(EngineContext* context, const JobManager* jobs, std::string_view sql,
                                         const std::vector<sql::Prepared>* prepared, const ChangePlan* plan, bool is_restricted,
                                         std::vector<StatementResult>* results) {
  using Action = ObjectChange::Action;
  for (const ObjectChange& change : plan->changes) {
    const streams::SinkDefinition* sink = connector_sink_named(plan->next, change.name);
    if (sink == nullptr || change.action == Action::kKept || change.action == Action::kDropped) continue;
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
    const bool is_new = change.action != Action::kReplaced || awaits_first_commit(*jobs, change.name);
    const Result<std::string> checked = co_await (*connector)->check(is_new, context->stop.token());
    const std::string subject = fmt::format("sink \"{}\"", change.name);
    if (is_stated && !checked && !connect::is_transient(checked.error())) co_return fail(checked.error().within(subject));
    if (checked && checked->empty()) continue;
    append_warning(
        is_stated ? (*results)[statement].warning : results->back().warning,
        warning_line(subject + (is_stated ? stated_sink_warning(checked) : rebuilt_sink_warning(checked, is_restricted))));
  }
  co_return Result<void>();
}

Task<std::string> flush_connector_sinks(EngineContext* context, const JobManager* jobs, const ChangePlan* plan) {
  const client::Patience patience = context->patience(kSinkFlushTimeMax);
  std::string warning;
  // The DDL lock keeps the jobs as they are.
  for (const auto& [id, job] : jobs->jobs()) {
    for (const DataflowDefinition& dataflow : job->spec().dataflows) {
      const std::string& name = dataflow.name;
      if (dataflow.connector() == nullptr) continue;
      const bool is_dropped = connector_sink_named(plan->next, name) == nullptr;
      if (!is_dropped && !plan->new_dataflows.contains(name) && !plan->next.entry(name)->pause) continue;
      connect::ConnectorSinkWriter* const writer = job->connector_writer(name);
      if (writer != nullptr && !job->is_stopped() && !job->has_failed()) {
        const bool is_flushed = co_await writer->flush(patience.deadline, patience.stop);
        if (is_flushed && !writer->sink().outbox().is_new()) continue;
      }
      const int64_t unsent = job->connector_sink_status(name).value_or(connect::Status()).lag_records;
      if (is_dropped && unsent > 0 && std::ranges::count(plan->changes, name, &ObjectChange::name) > 0)
        append_warning(warning, fmt::format("sink \"{}\" is dropped with rows that its target does not have: {}", name, unsent));
    }
  }
  co_return warning;
}

}  // namespace weir::engine
