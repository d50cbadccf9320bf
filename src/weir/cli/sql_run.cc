// weir sql run.
#include <signal.h>

#include <fmt/format.h>

#include "weir/base/topic_name.h"
#include "weir/cli/cluster_command.h"
#include "weir/cli/load_config.h"
#include "weir/cli/serving.h"
#include "weir/client/bootstrap.h"
#include "weir/command/data_dir.h"
#include "weir/command/own_process.h"
#include "weir/command/whole_file.h"
#include "weir/connect/owner_access.h"
#include "weir/node/sql/standalone_sql.h"
#include "weir/runtime/peer_account.h"

namespace weir::cli {

using command::monotonic_ns;
using command::read_text_file;

namespace {

constexpr size_t kSqlFileBytesMax = 1 << 20;
constexpr size_t kGroupNameLengthMax = 200;  // leaves room for the suffixes of the topics

constexpr std::string_view kRunPage = R"(weir sql run: run the views and alerts of a SQL file against any Kafka cluster

usage: weir sql run FILE [options]

  FILE                        SQL statements (see docs/sql.md); if the file changes between runs, unchanged
                              views keep their state
  -b, --bootstrap-server LIST host:port[,host:port...] (default localhost:9092)
  --state-dir DIR             directory for the state of the views (default: the file name plus .state, in the
                              current directory)
  --group NAME                share the views with the other processes of this group, which take over from each
                              other; the state is kept in topics NAME-*
  --member NAME               unique name of this process in the group (default: the host name and a suffix, kept
                              in the state directory)
  --http HOST:PORT            address of the web console and HTTP API (default localhost:8080, or the next free port)
  --insecure                  serve other users and machines without the access token, which is logged at startup
  --proxy URL                 HTTP proxy for webhooks, S3 and schema registries (weir.outbound.proxy.url)
  --proxy-exclude LIST        domains, addresses and CIDR ranges that bypass the proxy (default: loopback)
  --config FILE               properties as for weir serve: mail server, memory limit, allowed alert destinations
  --override NAME=VALUE       set one property; repeatable
  --log-level LEVEL           debug, info, warning or error

Runs until Ctrl-C. After a crash it resumes from its saved state, with exactly-once results.
In a group, a file that was loaded before is ignored; weir sql load goes back to an earlier version.
)";

struct RunArgs {
  std::string file;
  ClusterArgs cluster;
  std::optional<std::string> state_dir;
  std::optional<std::string> group;
  std::optional<std::string> member;
  std::optional<std::string> http;
  std::optional<std::string> proxy;
  std::optional<std::string> proxy_exclusions;
  ConfigArgs config;
  std::string log_level = "info";
};

// The names become parts of topic names and group instance IDs.
Result<void> check_group_names(const RunArgs& args) {
  if (args.member && !args.group) return fail(ErrorCode::kInvalidArgument, "--member requires --group");
  for (const auto& [option, name] : {std::pair("--group", args.group), std::pair("--member", args.member)}) {
    if (!name || (is_topic_name(*name) && name->size() <= kGroupNameLengthMax)) continue;
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("invalid value \"{}\" for {}: use 1 to {} letters, digits, periods, underscores and hyphens", *name,
                            option, kGroupNameLengthMax));
  }
  if (args.group && args.group->starts_with("__"))
    return fail(ErrorCode::kInvalidArgument, "--group: names that begin with two underscores are reserved");
  return {};
}

int run_file(RunArgs args) {
  const int64_t started_ns = monotonic_ns();
  if (const Result<void> valid = check_group_names(args); !valid) {
    report(valid.error());
    return kUsage;
  }
  Result<std::string> sql = read_text_file(args.file, kSqlFileBytesMax);
  if (!sql) {
    report(sql.error());
    return kFailed;
  }
  Result<std::vector<runtime::Endpoint>> bootstrap =
      client::parse_bootstrap(args.cluster.bootstrap.empty() ? std::string(command::kDefaultBootstrap) : args.cluster.bootstrap);
  if (!bootstrap) {
    report(bootstrap.error().within("--bootstrap-server"));
    return kUsage;
  }
  const std::string unit = args.file.substr(args.file.rfind('/') + 1);
  const std::string state_dir = command::absolute_path(args.state_dir.value_or(unit + ".state"));
  if (args.http) args.config.overrides.push_back("weir.http.listener=" + *args.http);
  if (args.proxy) args.config.overrides.push_back("weir.outbound.proxy.url=" + *args.proxy);
  if (args.proxy_exclusions) args.config.overrides.push_back("weir.outbound.proxy.exclude=" + *args.proxy_exclusions);
  args.config.data_dir = state_dir;
  const std::optional<node::Configuration> configuration = load_config(args.config);
  if (!configuration) return kUsage;
  for (const std::string& warning : configuration->warnings) report_warning(warning);
  if (configuration->options.static_config.contains("weir.state.dir"))
    report_warning(
        fmt::format("weir.state.dir does not apply to weir sql run, whose state is in {}; use --state-dir", state_dir));
  if (!configuration->options.http) {
    report("weir sql run requires an HTTP listener; specify --http HOST:PORT");
    return kUsage;
  }
  ::signal(SIGPIPE, SIG_IGN);
  runtime::marks_connections = true;
  runtime::RealProcess process({.shards = 2, .log_level = level_of(args.log_level), .holds_signals = true});
  const ServedProcess around(process, started_ns);
  node::StandaloneSqlOptions options{.engine = configuration->options.engine,
                                     .shards = {&process.shard(0), &process.shard(1), &process.environment(1)},
                                     .bootstrap = std::move(*bootstrap),
                                     .http = *configuration->options.http,
                                     .postgres = configuration->options.postgres,
                                     .sql = std::move(*sql),
                                     .unit = unit,
                                     .process = &around,
                                     .host_name = configuration->input.host_name};
  options.http.limits.fit_descriptors(static_cast<int64_t>(command::raise_descriptor_limit() / 2));
  if (configuration->options.doors.requires_token) {
    options.token = node::AccessTokenOptions{.configured = configuration->options.doors.token.configured};
  } else {
    options.engine.connector_access = connect::only_listed(options.engine.connector_access);  // any client acts as the owner
  }
  options.endpoints = configuration->options.endpoints;
  if (const auto& tls = configuration->options.doors.tls) options.endpoint_tls = tls->settings;
  options.engine.group = args.group.value_or("");
  options.engine.member = args.member.value_or("");
  options.engine.dir = state_dir;
  const Serve serve = [&](runtime::StopToken stop) { return node::run_standalone_sql(process.environment(), options, stop); };
  return process.run(serve_until_signal, &process, &serve);
}

void declare_run(OptionList& options, RunArgs& args) {
  options.text("file", args.file).required();
  options.bootstrap(args.cluster.bootstrap);
  options.text("--state-dir", args.state_dir);
  options.text("--group", args.group);
  options.text("--member", args.member);
  options.text("--http", args.http);
  options.flag("--insecure", args.config.is_insecure);
  options.text("--proxy", args.proxy);
  options.text("--proxy-exclude", args.proxy_exclusions);
  options.text("--config", args.config.file);
  options.texts("--override", args.config.overrides);
  options.one_of("--log-level", args.log_level, {"debug", "info", "warning", "error"});
}

}  // namespace

extern constinit const Command kSqlRunCommand{"sql run", kRunPage, &command::action<declare_run, run_file>};

}  // namespace weir::cli
