// weir restore.
#include "weir/backup/run.h"
#include "weir/command/command.h"

namespace weir::backup {

using command::Command;
using command::OnInterrupt;
using command::Option;
using command::OptionList;

namespace {

constexpr std::string_view kRestorePage = R"(weir restore: restore a backup into a cluster

usage: weir restore DIR [options]

  --topic NAME                restore only this topic, and no SQL objects or users; repeatable
  --no-groups                 omit the offsets and configurations of groups
  --no-sql                    omit the SQL objects and their state
  --no-users                  omit users, roles, ACLs and quotas
  --merge-users               add those that the cluster lacks, even if it is in use or has its own
  --no-pause                  start all SQL objects and finish the recovery; only if the original cluster is gone
  --replicas N                replication factor (default: as in the backup, limited to the number of brokers)
  --config [TOPIC:]KEY=VALUE  set an option of one topic, or of all but internal ones, such as retention.ms=-1;
                              repeatable
  --dry-run                   make all checks, and show what would be restored
  --resume                    resume an interrupted restore
  --overwrite                 delete existing topics with the same names first

  {connection options}
  --json                      print one JSON object

By default, if any of the topics exists, nothing is changed. Timestamps, headers and compression are preserved.
Offsets are preserved if the log started at 0 and had no gaps. Otherwise records are renumbered from 0, and committed
offsets are adjusted so that each group resumes at the same record.

The backup and the cluster are checked before anything is changed. Topics keep their retention, cleanup policy and
limits, even if these were defaults of the original brokers. Options that the cluster rejects are skipped with a warning.

Users, roles, ACLs and quotas are restored into a new cluster. If they could give anyone more access than the backup
had, the command fails until you choose --no-users or --merge-users. No password or quota is replaced.

SQL objects continue from their state. The cluster must have none yet, and only a super user can restore them. Alerts
that send messages, and sources and sinks with a connector, are restored paused, because the original cluster may still
run them. Once it is gone, run weir recovery finish, and then the statements that the command prints. The command also
prints whatever it cannot restore exactly.

examples
  weir restore /backup/2026-11-28 --bootstrap-server new-cluster:9092
  weir restore /backup/2026-11-28 --topic clicks --dry-run
)";

void declare_restore(OptionList& options, RestoreArgs& args) {
  options.cluster(args.cluster);
  options.text("--from,dir", args.dir).required();
  options.texts("--topic", args.topics);
  options.flag("--no-groups", args.no_groups);
  const Option no_sql = options.flag("--no-sql", args.no_sql);
  options.flag("--no-pause", args.no_pause).excludes(no_sql);
  const Option no_users = options.flag("--no-users", args.no_users);
  options.flag("--merge-users", args.merge_users).excludes(no_users);
  options.number("--replicas", args.replicas, 1, 32'767);
  options.texts("--config", args.configs);
  const Option resume = options.flag("--resume", args.resume);
  options.flag("--overwrite", args.overwrite).excludes(resume);
  options.flag("--dry-run", args.dry_run);
}

}  // namespace

extern constinit const Command kRestoreCommand{"restore", kRestorePage,
                                               &command::with_cluster<declare_restore, run_restore, OnInterrupt::kStop>};

}  // namespace weir::backup
