// Executes statements that create, change and drop objects, one at a time.
//
// Owner       Engine, on its shard.
// Invariants  - a change is atomic: the new job starts, then the file `objects` is replaced, then obsolete state is removed
//             - the objects and the set of jobs change only under this class's lock, the DDL lock
#pragma once

#include <string>
#include <vector>

#include "weir/engine/cluster_names.h"
#include "weir/engine/job_manager.h"
#include "weir/runtime/semaphore.h"

namespace weir::engine {

class DdlExecutor {
 public:
  DdlExecutor(EngineContext& context, ObjectStore& store, Privileges& privileges, ClusterNames& names, JobManager& jobs)
      : context_(context), store_(store), privileges_(privileges), names_(names), jobs_(jobs) {}

  Task<Result<std::vector<StatementResult>>> execute(std::string sql, std::string unit, const auth::Caller* who);
  // Periodic work under the DDL lock: replacements, announcements, the owners' permissions. Skipped while the lock is held.
  Task<void> maintain(runtime::StopToken stopping);
  // Waits for the current change and blocks all later ones.
  Task<void> close();

 private:
  struct Rest;
  Rest without(const std::string& unit) const;
  Task<Result<std::vector<StatementResult>>> execute_locked(std::string sql, std::string unit, const auth::Caller* who);
  Task<Result<std::vector<sql::Prepared>>> check_change(const std::string* sql, const Rest* rest, const auth::Caller* who);
  // The text of SHOW or EXPLAIN, after a comment if the object is paused.
  Task<std::string> told(const sql::Answer* answer, const auth::Caller* who);
  // Creates the missing topics of new tables and sinks.
  Task<Result<void>> make_topics(const std::vector<sql::Prepared>* prepared);

  EngineContext& context_;
  ObjectStore& store_;
  Privileges& privileges_;
  ClusterNames& names_;
  JobManager& jobs_;
  runtime::Semaphore lock_{1};
  MonoTime next_owner_check_;
};

}  // namespace weir::engine
