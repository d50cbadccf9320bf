// weir recovery begin.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/cli/any_command.h"
#include "weir/cli/load_config.h"
#include "weir/codec/json_writer.h"
#include "weir/node/recovery/snapshot_marker.h"
#include "weir/runtime/real/process.h"

namespace weir::cli {
namespace {

constexpr std::string_view kRecoveryBeginPage = R"(weir recovery begin: declare that a node's directories are a snapshot

usage: weir recovery begin [server.properties] [options]

When a whole cluster is started from snapshots of its disks, run this command for each node before its first start. The
cluster then serves records and views, but runs no SQL job or connector and does not write to tiered storage until
weir recovery finish. Do not use it for a node that rejoins its running cluster. The command can be repeated.

  --data-dir DIR              the node's data directory
  --override KEY=VALUE        set one property, as for weir serve; repeatable
  --json                      print one JSON object

exit codes: 0 declared, 1 failed and nothing was changed, 2 usage error

example
  weir recovery begin --data-dir /var/lib/weir
)";

struct RecoveryBeginArgs {
  ConfigArgs config;
  bool is_json = false;
};

runtime::Task<int> run_recovery_begin(runtime::Environment& env, std::vector<std::string> dirs, bool is_json) {
  const Result<node::DeclaredNode> declared = co_await node::declare_snapshot(env.disk, std::move(dirs));
  if (!declared) {
    command::report(declared.error());
    co_return kFailed;
  }
  if (is_json) {
    codec::JsonWriter json;
    json.begin_object().field("cluster", declared->cluster_id).field("node", declared->id);
    command::print_json_line(json.key("other_nodes").array(declared->other_nodes).end_object());
    co_return kDone;
  }
  fmt::print("node {} of cluster {} is declared a snapshot; next steps\n", declared->id, declared->cluster_id);
  if (!declared->other_nodes.empty())
    fmt::print("  declare the snapshots of the other nodes ({}), and make sure that none can reach the original cluster\n",
               fmt::join(declared->other_nodes, ", "));
  fmt::print("  start the {} as usual\n  once the original is gone, run weir recovery finish\n",
             declared->other_nodes.empty() ? "node" : "nodes");
  co_return kDone;
}

void declare_recovery_begin(OptionList& options, RecoveryBeginArgs& args) {
  declare_config(options, args.config);
  options.flag("--json", args.is_json);
}

int start_recovery_begin(const RecoveryBeginArgs& args) {
  const std::optional<node::Configuration> configuration = load_config(args.config);
  if (!configuration) return kUsage;
  runtime::RealProcess process({.log_level = LogLevel::kError});
  return process.run(&run_recovery_begin, configuration->options.logs.dirs, args.is_json);
}

}  // namespace

extern constinit const Command kRecoveryBeginCommand{"recovery begin", kRecoveryBeginPage,
                                                     &command::action<declare_recovery_begin, start_recovery_begin>};

}  // namespace weir::cli
