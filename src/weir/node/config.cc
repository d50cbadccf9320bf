#include "weir/node/config.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/connect/owner_access.h"
#include "weir/node/ignored_settings.h"
#include "weir/node/join/cluster_config.h"
#include "weir/node/listeners.h"
#include "weir/node/service_listeners.h"
#include "weir/node/settings.h"
#include "weir/node/sql/engine_config.h"
#include "weir/node/tier_store.h"
#include "weir/node/temporary_settings.h"
#include "weir/storage/log_options.h"

namespace weir::node {
namespace {

constexpr int64_t kJournalBytesMin = 1 << 20;
constexpr Duration kTemporaryDrain = 100ms;  // tests often leave their clients connected

std::string absolute(std::string_view path, std::string_view working_dir) {
  std::string whole = path.starts_with('/') ? std::string(path) : fmt::format("{}/{}", working_dir, path);
  while (whole.size() > 1 && whole.ends_with('/')) whole.pop_back();
  return whole;
}

// The log directories, the metadata log's first.
std::vector<std::string> choose_directories(const Settings& settings, const ConfigInput& input, Problems& problems) {
  if (input.data_dir) return {absolute(*input.data_dir, input.working_dir) + "/log"};
  const std::string metadata_dir = text_of(settings, "metadata.log.dir");
  if (is_controller_only(settings) && !metadata_dir.empty()) return {absolute(metadata_dir, input.working_dir)};
  std::vector<std::string> dirs;
  const std::string_view option = settings.contains("log.dirs") ? "log.dirs" : "log.dir";
  if (!settings.contains(option)) {
    dirs.push_back(absolute(input.default_data_dir, input.working_dir) + "/log");
  } else {
    for (const std::string& dir : list_of(settings, option)) dirs.push_back(absolute(dir, input.working_dir));
  }
  for (size_t i = 0; i < dirs.size(); ++i) {
    if (std::find(dirs.begin(), dirs.begin() + static_cast<ptrdiff_t>(i), dirs[i]) != dirs.begin() + static_cast<ptrdiff_t>(i)) {
      problems.push_back(problem_at(where_set(settings, option), fmt::format("{} lists {} twice", option, dirs[i])));
    }
  }
  if (!metadata_dir.empty()) {
    const auto at = std::ranges::find(dirs, absolute(metadata_dir, input.working_dir));
    if (at == dirs.end()) {
      problems.push_back(
          problem_at(where_set(settings, "metadata.log.dir"),
                     fmt::format("metadata.log.dir = \"{}\" must be one of log.dirs ({})", metadata_dir, fmt::join(dirs, ", "))));
    } else {
      std::rotate(dirs.begin(), at, at + 1);
    }
  }
  return dirs;
}

void warn_of_unused_directories(const Settings& settings, const ConfigInput& input, std::vector<std::string>& warnings) {
  for (const std::string_view option : {"log.dirs", "log.dir"}) {
    if (!input.data_dir || !settings.contains(option)) continue;
    warnings.push_back(problem_at(where_set(settings, option), fmt::format("{} = \"{}\" is ignored: --data-dir overrides it",
                                                                           option, text_of(settings, option))));
  }
}

// Outside the log directories: Kafka opens these too, and knows nothing of ours.
std::string default_state_dir(const Settings& settings, const ConfigInput& input, const std::vector<std::string>& log_dirs) {
  if (input.data_dir) return absolute(*input.data_dir, input.working_dir) + "/state";
  if (!settings.contains("log.dirs") && !settings.contains("log.dir"))
    return absolute(input.default_data_dir, input.working_dir) + "/state";
  return log_dirs.front() + "-state";
}

BrokerId choose_node_id(const Settings& settings, Problems& problems) {
  const bool has_node_id = settings.contains("node.id");
  const bool has_broker_id = settings.contains("broker.id") && number_of(settings, "broker.id") >= 0;
  if (has_node_id && has_broker_id && number_of(settings, "node.id") != number_of(settings, "broker.id")) {
    problems.push_back(problem_at(where_set(settings, "broker.id"),
                                  fmt::format("broker.id = {} and node.id = {} differ; broker.id is the older name of node.id",
                                              number_of(settings, "broker.id"), number_of(settings, "node.id"))));
  }
  if (has_node_id) return BrokerId(static_cast<int32_t>(number_of(settings, "node.id")));
  return BrokerId(has_broker_id ? static_cast<int32_t>(number_of(settings, "broker.id")) : 1);
}

void fill_server(const Settings& settings, server::ServerOptions& server) {
  const auto size = [&](std::string_view option) { return static_cast<size_t>(number_of(settings, option)); };
  server.socket_request_max_bytes = size("socket.request.max.bytes");
  const int64_t idle_ms = number_of(settings, "connections.max.idle.ms");
  server.connections_max_idle = storage::duration_of_ms(idle_ms < 0 ? INT64_MAX : idle_ms);  // negative: never
  if (settings.contains("max.connections")) server.max_connections = size("max.connections");
  if (settings.contains("max.connections.per.ip")) server.max_connections_per_ip = size("max.connections.per.ip");
  // -1 is no bound in Kafka; ours stays as it is.
  const int64_t queued = number_of(settings, "queued.max.request.bytes");
  if (queued > 0) server.request_bytes_max = static_cast<size_t>(queued);
  server.fetch_max_bytes = static_cast<int32_t>(number_of(settings, "fetch.max.bytes"));
  server.fetch_session_slots = size("max.incremental.fetch.session.cache.slots");
  server.max_request_partition_size_limit = static_cast<int32_t>(number_of(settings, "max.request.partition.size.limit"));
}

SocketChoice choose_sockets(const Settings& settings) {
  const auto number = [&](std::string_view option) -> std::optional<int> {
    if (!settings.contains(option)) return std::nullopt;
    return static_cast<int>(number_of(settings, option));
  };
  return {number("socket.listen.backlog.size"), number("socket.send.buffer.bytes"), number("socket.receive.buffer.bytes")};
}

ShardChoice choose_shards(const Settings& settings, const ConfigInput& input, const NodeOptions& options) {
  constexpr size_t kDefaultShardsMax = 8;
  const int64_t configured = number_of(settings, "weir.shards");
  const size_t automatic = options.is_broker ? std::min(input.cpus, kDefaultShardsMax) : 1;
  return {.count = configured > 0 ? static_cast<size_t>(configured) : automatic,
          .threshold = static_cast<double>(number_of(settings, "weir.shards.threshold.percent")) / 100};
}

void fill_storage(const Settings& settings, NodeOptions& options) {
  options.logs.tail_cache_bytes = static_cast<size_t>(number_of(settings, "weir.tail.cache.bytes"));
  options.logs.journal_bytes = number_of(settings, "weir.journal.bytes");
  if (settings.contains("weir.disk.reserve.bytes.max")) {
    options.logs.disk_reserve_bytes = number_of(settings, "weir.disk.reserve.bytes.max");
  }
  if (settings.contains("num.recovery.threads.per.data.dir")) {
    options.logs.recoveries_in_parallel_max = static_cast<int>(number_of(settings, "num.recovery.threads.per.data.dir"));
  }
  options.logs.recovery_point_checkpoint_ms = number_of(settings, "log.flush.offset.checkpoint.interval.ms");
  options.logs.log_start_checkpoint_ms = number_of(settings, "log.flush.start.offset.checkpoint.interval.ms");
  options.logs.high_watermark_checkpoint_ms = number_of(settings, "replica.high.watermark.checkpoint.interval.ms");
  options.retention_check = storage::duration_of_ms(number_of(settings, "log.retention.check.interval.ms"));
  options.first_retention_check = storage::duration_of_ms(number_of(settings, "log.initial.task.delay.ms"));
  options.quorum.segment_bytes = static_cast<uint64_t>(number_of(settings, "metadata.log.segment.bytes"));
  options.quorum.retention_bytes = static_cast<uint64_t>(number_of(settings, "metadata.max.retention.bytes"));
  options.quorum.retention_ms = number_of(settings, "metadata.max.retention.ms");
  options.snapshot_bytes = static_cast<uint64_t>(number_of(settings, "metadata.log.max.record.bytes.between.snapshots"));
  options.snapshot_interval_ms = number_of(settings, "metadata.log.max.snapshot.interval.ms");
}

// What DescribeConfigs shows as given: what was set, and what Kafka would have required.
metadata::StaticConfig static_config_of(const Settings& settings, const ConfigInput& input, const NodeOptions& options) {
  metadata::StaticConfig values;
  for (const auto& [name, setting] : settings) values[name] = setting.value;
  std::string controllers;
  for (const server::ListenerOptions& listener : options.server.listeners) {
    if (listener.serves_controller) controllers += (controllers.empty() ? "" : ",") + listener.name;
  }
  values["node.id"] = fmt::format("{}", options.server.node_id);
  values["process.roles"] = is_broker_only(settings) ? "broker" : options.is_broker ? "broker,controller" : "controller";
  if (!controllers.empty()) values["controller.listener.names"] = controllers;
  if (opens_securely(settings, input)) {
    values.try_emplace("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    values.try_emplace("super.users", "User:admin");
  }
  if (settings.contains("cordoned.log.dirs")) {
    std::vector<std::string> cordoned = list_of(settings, "cordoned.log.dirs");
    for (std::string& dir : cordoned) dir = dir == "*" ? dir : absolute(dir, input.working_dir);
    values["cordoned.log.dirs"] = fmt::format("{}", fmt::join(cordoned, ","));
  }
  values["log.dirs"] = fmt::format("{}", fmt::join(options.logs.dirs, ","));
  return values;
}

}  // namespace

std::expected<Configuration, Problems> configure(const ConfigInput& input) {
  GatheredSettings gathered = gather_settings(input);
  WEIR_ASSERT(!input.is_temporary || input.data_dir.has_value());
  if (input.is_temporary) apply_temporary_settings(gathered);
  if (input.is_insecure) gathered.settings.try_emplace("weir.access.token.required", Setting{"false", "--insecure"});
  const Settings& settings = gathered.settings;
  Problems problems = std::move(gathered.problems);
  Configuration chosen;
  chosen.input = input;
  chosen.warnings = std::move(gathered.warnings);
  warn_of_unused_directories(settings, input, chosen.warnings);
  chosen.notes = std::move(gathered.notes);

  NodeOptions& options = chosen.options;
  options.server.node_id = choose_node_id(settings, problems);
  options.logs.node_id = options.server.node_id;
  options.has_node_id = settings.contains("node.id") || number_of(settings, "broker.id") >= 0;
  options.logs.dirs = choose_directories(settings, input, problems);
  const std::string chosen_dir = text_of(settings, "weir.state.dir");
  const std::string state_dir =
      chosen_dir.empty() ? default_state_dir(settings, input, options.logs.dirs) : absolute(chosen_dir, input.working_dir);
  options.state_dir = state_dir + "/access";  // we replace and remove files there: none of a user's may have their names
  auto listeners = choose_listeners(settings, input, options.state_dir);
  const std::string among_brokers = listeners ? listeners->among_brokers : "";
  if (listeners) {
    ServiceListeners doors = read_service_listeners(settings, input, *listeners, problems);
    options.http = std::move(doors.http);
    options.postgres = std::move(doors.postgres);
    options.postgres_sessions_per_user_max = number_of(settings, "weir.postgres.max.connections.per.user");
    options.registry = std::move(doors.registry);
    options.mqtt = std::move(doors.mqtt);
    options.endpoints = std::move(doors.endpoints);
    options.doors = std::move(doors.security);
    choose_cluster(settings, *listeners, chosen, problems);
    if (!options.join.empty()) std::ranges::move(listeners->missing, std::back_inserter(problems));
    options.server.listeners = std::move(listeners->listeners);
    options.advertised = std::move(listeners->advertised);
    options.tls = std::move(listeners->tls);
    options.to_controllers = std::move(listeners->to_controllers);
    options.to_brokers = std::move(listeners->to_brokers);
    options.join_secret = auth::Secret(text_of(settings, "weir.join.secret"));
    std::ranges::move(listeners->warnings, std::back_inserter(chosen.warnings));
    std::ranges::move(doors.warnings, std::back_inserter(chosen.warnings));
  } else {
    std::ranges::move(listeners.error(), std::back_inserter(problems));
  }
  const bool is_loopback_only =
      std::ranges::all_of(options.server.listeners,
                          [](const server::ListenerOptions& one) { return is_loopback(one.bind.host); }) &&
      (!options.registry || is_loopback(options.registry->bind.host)) &&
      (!options.postgres || is_loopback(options.postgres->bind.host)) &&
      (!options.mqtt || is_loopback(options.mqtt->bind.host)) &&
      (!options.http || (is_loopback(options.http->bind.host) && !options.http->proxy.url));
  options.engine = read_engine_options(settings, input, state_dir, is_loopback_only, problems);
  options.server.guards_node_state = connect::has_owners_choice(options.engine.connector_access) && !input.is_insecure;
  if (options.http) options.engine.sender.console_url = console_url_of(*options.http);
  if (number_of(settings, "weir.shards") == 0) {
    problems.push_back(problem_at(where_set(settings, "weir.shards"), "weir.shards = 0 is invalid: expected 1 to 64, or -1 for one per CPU"));
  }
  if (const int64_t bytes = number_of(settings, "weir.journal.bytes"); bytes > 0 && bytes < kJournalBytesMin) {
    problems.push_back(problem_at(where_set(settings, "weir.journal.bytes"),
                                  fmt::format("weir.journal.bytes = {} is too small: expected at least {}, or 0", bytes, kJournalBytesMin)));
  }
  if (!problems.empty()) return std::unexpected(std::move(problems));

  const std::string rack = text_of(settings, "broker.rack");
  if (!rack.empty()) options.rack = rack;
  fill_server(settings, options.server);
  fill_storage(settings, options);
  if (input.is_temporary) options.drain = kTemporaryDrain;
  options.heartbeat_interval = choose_heartbeat_interval(settings, chosen.warnings);
  warn_of_ignored_settings(settings, options, chosen.warnings);
  chosen.shards = choose_shards(settings, input, options);
  chosen.sockets = choose_sockets(settings);
  options.static_config = static_config_of(settings, input, options);
  if (const Result<void> tier = check_tier_options(options.static_config); !tier)
    return std::unexpected(Problems{std::string(tier.error().message())});
  name_listeners(options);
  if (!among_brokers.empty()) options.static_config["inter.broker.listener.name"] = among_brokers;
  return chosen;
}

}  // namespace weir::node
