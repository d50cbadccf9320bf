#include "weir/engine/connector/running_source.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/connect/source_task.h"
#include "weir/engine/catalog/source_definition.h"
#include "weir/engine/view_warnings.h"

namespace weir::engine {
namespace {

constexpr Duration kSourceRemoteTimeMax = 15s;  // for DROP and SNAPSHOT
constexpr Duration kSourceDeleteTimeMax = 30s;
constexpr Duration kSourceMonitorInterval = 10s;

// Makes a connector for monitor() or drop().
Task<Result<std::unique_ptr<connect::SourceConnector>>> make_idle_connector(EngineContext* context, std::string source,
                                                                            const streams::ConnectorOptions* options,
                                                                            client::Patience patience) {
  WEIR_CO_TRY(auto connector,
              connect::make_source_connector(context->connectors, {source, context->cluster.cluster_id()}, *options));
  if (context->connectors.recoveries().empty()) co_return connector;
  const auto checkpoint = co_await connect::read_checkpoint(&context->cluster, source, options->connector.value,
                                                            client::Isolation::kReadCommitted, patience);
  const Result<void> known =
      checkpoint ? connector->set_position(*checkpoint ? (*checkpoint)->position : "") : fail(checkpoint.error());
  if (!known)
    co_return fail(known.error().within("its checkpoint, which names what it has created in the other system, cannot be read"));
  co_return connector;
}

}  // namespace

connect::Status with_pause(connect::Status status, const std::string& reason) {
  if (reason.empty()) return status;
  status.state = connect::State::kPaused;
  status.lag_ms = status.lag_bytes = -1;
  status.failing_since_ms = 0;
  status.warnings = {reason};
  return status;
}

Task<std::string> remove_remote_resources(EngineContext* context, std::string source, streams::ConnectorOptions options) {
  const auto connector = co_await make_idle_connector(context, source, &options, context->patience(kSourceRemoteTimeMax));
  Result<void> dropped;
  if (connector) {
    dropped = co_await (*connector)->drop(context->patience(kSourceRemoteTimeMax));
    co_await (*connector)->close();
  } else {
    dropped = fail(connector.error());
  }
  if (dropped) co_return "";
  const std::string warning = warning_line(fmt::format("source \"{}\": {}", source, dropped.error().message()));
  context->env.log.warning("{}", warning);
  co_return warning;
}

std::string leftover_topic_warning(const std::string& topic, const std::string& reason) {
  return warning_line(fmt::format("topic \"{0}\" is left behind ({1}); to delete it, run: weir topic delete {0}", topic, reason));
}

Task<Warnings> delete_source_topics(EngineContext* context, std::vector<std::string> topics) {
  client::Admin admin(context->cluster);
  const client::Patience patience = context->patience(kSourceDeleteTimeMax);
  Warnings warnings;
  for (const std::string& topic : topics) {
    const Result<void> deleted = co_await admin.delete_topic(topic, patience);
    context->cluster.forget(topic);
    if (!deleted && deleted.error().code() != ErrorCode::kUnknownTopicOrPartition)
      append_warning(warnings, leftover_topic_warning(topic, deleted.error().describe()));
  }
  co_return warnings;
}

RunningSource::RunningSource(EngineContext& context, connect::SourceOwnership* ownership)
    : context_(context), ownership_(ownership), tasks_(context.env.executor), monitors_(context.env.executor) {}

RunningSource::~RunningSource() = default;

connect::Status RunningSource::status() const {
  connect::Status status = with_pause(status_, pause_reason_);
  for (const std::string& warning : monitor_warnings_) status.warnings.push_back(warning);
  return status;
}

bool RunningSource::is_outdated(const sql::ObjectPtr& object, const std::string& pause_reason) const {
  return task_ != nullptr && (!pause_reason.empty() || !is_same_connector_source(object, object_));
}

bool RunningSource::has_failed() const {
  return status_.state == connect::State::kFailed || status_.state == connect::State::kRetrying;
}

void RunningSource::start(sql::ObjectPtr object, const Objects& objects, std::string pause_reason) {
  object_ = std::move(object);
  pause_reason_ = std::move(pause_reason);
  status_.connector = object_->source_connector->connector.value;
  if (monitors_.empty()) monitors_.spawn(&RunningSource::monitor, this);
  if (task_ != nullptr || !pause_reason_.empty()) return;
  status_.state = connect::State::kStarting;
  task_ = std::make_unique<connect::SourceTask>(
      context_.connectors, context_.cluster,
      connect::SourceSpec{object_->name, *object_->source_connector, tables_of_source(*object_, objects)}, status_, ownership_);
  tasks_.spawn(&RunningSource::run, this);
}

Task<void> RunningSource::run(RunningSource* self) { co_await self->task_->run(self->stop_.token()); }

Task<void> RunningSource::monitor(RunningSource* self) {
  EngineContext& context = self->context_;
  runtime::Executor& executor = context.env.executor;
  const runtime::StopToken stopping = self->monitor_stop_.token();
  while (co_await runtime::sleep_until(executor, executor.now() + kSourceMonitorInterval, stopping)) {
    const sql::ObjectPtr source = self->object_;
    if (context.cluster.cluster_id().empty()) continue;
    const client::Patience patience{Deadline::at(executor.now() + kSourceRemoteTimeMax), stopping};
    const auto connector = co_await make_idle_connector(&context, source->name, &*source->source_connector, patience);
    if (!connector) continue;
    const auto warnings = co_await (*connector)->monitor(patience);
    co_await (*connector)->close();
    // A source that is retrying reports the same error itself.
    self->monitor_warnings_ = warnings.value_or(std::vector<std::string>());
    if (!warnings && self->status_.state != connect::State::kRetrying)
      self->monitor_warnings_.push_back("cannot monitor the other system: " + warnings.error().message());
  }
}

Task<Result<void>> RunningSource::snapshot(std::string table) {
  const std::string name = object_->name;
  if (task_ == nullptr || has_failed()) {
    co_return fail(SqlState::kObjectNotInPrerequisiteState,
                   fmt::format("cannot start a snapshot, because source \"{}\" is in state {}", name, name_of(status().state)));
  }
  const std::vector<connect::SourceTable>& tables = task_->tables();
  const auto found = std::ranges::find(tables, table.substr(name.size() + 1), &connect::SourceTable::name);
  if (found == tables.end()) co_return Result<void>();
  const Result<void> stored =
      co_await task_->request_snapshot(static_cast<size_t>(found - tables.begin()), context_.patience(kSourceRemoteTimeMax));
  if (stored) co_return stored;
  co_return fail(SqlState::kObjectNotInPrerequisiteState,
                 fmt::format("source \"{}\" has not confirmed the request; see SHOW CONNECTORS, and try again", name));
}

Task<void> RunningSource::stop_task() {
  stop_.request_stop();
  (void)co_await tasks_.join();
  task_.reset();
  stop_ = {};
}

Task<void> RunningSource::stop() {
  monitor_stop_.request_stop();
  co_await stop_task();
  (void)co_await monitors_.join();
  monitor_stop_ = {};
}

}  // namespace weir::engine
