// Restores the SQL objects of a backup into the topics of a cluster or a group, after the records. A single node uses these
// topics from then on.
//
// Owner: one task.
//
// Invariants: the catalog is stored last and at once, so after an error the target has no object and the restore can be repeated.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "weir/backup/manifest.h"
#include "weir/backup/recovery_record.h"
#include "weir/backup/restored_catalog.h"
#include "weir/backup/rewrite.h"
#include "weir/backup/run.h"

namespace weir::backup {

class JobState;

class SqlRestore {
 public:
  // The arguments outlive the object.
  SqlRestore(ClientContext& context, const RestoreArgs& args, const Manifest& manifest)
      : context_(context), args_(args), manifest_(manifest) {}

  // Checks the backup and the target, and changes nothing. Errors: kAlreadyExists if the target has objects; those of
  // verify_sql() and read_sql(). `owners` are those of AccessPlan.
  Task<Result<void>> prepare(std::map<std::string, Uuid> owners);
  Task<Result<void>> restore(OffsetMaps offsets, RecordedRestore recorded);

  // The number of objects that are restored; 0 if the backup has none or they are skipped.
  size_t objects() const { return plan_.catalog.objects.objects.size(); }
  // Whether objects of the cluster are restored, as opposed to none or those of a group.
  bool has_cluster_state() const { return !plan_.catalog.objects.is_empty() && manifest_.sql->group.empty(); }
  bool is_recovery_open() const { return is_recovery_open_; }
  // The lines that tell the user how to start the objects.
  std::string next_steps() const;
  // The statements that resume the objects that are restored paused.
  const std::vector<std::string>& paused() const { return plan_.paused; }
  const std::vector<std::string>& warnings() const { return plan_.warnings; }

 private:
  Task<Result<void>> plan(std::map<std::string, Uuid> owners);
  void warn(std::string warning);
  const BackupTopic* saved_topic(Uuid id) const;
  Task<Result<void>> restore_job(uint64_t id, uint64_t origin);
  void translate_positions(uint64_t id, JobState& state);
  Task<Result<void>> translate_sinks(uint64_t id, JobState* state);
  Task<Result<void>> store_catalog();
  Task<void> wait_for_nodes();

  ClientContext& context_;
  const RestoreArgs& args_;
  const Manifest& manifest_;
  RestoredCatalog plan_;
  std::map<uint64_t, std::set<std::string>> sources_;  // the names of those that each job reads
  OffsetMaps offsets_;
  std::map<std::string, Uuid> topic_ids_;  // in the target
  bool has_renumbered_source_ = false;
  bool is_recovery_open_ = false;  // until restore(), what is expected
};

}  // namespace weir::backup
