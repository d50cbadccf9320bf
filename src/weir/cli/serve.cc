// weir serve: runs a node until SIGTERM or SIGINT. A second signal ends the process at once.
#include <signal.h>

#include <algorithm>

#include <fmt/ranges.h>

#include "weir/cli/any_command.h"
#include "weir/cli/load_config.h"
#include "weir/cli/serve_temporary.h"
#include "weir/cli/serving.h"
#include "weir/cli/sql_child.h"
#include "weir/cli/temporary_directory.h"
#include "weir/command/own_process.h"
#include "weir/node/http/descriptor_share.h"
#include "weir/node/node.h"
#include "weir/runtime/peer_account.h"
#include "weir/runtime/real/process.h"
#include "weir/runtime/real/sync_policy.h"
#include "weir/storage/file_cache.h"

namespace weir::cli {

using command::raise_descriptor_limit;

namespace {

constexpr std::string_view kServePage = R"(weir serve: run a node until SIGTERM or Ctrl-C; a second Ctrl-C exits immediately

usage: weir serve [server.properties] [options]

configuration (Kafka's property names and defaults; later sources override earlier ones)
  server.properties         a properties file, or a server.yaml with nested or flat keys
  WEIR_LOG_RETENTION_HOURS  environment variables; this one sets log.retention.hours
  --override KEY=VALUE      set one property; repeatable
  --data-dir DIR            data directory; logs are stored in DIR/log (default: see below)
  --port N                  port for Kafka clients; the controller uses N+1, and HTTP the next free port
  --temporary               for tests: use free ports and a new directory, and print them as one JSON line when ready;
                            also stop when a pipe on standard input closes; remove all data on exit

clustering
  --join HOST[:PORT],...    join the Weir or Kafka cluster of these nodes; new nodes that all list each other form one
  --secret-file FILE        the secret from weir cluster invite, or one that all nodes share; or set WEIR_JOIN_SECRET
  --host NAME               accept remote clients and advertise NAME; enables TLS and authentication (weir user add)
  --insecure                serve SQL and HTTP to other machines without the access token; with --host, also disable TLS
                            and authentication, which must be the same on all nodes

logging (to standard error)
  --log-level LEVEL         debug, info (default), warning or error
  --log-json                write one JSON object per line

defaults
  Kafka clients             localhost:9092, local connections only
  controller                localhost:9093
  metrics and health        http://localhost:8080/ (/metrics, /healthz, /readyz)
  data                      /var/lib/weir for root, otherwise $XDG_DATA_HOME/weir or ~/.local/share/weir

examples
  weir serve
  weir serve server.properties --override log.retention.hours=24
  weir serve --host kafka1.corp                                 accept remote clients
  weir serve --host n2 --join n1 --secret-file secret           join n1, after: n1$ weir cluster invite > secret
  weir serve --host n1 --join n1,n2,n3 --secret-file secret     form a cluster; n2 and n3 differ only in --host
  weir serve --port 9192 --data-dir d2 --join localhost:9092    run a second node on this machine
)";

struct ServeArgs {
  ConfigArgs config;
  std::string log_level = "info";
  bool log_json = false;
  int64_t started_ns = 0;
};

runtime::Task<Result<void>> run_node(runtime::RealProcess* process, const node::Configuration* configuration,
                                     runtime::StopToken stop) {
  runtime::Environment* const environment = &process->environment();
  for (const std::string& warning : configuration->warnings) environment->log.warning("{}", warning);
  if (!configuration->notes.empty()) environment->log.info("ignoring options that have no effect in Weir: {}", fmt::join(configuration->notes, ", "));
  node::Node node(*environment, configuration->options);
  if (configuration->input.is_temporary) co_return co_await run_temporary_node(process, &node, configuration, stop);
  co_return co_await node.run(stop);
}

// Log files and connections share the descriptors, so that neither can take the other's: a log that cannot open its file cannot
// acknowledge. What is left over is for pages, directories, the runtime, and files that answers to slow clients still hold.
void share_descriptors(node::NodeOptions& options, size_t shards, uint64_t limit) {
  if (limit == 0) return;
  constexpr uint64_t kPerShard = 3;
  const uint64_t files = limit / 8 * 5;
  const uint64_t others = std::min<uint64_t>(256, limit / 8) + storage::FileCache::lend_max(files) + kPerShard * (shards - 1);
  if (options.http) {
    options.http->shared_descriptors = static_cast<int64_t>(files);
    options.http->limits.fit_descriptors(node::DescriptorShare::available_to_http(options.http->shared_descriptors));
  }
  options.logs.open_files_max = std::clamp<size_t>(files, 1, options.logs.open_files_max);
  options.server.connections_possible = limit > files + others ? limit - files - others : 1;
}

int serve(const ServeArgs& args) {
  std::optional<node::Configuration> configuration = load_config(args.config);
  if (!configuration) return kUsage;
  ::signal(SIGPIPE, SIG_IGN);
  runtime::marks_connections = true;
  share_descriptors(configuration->options, configuration->shards.count, raise_descriptor_limit());
  const runtime::LogFormat log_format = args.log_json ? runtime::LogFormat::kJson : runtime::LogFormat::kText;
  const node::ShardChoice shards = configuration->shards;
  runtime::RealProcess process({.shards = 1,
                                .offload_threads = runtime::kOffloadThreads + shards.count - 1,
                                .log_level = level_of(args.log_level),
                                .log_format = log_format,
                                .holds_signals = true,
                                .sockets = {.backlog = configuration->sockets.backlog.value_or(runtime::kListenBacklog),
                                            .send_buffer_bytes = configuration->sockets.send_buffer_bytes.value_or(-1),
                                            .receive_buffer_bytes = configuration->sockets.receive_buffer_bytes.value_or(-1)}});
  if (shards.count > 1) configuration->options.server.shards = &process.make_shard_pool(shards.count, shards.threshold);
  const ServedProcess around(process, args.started_ns);
  configuration->options.process = &around;
  configuration->options.server.busy_clock = [] { return Duration(command::monotonic_ns()); };
  const auto sql_launcher = make_sql_launcher(process, {configuration->input, level_of(args.log_level), log_format});
  configuration->options.sql_launcher = sql_launcher.get();
  const Serve serve = [&](runtime::StopToken stop) { return run_node(&process, &*configuration, stop); };
  return process.run(serve_until_signal, &process, &serve);
}

int serve_temporarily(ServeArgs args) {
  if (args.config.data_dir) {
    command::report("--temporary cannot be used with --data-dir\na temporary node creates its own directory in $TMPDIR");
    return kUsage;
  }
  if (args.config.join || args.config.host || !args.config.secret_file.empty()) {
    command::report("--temporary cannot be used with --host, --join or --secret-file\na temporary node is a single local node");
    return kUsage;
  }
  reserve_standard_streams();
  // From here on, no signal may end the process before the directory is removed.
  ::signal(SIGPIPE, SIG_IGN);
  runtime::block_signals();
  const auto directory = TemporaryDirectory::create();
  if (!directory) {
    command::report(directory.error().message());
    return kFailed;
  }
  args.config.data_dir = (*directory)->path();
  runtime::skips_fsync = true;
  return serve(args);
}

void declare_serve(OptionList& options, ServeArgs& args) {
  args.started_ns = options.started_ns();
  declare_config(options, args.config);
  options.number("--port", args.config.port, 0, 65'534);
  options.flag("--temporary", args.config.is_temporary);
  options.text("--host", args.config.host);
  options.flag("--insecure", args.config.is_insecure);
  options.text("--join", args.config.join);
  options.text("--secret-file", args.config.secret_file);
  options.one_of("--log-level", args.log_level, {"debug", "info", "warning", "error"});
  options.flag("--log-json", args.log_json);
}

int start_serve(const ServeArgs& args) { return args.config.is_temporary ? serve_temporarily(args) : serve(args); }

}  // namespace

extern constinit const Command kServeCommand{"serve", kServePage, &command::action<declare_serve, start_serve>};

}  // namespace weir::cli
