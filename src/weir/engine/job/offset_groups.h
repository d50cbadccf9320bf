// Publishes the durable offsets of each view, sink and alert that reads a topic in the group weir-sql.NAME, for lag monitors and
// retention holds. Jobs never read these offsets.
//
// Owner: DdlExecutor, on the engine's shard. Call close() before destruction.
//
// Invariants:
// - A published offset is not above the position from which the object would continue after a crash.
// - The owner of a job publishes its offsets. The process that executes a statement publishes the start of its new objects.
// - An idle object writes nothing.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "weir/engine/job/deployment.h"
#include "weir/engine/job/offset_group_client.h"
#include "weir/runtime/task_group.h"

namespace weir::engine {

class OffsetGroups {
 public:
  OffsetGroups(EngineContext& context, CurrentDeployment deployment)
      : context_(context), deployment_(deployment), client_(context), tasks_(context.env.executor) {}

  // Call one of these two under the DDL lock before the change is stored, and end_change() before the lock is released.
  // Errors: only if the retention of a topic waits for an object whose offsets cannot be published.
  Task<Result<void>> prepare_change(const ChangePlan* plan);
  Task<Result<void>> prepare_renames(const RenamePlan* plan);
  // Returns whether the change has affected a group.
  bool end_change() { return !std::exchange(changing_, {}).empty(); }
  // Call it after a change has taken effect. What fails is repeated in the background.
  Task<void> remove_dropped();

  // Starts a round in the background, if one is due.
  void check();
  Task<void> close();

 private:
  // The position of one source. It is 0 in any further partition, and in a topic with another ID.
  struct SourceOffsets {
    std::string topic;
    Uuid id = {};
    std::map<PartitionIndex, Offset> next = {};
    friend bool operator==(const SourceOffsets&, const SourceOffsets&) = default;
  };
  struct Progress {
    std::vector<SourceOffsets> sources = {};
    OffsetMerge merge = OffsetMerge::kReplace;
    friend bool operator==(const Progress&, const Progress&) = default;
  };
  struct Published {
    Progress progress;
    MonoTime verify_at;
    bool is_denied = false;
  };
  // An object of the next catalog, with its current name if it is being renamed.
  struct NewReader {
    const ObjectEntry* entry;
    std::string old_name = {};
    bool is_held = false;
  };

  bool is_enabled() const { return !context_.options.publisher.empty(); }
  client::Patience patience(Duration time_max) const {
    return {Deadline::at(context_.env.executor.now() + time_max), stop_.token()};
  }
  static void add_sources(const DataflowDefinition& dataflow, const StateHistory& history, const RunningJob* job,
                          Progress& progress);
  // Nullopt unless the job of the object is here.
  std::optional<Progress> progress_of(const std::string& name) const;
  Task<Result<void>> publish(std::string name, Progress progress, client::Patience patience);
  Task<Result<void>> prepare(const Objects* next, std::vector<NewReader> readers);
  Task<void> find_held(const Objects* next, std::vector<NewReader>* readers);
  Task<Result<void>> publish_start(const Objects* next, const NewReader* reader, client::Patience patience);
  Task<void> publish_progress(std::string name, Duration interval);
  // Returns the names whose groups may remain.
  Task<Names> remove_groups(Names names, Duration time_max);
  Task<void> remove_unused();
  static Task<void> run_round(OffsetGroups* self);
  void report(const std::string& name, const Error& error);

  EngineContext& context_;
  const CurrentDeployment deployment_;
  OffsetGroupClient client_;
  std::map<std::string, Published, std::less<>> published_;
  Names changing_;  // the objects of the statement that is being stored
  Names dropped_;   // those that may no longer exist
  MonoTime round_at_;
  MonoTime search_at_;  // for the groups that a crash has left
  bool has_reported_denial_ = false;
  runtime::Semaphore turn_{1};  // one group is changed at a time
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::engine
