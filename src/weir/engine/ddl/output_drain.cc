#include "weir/engine/ddl/output_drain.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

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

// The messages of an alert outlive its state, so it only has to evaluate the rows that it had at `began_us`. Its other inputs may
// never pause.
Drain drain_of(const DeploymentStatus& deployment, const std::string& name, int64_t began_us) {
  if (connector_sink_named(deployment.objects(), name) == nullptr) {
    const streams::JobStatus status = deployment.status(name);
    if (status.failure) return Drain::kBlocked;
    return status.alert.waiting_rows == 0 || status.alert.waits_until > began_us + kEvaluatedWithinUs ? Drain::kDone
                                                                                                      : Drain::kRunning;
  }
  const connect::Status status = connector_status(deployment, name).value_or(connect::Status());
  if (status.lag_records == 0) return Drain::kDone;
  const bool is_running = status.state == connect::State::kRunning || status.state == connect::State::kSnapshotting;
  return is_running ? Drain::kRunning : Drain::kBlocked;
}

// Whether the output has passed on every row that it has read.
Task<bool> has_delivered(EngineContext* context, CurrentReads deployment, std::string name, runtime::StopToken stop) {
  runtime::Executor& executor = context->env.executor;
  const int64_t began_us = context->env.clock.wall_ms() * 1000;
  const MonoTime deadline = executor.now() + kDrainTimeMax;
  while (drain_of(*deployment, name, began_us) == Drain::kRunning && executor.now() < deadline) {
    request_sink_flush(*deployment, name);
    const auto slept = co_await runtime::sleep_until(executor, executor.now() + kDrainCheck, stop);
    const ObjectEntry* const entry = deployment->objects().entry(name);
    if (!slept || entry == nullptr) co_return false;
    if (deployment->jobs().find(entry->job) == nullptr) (void)co_await deployment->request_report(entry->job, stop);
  }
  co_return drain_of(*deployment, name, began_us) == Drain::kDone;
}

// An alert without a mail server has no receiver.
bool has_stuck_output(const ObjectReport& report) {
  using enum connect::State;
  if (!report.connector) return report.unsent > 0 && report.status.failing_since_ms != 0 && !report.lacks_mail_server;
  const connect::Status& sink = *report.connector;
  return sink.lag_records > 0 &&
         (sink.failing_since_ms != 0 || sink.state == kRetrying || sink.state == kFailed || sink.state == kPaused);
}

}  // namespace

Result<void> check_dropped_outputs(const DeploymentStatus& deployment, const ChangePlan& plan,
                                   const std::vector<sql::Prepared>& statements) {
  Names dropped;
  for (const ObjectChange& change : plan.changes) {
    if (change.action == ObjectChange::Action::kDropped) dropped.insert(change.name);
  }
  for (const sql::Prepared& one : statements) {
    const auto* const drop = std::get_if<sql::DropObjects>(&one.what);
    if (drop == nullptr) continue;
    for (const std::string& name : drop->names) drop->is_forced ? (void)dropped.erase(name) : (void)dropped.insert(name);
  }
  for (const std::string& name : dropped) {
    const ObjectEntry* const entry = deployment.objects().entry(name);
    const std::optional<ObjectReport> report = entry != nullptr && entry->is_output() ? deployment.report(name) : std::nullopt;
    if (!report || !has_stuck_output(*report)) continue;
    const bool is_sink = entry->kind == sql::ObjectKind::kSink;
    return fail(
        query_error(SqlState::kObjectNotInPrerequisiteState,
                    fmt::format("cannot drop {} \"{}\", because its receiver has yet to accept {}", name_of(entry->kind), name,
                                is_sink ? "rows" : "messages"),
                    fmt::format("Try again later, or correct it with CREATE OR REPLACE. To discard them, run DROP {} {} FORCE.",
                                is_sink ? "SINK" : "ALERT", sql::print_name(name))));
  }
  return {};
}

std::vector<AbandonedTopic> plan_drain(const Objects& before, const ChangePlan& plan, const EditRequest& edit) {
  std::vector<AbandonedTopic> topics;
  for (const ObjectChange& change : plan.changes) {
    const sql::ObjectPtr old = before.catalog.find(change.name);
    const sql::ObjectPtr now = plan.next.catalog.find(change.name);
    if (old == nullptr || now == nullptr || old->topic.empty() || old->topic == now->topic || old->name == edit.copied_table)
      continue;
    std::vector<std::string> outputs = before.catalog.dependents(old->name);
    std::erase_if(outputs, [&](const std::string& name) {
      const sql::ObjectPtr object = before.catalog.find(name);
      // One that waits for ACCEPT goes on reading the old topic.
      if (edit.dropped.contains(name) || edit.rebuilt.contains(name) ||
          (!plan.new_dataflows.contains(name) && !edit.switches_table()))
        return true;
      return object->kind != sql::ObjectKind::kAlert && (object->kind != sql::ObjectKind::kSink || !object->is_append_only);
    });
    if (!outputs.empty()) topics.push_back({old, std::move(outputs)});
  }
  std::ranges::sort(topics, {}, [](const AbandonedTopic& one) { return one.relation->topic; });
  return topics;
}

Task<Result<void>> drain_outputs(EngineContext* context, CurrentReads deployment, Privileges* privileges, AbandonedTopic topic,
                                 const auth::Caller* caller, runtime::StopToken stop) {
  QueryControl control(*context, "", *caller, stop);
  for (const std::string& name : topic.outputs) {
    const Result<void> refreshed = co_await refresh_views(context, deployment, std::vector(1, name), &control, Refresh::kDurable);
    bool is_drained = refreshed.has_value();
    if (is_drained) is_drained = co_await has_delivered(context, deployment, name, stop);
    WEIR_CO_CHECK(control.check());
    if (is_drained) continue;
    const Names visible = co_await privileges->allowed(caller, auth::Permission::kDescribe, std::vector(1, name));
    co_return fail(
        query_error(SqlState::kObjectNotInPrerequisiteState,
                    fmt::format("{} \"{}\" cannot leave its records behind, because {} may not have delivered all of its rows",
                                name_of(topic.relation->kind), topic.relation->name,
                                visible.empty() ? "a sink or an alert" : fmt::format("\"{}\"", name)),
                    "Try again when it runs and has caught up, or accept the loss with weir sql load --yes -e STATEMENT."));
  }
  co_return Result<void>();
}

}  // namespace weir::engine
