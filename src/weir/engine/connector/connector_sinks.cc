#include "weir/engine/connector/connector_sinks.h"

#include <algorithm>
#include <memory>

#include <fmt/core.h>

#include "weir/connect/sink/connector_sink_writer.h"
#include "weir/engine/connector/connector_errors.h"
#include "weir/engine/connector/connector_report.h"
#include "weir/engine/failover/failover.h"
#include "weir/engine/failover/local_files.h"
#include "weir/engine/failover/owner_requests.h"
#include "weir/engine/job/job_manager.h"
#include "weir/engine/view_warnings.h"
#include "weir/streams/sink/connector_sink_definition.h"

namespace weir::engine {
namespace {

// For all sinks of a statement together.
constexpr Duration kSinkFlushTimeMax = 20s;
constexpr Duration kSinkFlushPoll = 10ms;
constexpr Duration kSinkReplyTimeMax = 5s;

const streams::SinkDefinition* connector_sink_named(const Objects& objects, std::string_view name) {
  const DataflowDefinition* const dataflow = objects.dataflow(name);
  return dataflow != nullptr && dataflow->connector() != nullptr ? &std::get<streams::SinkDefinition>(dataflow->definition)
                                                                 : nullptr;
}

bool awaits_first_commit(const JobManager& jobs, std::string_view sink) {
  const RunningJob* const job = jobs.serving(sink);
  const connect::ConnectorSinkWriter* const writer = job == nullptr ? nullptr : job->connector_writer(sink);
  if (writer != nullptr) return writer->sink().outbox().is_new();
  // Another member may be running it.
  return connector_status(jobs, sink).value_or(connect::Status()).state == connect::State::kSnapshotting;
}

// Commits the waiting rows. Returns the warning for DROP if the target does not have them by the deadline, or after an error.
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
    if (outbox.is_flushed() && !outbox.is_new()) co_return "";
  }
  const int64_t unsent = job->connector_sink_status(name).value_or(connect::Status()).lag_records;
  co_return unsent <= 0 ? "" : fmt::format("sink \"{}\" is dropped with rows that its target does not have: {}", name, unsent);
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
    const std::string subject = fmt::format("sink \"{}\"", change.name);
    const std::string member = file_member_of(context->failover->catalog().latest(), change.name);
    if (!member.empty() && member != context->failover->member() && uses_local_files(sink->connector->options)) {
      append_warning(
          is_stated ? (*results)[statement].warning : results->back().warning,
          warning_line(subject + " writes to the files of another node, so its target was not validated; see SHOW CONNECTORS"));
      continue;
    }
    const bool is_new = change.action != Action::kReplaced || awaits_first_commit(*jobs, change.name);
    const Result<std::string> checked = co_await (*connector)->check(is_new, context->stop.token());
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
      const std::string unsent = co_await flush_sink(context, job.get(), name, patience);
      if (is_dropped && std::ranges::count(plan->changes, name, &ObjectChange::name) > 0) append_warning(warning, unsent);
    }
  }
  co_return warning;
}

std::vector<std::pair<uint64_t, std::string>> dropped_connector_sinks(const Objects& before, const ChangePlan& plan) {
  std::vector<std::pair<uint64_t, std::string>> dropped;
  for (const ObjectChange& change : plan.changes) {
    if (connector_sink_named(before, change.name) != nullptr && connector_sink_named(plan.next, change.name) == nullptr)
      dropped.emplace_back(before.entry(change.name)->job, change.name);
  }
  return dropped;
}

Task<void> flush_ending_sinks(EngineContext* context, const JobManager* jobs, uint64_t id, const RunningJob* job) {
  SharedCatalog& catalog = context->failover->catalog();
  const client::Patience patience = context->patience(kSinkFlushTimeMax);
  std::vector<OwnerReply> replies;
  for (const DataflowDefinition& dataflow : job->spec().dataflows) {
    if (dataflow.connector() == nullptr) continue;
    const bool is_dropped = connector_sink_named(jobs->objects(), dataflow.name) == nullptr;
    if (!is_dropped) {
      const ObjectEntry& entry = *jobs->objects().entry(dataflow.name);
      const auto record = catalog.latest().jobs.find(entry.job);
      const bool keeps_state = entry.job == id || (record != catalog.latest().jobs.end() && record->second.seed.origin == id);
      if (keeps_state && !entry.pause) continue;
    }
    std::string unsent = co_await flush_sink(context, job, dataflow.name, patience);
    if (is_dropped)
      replies.push_back({sink_reply_subject(id, dataflow.name), std::move(unsent), false, context->failover->revision()});
  }
  // The counts of a job that was fenced are outdated.
  if (replies.empty() || job->job().replica_status().is_fenced) co_return;
  const auto reply = [&](CatalogState& next) -> Result<bool> {
    for (const OwnerReply& one : replies) add_owner_reply(one, next);
    return true;
  };
  (void)co_await catalog.update(reply, context->patience(kSinkReplyTimeMax));
}

}  // namespace weir::engine
