// Checks that a cluster can take the topics and groups of a backup, without changing either.
//
// What the cluster does not reveal to the user, such as the options and disks of its brokers, is not checked.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/backup/run.h"
#include "weir/backup/schema_restore.h"
#include "weir/backup/topic_plan.h"

namespace weir::backup {

struct RestorePlan {
  std::map<std::string, TopicPlan> topics;
  std::vector<std::string> notes;
  std::vector<std::string> warnings;
  bool records_recovery = false;  // the options of all brokers show that they know recoveries
};

struct RestoreInput {
  const RestoreArgs& args;
  const Manifest& manifest;
  const std::map<std::string, RecordSummary>& records;  // by topic
  const std::map<std::string, Uuid>& existing;          // the topics of the backup that the cluster has
  const SchemaRestore& schemas;
  bool writes_catalog = false;  // that of the cluster's SQL objects
};

// Errors: kInvalidArgument for a malformed --config; kPermissionDenied; kNonEmptyGroup; kPolicyViolation for a mirrored topic;
// the error with which the cluster would reject a part of the restore.
Task<Result<RestorePlan>> plan_restore(ClientContext* context, RestoreInput input);

// Sets `overrides`, and removes those of `previous` that it lacks. Retries if a connection fails.
Task<Result<void>> replace_overrides(ClientContext* context, std::string topic, TopicConfigs previous, TopicConfigs overrides,
                                     bool validate_only);

// Rejects the restore of SQL state that the node reserves for its owner. With `no_sql`, removes those topics from the manifest.
Task<Result<void>> check_node_state(ClientContext* context, Manifest* manifest, bool writes_catalog, bool no_sql);

}  // namespace weir::backup
