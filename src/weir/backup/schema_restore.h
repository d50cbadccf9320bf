// Restores the schemas of a backup into a cluster whose registry is in use. Records of other topics, and the caches of clients,
// refer to that registry's IDs, so its topic is never replaced: the saved schemas are added to it.
//
// Owner: one task.
#pragma once

#include <map>
#include <string>

#include "weir/backup/run.h"
#include "weir/backup/topic_plan.h"
#include "weir/registry/merge.h"
#include "weir/registry/topic_reader.h"

namespace weir::backup {

class SchemaRestore {
 public:
  // The arguments outlive the object.
  SchemaRestore(ClientContext& context, const RestoreArgs& args) : context_(context), args_(args), target_(context.cluster) {}

  // Reads both registries, and changes nothing. `manifest` has all topics of the backup. Errors: kAlreadyExists if the schemas
  // would be added, but an ID or a version has another meaning in the cluster.
  Task<Result<void>> prepare(const Manifest* manifest);
  // If false, _schemas is restored like any other topic, or is not selected.
  bool is_merged() const { return is_merged_; }
  bool adds_records() const { return !plan_.records.empty(); }
  // Reports the merge, or the restored topics whose schemas the cluster will lack. `records` is by topic.
  void describe(const std::map<std::string, RecordSummary>& records, PlanMessages& messages) const;
  // Can be repeated after an error.
  Task<Result<void>> restore();

 private:
  // Returns false if the topic is missing, or is being restored.
  Task<Result<bool>> read_target();
  Task<Result<void>> read_saved(const BackupTopic* topic);
  Result<void> plan_merge();

  ClientContext& context_;
  const RestoreArgs& args_;
  registry::Subjects saved_;
  registry::TopicReader target_;
  Uuid saved_topic_;
  Uuid target_topic_;
  bool is_target_known_ = true;
  bool is_merged_ = false;
  registry::MergePlan plan_;
  size_t unsupported_records_ = 0;  // of the backup
};

}  // namespace weir::backup
