#include "weir/cli/command_list.h"

namespace weir::backup {
extern const command::Command kBackupCommand, kRestoreCommand;
}  // namespace weir::backup

namespace weir::bench {
extern const command::Command kBenchCommand, kBenchProduceCommand, kBenchConsumeCommand, kBenchE2eCommand,
    kBenchConnectionsCommand, kBenchGroupsCommand;
}  // namespace weir::bench

namespace weir::demo {
extern const command::Command kDemoCommand, kDemoEventsCommand, kDemoMemberCommand, kDemoShopCommand, kDemoRunCommand,
    kDemoCheckCommand;
}  // namespace weir::demo

namespace weir::shell {
extern const command::Command kSqlCommand, kSqlJobsCommand, kSqlMoveCommand;
}  // namespace weir::shell

namespace weir::cli {

extern const Command kServeCommand, kFormatCommand, kAdoptCommand, kLogCommand, kLogDumpCommand, kDocCommand,
    kDocConfigurationCommand, kTopicCommand, kTopicListCommand, kTopicDescribeCommand, kTopicCreateCommand, kTopicDeleteCommand,
    kTopicAlterCommand, kTopicDeleteRecordsCommand, kProduceCommand, kConsumeCommand, kClusterCommand, kClusterInviteCommand,
    kClusterWaitCommand, kClusterBalanceCommand, kClusterRemoveCommand, kClusterUpgradeCommand, kClusterElectCommand,
    kClusterRecoverCommand, kConfigCommand, kConfigGetCommand, kConfigSetCommand, kGroupCommand, kGroupListCommand,
    kGroupDescribeCommand, kGroupRebalancesCommand, kGroupResetCommand, kGroupDeleteCommand, kQuotaCommand, kQuotaListCommand,
    kQuotaSetCommand, kQuotaDeleteCommand, kUserCommand, kUserAddCommand, kUserListCommand, kUserRemoveCommand, kLoginCommand,
    kLogoutCommand, kCertCommand, kCertShowCommand, kCertIssueCommand, kCertImportCommand, kCertTrustCommand, kAclCommand,
    kAclAllowCommand, kAclDenyCommand, kAclListCommand, kAclRemoveCommand, kAclCheckCommand, kAuditCommand, kAuditVerifyCommand,
    kTxnCommand, kTxnListCommand, kTxnDescribeCommand, kTxnDiagnoseCommand, kTxnAbortCommand, kDoctorCommand, kCompletionCommand,
    kVersionCommand, kAlertCommand, kAlertListCommand, kAlertShowCommand, kSqlRunCommand, kSqlLoadCommand, kSqlExportCommand,
    kSqlTestCommand, kTierCommand, kTierCheckCommand, kTierRepairCommand, kTierRestoreCommand, kMirrorCommand,
    kMirrorCreateCommand, kMirrorStatusCommand, kMirrorPromoteCommand, kMirrorPauseCommand, kMirrorResumeCommand,
    kMirrorVerifyCommand, kMirrorDeleteCommand, kRecoveryCommand, kRecoveryStatusCommand, kRecoveryFinishCommand,
    kRecoveryBeginCommand;

namespace {

constexpr std::string_view kWeirPage = R"(weir: a Kafka-compatible streaming platform

usage: weir COMMAND [options]

server
  serve [server.properties]   run a node (combined broker and controller)
  format                      format a data directory with a given cluster ID
  adopt DIR...                take over the log directories of a Kafka node

clients and administration (Weir or Kafka clusters)
  topic COMMAND               manage topics: list, describe, create, delete, alter, delete-records
  produce TOPIC               write lines of standard input to a topic
  consume TOPIC               print the records of a topic, optionally in a consumer group
  group COMMAND               manage consumer groups: list, describe, rebalances, reset, delete
  config get|set              configure topics, brokers, groups and client metrics
  txn COMMAND                 manage transactions: list, describe, diagnose, abort
  quota list|set|delete       manage client quotas
  cluster [COMMAND]           show cluster status, or: invite, wait, balance, elect, remove, upgrade, recover

security
  login HOST                  save credentials for later commands; logout deletes them
  user add|list|remove        manage users
  acl COMMAND                 manage ACLs: allow, deny, list, remove, check
  cert COMMAND                manage TLS certificates: show, issue, import, trust
  audit [verify]              show or verify the audit log

SQL and alerts
  sql                         open a SQL shell; -c 'SELECT ...' runs one query
  sql load FILE               deploy the views and alerts of a SQL file to a running node
  sql run FILE                run the views and alerts of a SQL file against any Kafka cluster
  sql test FILE...            check the views and alerts of SQL files against expected results
  sql jobs|move               show where SQL jobs run, or move one to another node
  sql export --to flink FILE  translate a SQL file to Flink SQL
  alert list|show             inspect alert firings and their source records

operations
  doctor                      check a cluster for problems
  log dump FILE|DIR...        print log segments, indexes, checkpoints and snapshots
  backup --to DIR             back up topics, committed offsets and SQL objects
  restore DIR                 restore a backup
  tier check|repair|restore   check or repair tiered storage, or rebuild a cluster from it
  mirror COMMAND              copy another cluster: create, status, promote, pause, resume, verify, delete
  recovery COMMAND            after a promotion or a restore: status, finish; begin for a snapshot
  bench COMMAND               run a benchmark: produce, consume, e2e, connections, groups

demos
  demo run                    run a shop or sensor demo with a live dashboard and email alerts
  demo check                  run the demo at full speed with crashes, and verify the results
  demo events                 generate reproducible shop events as JSON lines
  demo member|shop            aggregate shop events in a consumer group, and show the totals

other
  completion bash|zsh|fish    print a shell completion script
  version                     print the version
  COMMAND --help              show the options of a command

examples
  weir serve                                        run on localhost:9092 with default settings
  weir serve --port 19092 --data-dir /tmp/weir      use another port and data directory
  weir topic create shop --partitions 4
  weir demo events --count 100000 | weir produce shop -k '\t'
  weir consume shop --from -5 --format '%p/%o %k %v\n'

exit codes: 0 success, 1 failure, 2 usage or configuration error
)";

}  // namespace

