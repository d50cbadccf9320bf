// weir backup and weir restore, once there is a connection. What they take and print: docs/command-line.md.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/client/partition_key.h"
#include "weir/command/client_command.h"

namespace weir::backup {

using command::ClientContext;
using command::ClusterArgs;

struct BackupArgs {
  ClusterArgs cluster;
  std::string dir;
  std::vector<std::string> topics;  // none: all but internal ones
  bool no_groups = false;
  bool no_sql = false;
  bool no_users = false;  // nor ACLs and quotas
  bool allow_gaps = false;
  std::string sql_group;  // that of `weir sql run --group`; empty for the objects of the cluster
  bool verify = false;  // only look at the directory
  // For weir mirror create --truncate: only these partitions, each from its offset to the high watermark. No summary is printed.
  std::map<client::PartitionKey, Offset> tails = {};
};

struct RestoreArgs {
  ClusterArgs cluster;
  std::string dir;
  std::vector<std::string> topics;  // none: all
  bool no_groups = false;
  bool no_sql = false;
  bool no_users = false;  // nor ACLs and quotas
  bool merge_users = false;
  bool no_pause = false;  // of the SQL objects that affect other systems
  bool overwrite = false;
  bool resume = false;
  bool dry_run = false;
  std::optional<int16_t> replicas;
  std::vector<std::string> configs;  // [TOPIC:]KEY=VALUE
};

// Writes `args.dir`. Errors: kAlreadyExists (the directory is not empty), and those of cluster and disk. After these nothing
// is left there. kPolicyViolation means that the backup was written, but has omissions.
Task<Result<void>> run_backup(ClientContext& context, BackupArgs args);
// Reads a backup and says what is in it, or what is wrong with it. Returns the exit code.
int verify_backup(const BackupArgs& args);

// Errors before anything is changed: kAlreadyExists, kCorruptMessage, and those of read_manifest() and plan_restore(). Later:
// kInvalidRequest if another producer writes to a topic, and those of the cluster, after which --resume continues.
Task<Result<void>> run_restore(ClientContext& context, RestoreArgs args);

}  // namespace weir::backup
