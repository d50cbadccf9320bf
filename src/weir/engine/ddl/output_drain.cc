#include "weir/engine/ddl/output_drain.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/engine/catalog/output_effects.h"
#include "weir/engine/connector/connector_report.h"
#include "weir/engine/connector/connector_sinks.h"
#include "weir/engine/context.h"
#include "weir/engine/query/view_refresh.h"
#include "weir/engine/query_error.h"
#include "weir/sql/parser/print.h"

namespace weir::engine {
namespace {

constexpr Duration kDrainTimeMax = 20s;
// An alert accepts an event time up to ten seconds ahead, and evaluates a row in the following second.
constexpr int64_t kEvaluatedWithinUs = 11'000'000;
constexpr Duration kDrainCheck = 25ms;

enum class Drain : uint8_t { kDone, kRunning, kBlocked };

// What an output had to deliver when the wait began. Its inputs may never pause.
struct DrainGoal {
  bool is_dropped = false;
  int64_t began_us = 0;
  uint64_t written_rows = 0;
};

Drain drain_of_sink(const connect::Status& sink, const DrainGoal& goal) {
  using enum connect::State;
  if (sink.lag_records <= 0) return Drain::kDone;
  const bool is_running = sink.state == kRunning || sink.state == kSnapshotting || sink.state == kStarting;
  if (!is_running || sink.failing_since_ms != 0) return Drain::kBlocked;
  return sink.records >= goal.written_rows ? Drain::kDone : Drain::kRunning;
}

// The messages of an alert outlive a rebuild, so unless it is dropped, it only has to evaluate its rows.
Drain drain_of(const DeploymentStatus& deployment, const std::string& name, const DrainGoal& goal) {
  const std::optional<ObjectReport> report = deployment.report(name);
  if (!report) return Drain::kBlocked;
  if (report->connector) return drain_of_sink(*report->connector, goal);
  const streams::JobStatus& status = report->status;
  if (goal.is_dropped) {
    if (report->keeps_failed_messages) return Drain::kBlocked;
    if (report->unsent == 0 || report->lacks_mail_server) return Drain::kDone;
    return report->is_stopped || status.failing_since_ms != 0 ? Drain::kBlocked : Drain::kRunning;
  }
  if (status.failure) return Drain::kBlocked;
  const bool is_evaluated = status.alert.waiting_rows == 0 || status.alert.waits_until > goal.began_us + kEvaluatedWithinUs;
  return is_evaluated ? Drain::kDone : Drain::kRunning;
}

// Another owner also commits the waiting rows of a sink.
Task<void> update_report(CurrentReads deployment, std::string name, runtime::StopToken stop) {
  const ObjectEntry* const entry = deployment->objects().entry(name);
  if (entry != nullptr && deployment->jobs().find(entry->job) == nullptr)
    (void)co_await deployment->request_report(entry->job, name, stop);
}

// Whether the output has passed on every row that it has read.
Task<bool> has_delivered(EngineContext* context, CurrentReads deployment, std::string name, bool is_dropped,
                         runtime::StopToken stop) {
  runtime::Executor& executor = context->env.executor;
  const MonoTime deadline = executor.now() + kDrainTimeMax;
  co_await update_report(deployment, name, stop);
  // Its job may be moving to another node.
  while (!deployment->report(name) && deployment->objects().dataflow(name) != nullptr && executor.now() < deadline) {
    if (!co_await runtime::sleep_until(executor, executor.now() + kDrainCheck, stop)) co_return false;
    co_await update_report(deployment, name, stop);
  }
  if (deployment->objects().dataflow(name) == nullptr) co_return true;  // another session has dropped it
  const connect::Status first = connector_status(*deployment, name).value_or(connect::Status());
  const DrainGoal goal{is_dropped, context->env.clock.wall_ms() * 1000, first.records + std::max<int64_t>(first.lag_records, 0)};
  while (drain_of(*deployment, name, goal) == Drain::kRunning && executor.now() < deadline) {
    request_sink_flush(*deployment, name);
    const auto slept = co_await runtime::sleep_until(executor, executor.now() + kDrainCheck, stop);
    if (!slept) co_return false;
    co_await update_report(deployment, name, stop);
  }
  co_return drain_of(*deployment, name, goal) == Drain::kDone;
}

// The objects that the change drops, except by FORCE. It may create them again.
Names dropped_without_force(const ChangePlan& plan, const std::vector<sql::Prepared>& statements) {
  Names dropped;
  for (const ObjectChange& change : plan.changes) {
    if (change.action == ObjectChange::Action::kDropped) dropped.insert(change.name);
  }
  for (const sql::Prepared& one : statements) {
    const auto* const drop = std::get_if<sql::DropObjects>(&one.what);
    if (drop != nullptr) dropped.insert_range(drop->names);
    if (drop != nullptr && drop->is_forced)
      std::erase_if(dropped, [&](const auto& name) { return std::ranges::contains(drop->names, name); });
  }
  return dropped;
}

bool sends_each_row(const Objects& objects, const std::string& name) {
  const sql::ObjectPtr object = objects.catalog.find(name);
  return object->kind == sql::ObjectKind::kAlert || (object->kind == sql::ObjectKind::kSink && object->is_append_only);
}

bool has_receiver(const DataflowDefinition* output) {
  const auto* const alert = output == nullptr ? nullptr : std::get_if<alert::Definition>(&output->definition);
  return alert != nullptr ? !alert->notifications.empty() : output != nullptr && output->connector() != nullptr;
}

}  // namespace

OutputDrain plan_drain(const Objects& before, const ChangePlan& plan, const EditRequest& edit,
                       const std::vector<sql::Prepared>& statements) {
  OutputDrain drain;
  const Names dropped = dropped_without_force(plan, statements);
  for (const std::string& name : dropped) {
    // An alert may have messages of an earlier definition.
    const DataflowDefinition* const output = before.dataflow(name);
    if (output != nullptr && (output->is_alert() || output->connector() != nullptr)) drain.dropped.insert(name);
  }
  for (const std::string& name : plan.new_dataflows) {
    const DataflowDefinition* const old = before.dataflow(name);
    const DataflowDefinition* const next = plan.next.dataflow(name);
    if (old != nullptr && next != nullptr && !edit.dropped.contains(name) && has_other_connector(*old, *next))
      drain.dropped.insert(name);
  }
  for (const ObjectChange& change : plan.changes) {
    const sql::ObjectPtr old = before.catalog.find(change.name);
    const sql::ObjectPtr now = plan.next.catalog.find(change.name);
    if (old == nullptr || old->topic.empty() || old->name == edit.copied_table) continue;
    const bool is_dropped_table = old->kind == sql::ObjectKind::kTable && edit.dropped.contains(old->name);
    if (!is_dropped_table && (now == nullptr || old->topic == now->topic)) continue;
    std::vector<std::string> outputs = before.catalog.dependents(old->name);
    std::erase_if(outputs, [&](const std::string& name) {
      if (!sends_each_row(before, name)) return true;
      if (edit.dropped.contains(name))
        return !is_dropped_table || !dropped.contains(name) || !has_receiver(before.dataflow(name));
      // One that waits for ACCEPT goes on reading the old topic.
      return edit.rebuilt.contains(name) || (!plan.new_dataflows.contains(name) && !edit.switches_table());
    });
    if (!outputs.empty()) drain.topics.push_back({old, std::move(outputs), is_dropped_table});
  }
  std::ranges::sort(drain.topics, {}, [](const AbandonedTopic& one) { return one.relation->topic; });
  return drain;
}

Task<Result<void>> drain_dropped_output(EngineContext* context, CurrentReads deployment, std::string name,
                                        runtime::StopToken stop) {
  const bool is_sink = connector_sink_named(deployment->objects(), name) != nullptr;
  const bool is_drained = co_await has_delivered(context, deployment, name, true, stop);
  if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled, "canceling statement due to user request");
  if (is_drained) co_return Result<void>();
  co_return fail(query_error(
      SqlState::kObjectNotInPrerequisiteState,
      fmt::format("cannot drop or replace {} \"{}\", because its receiver has yet to accept {}", is_sink ? "sink" : "alert", name,
                  is_sink ? "rows" : "messages"),
      fmt::format("Try again later, or correct its options with CREATE OR REPLACE and run RESEND. To discard them, run "
                  "DROP {} {} FORCE.",
                  is_sink ? "SINK" : "ALERT", sql::print_name(name))));
}

Task<Result<void>> drain_outputs(EngineContext* context, CurrentReads deployment, Privileges* privileges, AbandonedTopic topic,
                                 const auth::Caller* caller, runtime::StopToken stop) {
  QueryControl control(*context, "", *caller, stop);
  for (const std::string& name : topic.outputs) {
    const Result<void> refreshed = co_await refresh_views(context, deployment, std::vector(1, name), &control, Refresh::kDurable);
    bool is_drained = refreshed.has_value();
    if (is_drained) is_drained = co_await has_delivered(context, deployment, name, false, stop);
    WEIR_CO_CHECK(control.check());
    if (is_drained) continue;
    const Names visible = co_await privileges->allowed(caller, auth::Permission::kDescribe, std::vector(1, name));
    co_return fail(
        query_error(SqlState::kObjectNotInPrerequisiteState,
                    fmt::format("cannot discard the rows of {} \"{}\", because {} may not have delivered all of them",
                                name_of(topic.relation->kind), topic.relation->name,
                                visible.empty() ? "a sink or an alert" : fmt::format("\"{}\"", name)),
                    "Try again when it runs and has caught up, or accept the loss with weir sql load --yes -e STATEMENT."));
  }
  co_return Result<void>();
}

}  // namespace weir::engine