std::span<const Command> command_list() {
  static const Command kAll[] = {
      {"", kWeirPage, nullptr},
      kServeCommand,
      kFormatCommand,
      kAdoptCommand,
      kLogCommand,
      kLogDumpCommand,
      demo::kDemoCommand,
      demo::kDemoEventsCommand,
      demo::kDemoMemberCommand,
      demo::kDemoShopCommand,
      demo::kDemoRunCommand,
      demo::kDemoCheckCommand,
      kDocCommand,
      kDocConfigurationCommand,
      kTopicCommand,
      kTopicListCommand,
      kTopicDescribeCommand,
      kTopicCreateCommand,
      kTopicDeleteCommand,
      kTopicAlterCommand,
      kTopicDeleteRecordsCommand,
      kProduceCommand,
      kConsumeCommand,
      kClusterCommand,
      kClusterInviteCommand,
      kClusterWaitCommand,
      kClusterBalanceCommand,
      kClusterRemoveCommand,
      kClusterUpgradeCommand,
      kClusterElectCommand,
      kClusterRecoverCommand,
      kConfigCommand,
      kConfigGetCommand,
      kConfigSetCommand,
      kQuotaCommand,
      kQuotaListCommand,
      kQuotaSetCommand,
      kQuotaDeleteCommand,
      kUserCommand,
      kUserAddCommand,
      kUserListCommand,
      kUserRemoveCommand,
      kLoginCommand,
      kLogoutCommand,
      kCertCommand,
      kCertShowCommand,
      kCertIssueCommand,
      kCertImportCommand,
      kCertTrustCommand,
      kAclCommand,
      kAclAllowCommand,
      kAclDenyCommand,
      kAclListCommand,
      kAclRemoveCommand,
      kAclCheckCommand,
      kAuditCommand,
      kAuditVerifyCommand,
      kGroupCommand,
      kGroupListCommand,
      kGroupDescribeCommand,
      kGroupRebalancesCommand,
      kGroupResetCommand,
      kGroupDeleteCommand,
      kTxnCommand,
      kTxnListCommand,
      kTxnDescribeCommand,
      kTxnDiagnoseCommand,
      kTxnAbortCommand,
      bench::kBenchCommand,
      bench::kBenchProduceCommand,
      bench::kBenchConsumeCommand,
      bench::kBenchE2eCommand,
      bench::kBenchConnectionsCommand,
      bench::kBenchGroupsCommand,
      backup::kBackupCommand,
      backup::kRestoreCommand,
      kTierCommand,
      kTierCheckCommand,
      kTierRepairCommand,
      kTierRestoreCommand,
      kMirrorCommand,
      kMirrorCreateCommand,
      kMirrorStatusCommand,
      kMirrorPromoteCommand,
      kMirrorPauseCommand,
      kMirrorResumeCommand,
      kMirrorVerifyCommand,
      kMirrorDeleteCommand,
      kRecoveryCommand,
      kRecoveryStatusCommand,
      kRecoveryFinishCommand,
      kRecoveryBeginCommand,
      kDoctorCommand,
      kCompletionCommand,
      kVersionCommand,
      kAlertCommand,
      kAlertListCommand,
      kAlertShowCommand,
      shell::kSqlCommand,
      kSqlRunCommand,
      kSqlLoadCommand,
      kSqlExportCommand,
      kSqlTestCommand,
      shell::kSqlJobsCommand,
      shell::kSqlMoveCommand,
  };
  return kAll;
}

}  // namespace weir::cli
