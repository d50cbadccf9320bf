// The task of one source with a connector in this process, and the task that monitors the other system.
//
// Owner: LocalSources or SharedSources, on the engine's shard. Await stop() before destruction. Calls must not overlap.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/connect/status.h"
#include "weir/engine/catalog/objects.h"
#include "weir/engine/context.h"
#include "weir/engine/warnings.h"
#include "weir/runtime/task_group.h"

namespace weir::connect {
class SourceOwnership;
class SourceTask;
}  // namespace weir::connect

namespace weir::engine {

// `status` as it is reported while the source is paused for `reason`. Unchanged if that is empty.
connect::Status with_pause(connect::Status status, const std::string& reason);

// Removes what a dropped source has created in the other system, or deletes topics. Both return warnings about what is left.
Task<std::string> remove_remote_resources(EngineContext* context, std::string source, streams::ConnectorOptions options);
Task<Warnings> delete_source_topics(EngineContext* context, std::vector<std::string> topics);
std::string leftover_topic_warning(const std::string& topic, const std::string& reason);

class RunningSource {
 public:
  // A statement waits this long for a source to leave the state "starting".
  static constexpr Duration kStartTimeMax = 2s;
  static constexpr Duration kStartPoll = 10ms;

  // `ownership` is as for SourceTask.
  RunningSource(EngineContext& context, connect::SourceOwnership* ownership);
  ~RunningSource();

  connect::Status status() const;
  // Whether the task must be stopped before start() is called with these arguments. `object` may be null.
  bool is_outdated(const sql::ObjectPtr& object, const std::string& pause_reason) const;
  // Whether the task has ended with an error, or is waiting to retry.
  bool has_failed() const;

  // Starts the monitor, and the task unless there is a `pause_reason`. Those that run already continue.
  void start(sql::ObjectPtr object, const Objects& objects, std::string pause_reason);
  // Resolves when the request is stored. `table` is qualified by the source. Errors: 55000.
  Task<Result<void>> snapshot(std::string table);
  void request_stop() { stop_.request_stop(); }
  Task<void> stop_task();
  Task<void> stop();

 private:
  static Task<void> run(RunningSource* self);
  static Task<void> monitor(RunningSource* self);

  EngineContext& context_;
  connect::SourceOwnership* const ownership_;
  sql::ObjectPtr object_;
  connect::Status status_;
  std::string pause_reason_;
  std::unique_ptr<connect::SourceTask> task_;  // null while the source is paused
  runtime::StopSource stop_;
  std::vector<std::string> monitor_warnings_;
  runtime::StopSource monitor_stop_;
  runtime::TaskGroup tasks_;
  runtime::TaskGroup monitors_;
};

}  // namespace weir::engine
