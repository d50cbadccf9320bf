// weir backup.
#include "weir/backup/run.h"
#include "weir/command/command.h"

namespace weir::backup {

using command::Command;
using command::OnInterrupt;
using command::OptionList;
using command::run_client;

namespace {

constexpr std::string_view kBackupPage =
    R"(weir backup: back up topics, committed offsets, users, ACLs, and SQL objects with their state

usage: weir backup --to DIR [options]
       weir backup --verify DIR

  --to DIR                    a new or empty directory for the Kafka log segments and backup.json
  --topic NAME                back up only this topic, and no SQL objects or users; repeatable (default: all
                              except internal topics)
  --no-groups                 omit the offsets and configurations of groups
  --no-sql                    omit the SQL objects and their state
  --no-users                  omit users, roles, ACLs and quotas
  --allow-gaps                exit with 0 even if retention deletes records before they are copied
  --sql-group NAME            back up the objects of weir sql run --group NAME instead of those of the cluster
  --verify                    check every checksum, batch and record of a backup; does not need a cluster

  {connection options}
  --json                      print one JSON object

The backup contains no records of open or aborted transactions, and no committed offset beyond its records. It is not
atomic across partitions: each is copied up to its own last stable offset, so a committed transaction can be included
in one partition and missing from another. To avoid this, stop transactional producers and let their transactions end.

Producers and consumers can otherwise keep running. The command uses only the Kafka protocol, so it works with any
Kafka cluster. Broker configuration is not included, nor are the passwords of Apache Kafka.
Ctrl-C removes the partial backup.

Only a super user can back up the credentials and SQL objects of a Weir cluster. Statements can contain passwords.

exit codes: 0 complete, 1 failed or incomplete, 2 usage error

examples
  weir backup --to /backup/2026-11-28
  weir backup --verify /backup/2026-11-28
  weir log dump /backup/2026-11-28/topics/clicks/0
)";

void declare_backup(OptionList& options, BackupArgs& args) {
  options.cluster(args.cluster);
  options.text("--to,dir", args.dir).required();
  const command::Option topics = options.texts("--topic", args.topics);
  options.flag("--no-groups", args.no_groups);
  const command::Option no_sql = options.flag("--no-sql", args.no_sql);
  options.text("--sql-group", args.sql_group).excludes(no_sql).excludes(topics);
  options.flag("--no-users", args.no_users);
  options.flag("--allow-gaps", args.allow_gaps);
  options.flag("--verify", args.verify);
}

int start_backup(const BackupArgs& args) {
  return args.verify ? verify_backup(args) : run_client(args, args.cluster, &run_backup, OnInterrupt::kStop);
}

}  // namespace

extern constinit const Command kBackupCommand{"backup", kBackupPage, &command::action<declare_backup, start_backup>};

}  // namespace weir::backup
