#include "weir/engine/ddl/output_drain.h"

#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/engine/connector/connector_report.h"
#include "weir/engine/connector/connector_sinks.h"
#include "weir/engine/context.h"
#include "weir/engine/query/view_refresh.h"
#include "weir/engine/query_error.h"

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

}  // namespace

std::vector<std::string> outputs_to_drain(const sql::Catalog& catalog, const std::string& table) {
  std::vector<std::string> outputs = catalog.dependents(table);
  std::erase_if(outputs, [&](const std::string& name) {
    const sql::ObjectPtr object = catalog.find(name);
    return object->kind != sql::ObjectKind::kAlert && (object->kind != sql::ObjectKind::kSink || !object->is_append_only);
  });
  return outputs;
}

Task<Result<void>> drain_outputs(EngineContext* context, CurrentReads deployment, Privileges* privileges, std::string table,
                                 std::vector<std::string> outputs, const auth::Caller* caller, runtime::StopToken stop) {
  QueryControl control(*context, "", *caller, stop);
  for (const std::string& name : outputs) {
    const Result<void> refreshed = co_await refresh_views(context, deployment, std::vector(1, name), &control, Refresh::kDurable);
    bool is_drained = refreshed.has_value();
    if (is_drained) is_drained = co_await has_delivered(context, deployment, name, stop);
    WEIR_CO_CHECK(control.check());
    if (is_drained) continue;
    const Names visible = co_await privileges->allowed(caller, auth::Permission::kDescribe, std::vector(1, name));
    co_return fail(
        query_error(SqlState::kObjectNotInPrerequisiteState,
                    fmt::format("cannot truncate table \"{}\", because {} may not have delivered all of its rows", table,
                                visible.empty() ? "a sink or an alert" : fmt::format("\"{}\"", name)),
                    "Try again when it runs and has caught up, or accept the loss with weir sql load --yes -e STATEMENT."));
  }
  co_return Result<void>();
}

}  // namespace weir::engine
