#include "weir/engine/ddl/sink_drain.h"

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

constexpr Duration kDrainTimeMax = 10s;
constexpr Duration kDrainCheck = 10ms;

// Whether the target has, or soon gets, every row that the sink has computed.
Task<bool> has_delivered(EngineContext* context, CurrentReads deployment, std::string sink, runtime::StopToken stop) {
  if (connector_sink_named(deployment->objects(), sink) == nullptr) co_return !deployment->status(sink).failure;
  runtime::Executor& executor = context->env.executor;
  for (const MonoTime deadline = executor.now() + kDrainTimeMax; executor.now() < deadline;) {
    const connect::Status status = connector_status(*deployment, sink).value_or(connect::Status());
    if (status.lag_records == 0) co_return true;
    if (status.state != connect::State::kRunning && status.state != connect::State::kSnapshotting) break;
    request_sink_flush(*deployment, sink);
    const auto slept = co_await runtime::sleep_until(executor, executor.now() + kDrainCheck, stop);
    if (!slept) break;
  }
  co_return false;
}

}  // namespace

Task<Result<void>> drain_sinks(EngineContext* context, CurrentReads deployment, Privileges* privileges, std::string table,
                               const auth::Caller* caller, runtime::StopToken stop) {
  std::vector<std::string> sinks = deployment->objects().catalog.dependents(table);
  std::erase_if(sinks, [&](const std::string& name) {
    const sql::ObjectPtr object = deployment->objects().catalog.find(name);
    return object->kind != sql::ObjectKind::kSink || !object->is_append_only;
  });
  QueryControl control(*context, "", *caller, stop);
  for (const std::string& sink : sinks) {
    const Result<void> refreshed = co_await refresh_views(context, deployment, std::vector(1, sink), &control, Refresh::kDurable);
    bool is_drained = refreshed.has_value();
    if (is_drained) is_drained = co_await has_delivered(context, deployment, sink, stop);
    WEIR_CO_CHECK(control.check());
    if (is_drained) continue;
    const Names visible = co_await privileges->allowed(caller, auth::Permission::kDescribe, std::vector(1, sink));
    co_return fail(
        query_error(SqlState::kObjectNotInPrerequisiteState,
                    fmt::format("cannot truncate table \"{}\", because {} may not have delivered all of its rows", table,
                                visible.empty() ? "a sink" : fmt::format("sink \"{}\"", sink)),
                    "Try again when the sink runs and has caught up, or accept the loss with weir sql load --yes -e STATEMENT."));
  }
  co_return Result<void>();
}

}  // namespace weir::engine
