// Shares the objects and jobs of this process with the other members of a cluster or a group. It keeps the planned objects equal
// to the shared catalog, and stores their changes there.
//
// Owner: Engine, on its shard. It does nothing until activate(); from then on the directory holds only a copy of the catalog.
//
// Invariants: the objects of ObjectStore change only under the DDL lock.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/engine/catalog/privileges.h"
#include "weir/engine/catalog/rename_plan.h"
#include "weir/engine/failover/job_reports.h"

namespace weir::engine {

class Failover {
 public:
  static constexpr Duration kReadTimeMax = 3s;  // for the catalog; also the longest wait after a mistyped name

  Failover(EngineContext& context, ObjectStore& store, Privileges& privileges, JobManager& jobs);

  bool is_active() const { return is_active_; }
  EngineContext& context() { return context_; }
  const TopicNames& names() const { return names_; }
  const std::string& member() const { return member_; }
  SharedCatalog& catalog() { return catalog_; }
  JobScheduler& scheduler() { return scheduler_; }
  JobReports& reports() { return reports_; }

  // Replaces the objects by those of catalog().latest(). Call it under the DDL lock, once no job of the directory runs.
  Task<void> activate();
  // From `stopping` on, stops the engine's services as soon as the DDL lock is unavailable for a few seconds. That cancels the
  // statements that wait for unavailable brokers.
  void limit_statements_after(runtime::StopToken stopping);
  // Call it before close(), while the DDL lock is still available.
  Task<void> hand_over();
  Task<void> close();

  // Reads the catalog to its end, and waits until its objects are installed. Not under the DDL lock.
  Task<Result<void>> catch_up(client::Patience patience);
  // Attempts that, and returns true if the objects have changed since `revision`.
  Task<bool> refresh(uint64_t revision, Duration time_max = kReadTimeMax);
  // Whether the last refresh() could read the catalog.
  bool was_refreshed() const { return was_refreshed_; }
  // The CatalogState::objects_revision of the current objects.
  uint64_t revision() const { return revision_; }

  // Writes this member's copy of the catalog to a new topic, after the topic was lost. Errors: 55000 if it was not lost, or if
  // this member has no copy.
  Task<Result<void>> restore_catalog();

  // These are called under the DDL lock.
  //
  // Makes the objects current, as far as the catalog can be read in a few seconds.
  Task<void> update_objects();
  // Errors: kConcurrentTransactions if another member has changed the objects; call update_objects() and plan again.
  // `property` is set in CatalogState::properties with the change, unless its key is empty.
  Task<Result<void>> commit(Objects next, Names new_dataflows = {}, const RenamePlan* renames = nullptr,
                            std::pair<std::string, std::string> property = {});
  // Makes the owner open the job again if it has failed.
  Task<Result<void>> resume(uint64_t job);

  // Waits for the owners to apply the revisions after `since`, up to `until`. Returns a warning if they do not.
  Task<std::string> wait_until_applied(uint64_t since, uint64_t until);

 private:
  static Task<void> follow_catalog(Failover* self);
  static Task<void> run_reports(Failover* self);
  static Task<void> apply_catalog(Failover* self);
  static Task<void> cancel_slow_statements(Failover* self, runtime::StopToken stopping);
  Task<void> install();
  Task<void> store_copy();
  void set_objects(Objects objects, uint64_t revision);
  void on_scheduler_changed();
  void notify_readers();
  bool is_applied(uint64_t id, const JobRecord& record) const;

  EngineContext& context_;
  ObjectStore& store_;
  Privileges& privileges_;
  JobManager& jobs_;
  const TopicNames names_;
  const std::string member_;
  SharedCatalog catalog_;
  StatusTopic status_;
  JobScheduler scheduler_;
  SharedSources sources_;
  JobReports reports_;
  bool is_active_ = false;
  bool was_refreshed_ = true;
  uint64_t revision_ = 0;
  uint64_t generation_ = 0;  // of the placement, as readers were last told
  bool had_problem_ = false;
  uint64_t copied_revision_ = 0;  // the CatalogState::revision of the copy in the directory
  bool is_copy_failing_ = false;
  std::map<std::string, std::string> crashed_;  // the objects that have yet to be paused in the catalog, with the reason
  runtime::Event catalog_changed_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::engine
