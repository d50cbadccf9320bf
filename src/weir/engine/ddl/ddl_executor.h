// Executes statements that create, change and drop objects, one at a time.
//
// Owner: Engine, on its shard.
//
// Invariants: the objects change only under the DDL lock.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/access/acl_effects.h"
#include "weir/engine/catalog/change_plan.h"
#include "weir/engine/catalog/default_topics.h"
#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/ddl/change_text.h"
#include "weir/engine/ddl/index_updater.h"
#include "weir/engine/ddl/statement_resolver.h"
#include "weir/engine/ddl/topic_switch.h"
#include "weir/engine/job/deployment.h"
#include "weir/engine/job/job_supervisor.h"
#include "weir/engine/job/offset_groups.h"
#include "weir/engine/job/owner_watch.h"
#include "weir/engine/table/table_retention.h"
#include "weir/runtime/semaphore.h"

namespace weir::engine {

class DdlExecutor {
 public:
  DdlExecutor(EngineContext& context, ObjectStore& store, Privileges& privileges, DeploymentSelector& selector)
      : context_(context), store_(store), privileges_(privileges), selector_(selector) {}

  // `options.request` is not null. It can cancel the change until planning has finished.
  Task<Result<std::vector<StatementResult>>> execute(std::string sql, ExecuteOptions options, const auth::Caller* caller,
                                                     TopicSwitch topic = {});
  // Performs periodic work under the DDL lock: supervises jobs and checks the permissions of owners. Skipped
  // while the lock is held.
  Task<void> maintain(runtime::StopToken stopping);
  // Waits for the current change and blocks all later ones.
  Task<void> close();

 private:
  struct CheckedText {
    std::vector<sql::Prepared> prepared;
    std::vector<StatementResult> results;           // one for each statement
    std::vector<sql::Prepared> with_implicit = {};  // `prepared`, and the statements for the tables of sources
  };

  // Plans the text again if another node changes the objects at the same time.
  Task<Result<std::vector<StatementResult>>> execute_locked(std::string sql, ExecuteOptions options, const auth::Caller* caller,
                                                            TopicSwitch topic = {});
  Task<Result<std::vector<StatementResult>>> execute_once(std::string sql, ExecuteOptions options, const auth::Caller* caller,
                                                          TopicSwitch topic);
  Task<Result<std::vector<StatementResult>>> execute_resolved(ChangeText* input, ExecuteOptions options,
                                                              const auth::Caller* caller, TopicSwitch topic);
  Task<Result<void>> store_change(const DdlChange* change, AclChanges acls, TopicSwitch* topic);
  // Executes a text that contains ALTER ... RENAME TO. Consecutive renames are one change.
  Task<Result<std::vector<StatementResult>>> execute_renames(std::string sql, CheckedText* text, const ExecuteOptions* options,
                                                             const auth::Caller* caller);
  // Prepares the SQL text against `rest`, updates `rest->catalog`, and checks the caller's permissions.
  Task<Result<CheckedText>> check_text(const std::string* sql, RemainingObjects* rest, const auth::Caller* caller,
                                       const Request* request, const TopicSwitch* topic);
  Task<Result<std::vector<sql::Prepared>>> check_change(const std::string* sql, const RemainingObjects* rest,
                                                        const auth::Caller* caller, const Request* request,
                                                        const TopicSwitch* topic);
  // Adds the earlier statements to a text that is a REVERT. Returns the saved versions to restore.
  Task<Result<VersionIds>> expand_revert(const std::string* sql, CheckedText* text, RemainingObjects* rest,
                                         const ExecuteOptions* options, const auth::Caller* caller);
  Task<Result<void>> check_strict(std::vector<ObjectChange> changes, const Names* dropped, const auth::Caller* caller);
  // Removes the objects and the details that the caller may not describe.
  Task<void> hide_changes(std::vector<ObjectChange>* changes, const auth::Caller* caller);
  // Returns the text of SHOW or EXPLAIN, preceded by a comment if the object is paused.
  Task<std::string> text_result(const sql::TextResult* result, const auth::Caller* caller);

  EngineContext& context_;
  ObjectStore& store_;
  Privileges& privileges_;
  DeploymentSelector& selector_;
  const CurrentDeployment deployment_ = selector_.current();
  JobSupervisor supervisor_{context_, store_, deployment_};
  OffsetGroups offset_groups_{context_, deployment_};
  StatementResolver resolver_{context_, store_, privileges_, deployment_};
  TableRetention table_retention_{context_, store_};
  DefaultTopics default_topics_{context_, store_};
  runtime::Semaphore& lock_ = store_.ddl_lock();
  OwnerWatch owners_{context_, privileges_, deployment_};
  IndexUpdater indexes_{store_};
};

}  // namespace weir::engine
