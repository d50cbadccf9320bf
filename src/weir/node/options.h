// Everything a node is started with, as values. The command line makes it from the configuration (config.h); a test or the
// simulator fills it in by hand:
//
//   NodeOptions options = node_options({"/data"}, BrokerId(1), {"broker", 9092}, {"broker", 9093});
//   Node node(environment, options);
//   co_await node.run(stop);
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/auth/access_token.h"
#include "weir/auth/client_login.h"
#include "weir/base/ids.h"
#include "weir/base/time.h"
#include "weir/coordinator/options.h"
#include "weir/coordinator/txn/options.h"
#include "weir/engine/engine_options.h"
#include "weir/http/limits.h"
#include "weir/http/proxy_options.h"
#include "weir/metadata/service.h"
#include "weir/metadata/static_config.h"
#include "weir/runtime/child_process.h"
#include "weir/runtime/network.h"
#include "weir/runtime/shard.h"
#include "weir/server/options.h"
#include "weir/storage/log_manager.h"
#include "weir/tls/settings.h"

namespace weir::oauth {
struct OidcSettings;
}

namespace weir::node {

// How many ports are tried, one after the other, for an HTTP endpoint that nobody asked for by number.
inline constexpr int kHttpPortsTried = 50;

// What the operating system says about this process.
struct ProcessStats {
  double cpu_seconds = 0;
  uint64_t resident_bytes = 0;
  uint64_t virtual_bytes = 0;
  uint64_t open_descriptors = 0;
  uint64_t descriptors_max = 0;
  double start_unix_seconds = 0;
  uint64_t loop_turns = 0;
  uint64_t loop_stalls = 0;
  double longest_turn_seconds = 0;
  int cores = 1;  // of the machine
};

// The process around a node, asked when the node is scraped and when it tells how long its start took.
class Process {
 public:
  virtual ~Process() = default;
  virtual ProcessStats stats() const = 0;
  virtual Duration since_start() const = 0;
};

// An endpoint for HTTP, or for SQL.
struct HttpOptions {
  runtime::Endpoint bind;
  bool next_free_port = false;  // when the port is taken, the next one is tried
  bool is_encrypted = false;    // speaks TLS from the first byte; SQL's clients ask for it later
  std::string told_host = {};   // by which people reach it, where it is not that of `bind`
  http::ProxyOptions proxy = {};
  http::Limits limits = {};
  int64_t shared_descriptors = 0;  // with the cache of log files; 0: unknown
};

// The listener of CREATE ENDPOINT, which is in the SQL process.
struct EndpointOptions {
  HttpOptions listener;
  std::vector<std::string> origins = {};
  std::shared_ptr<const auth::BearerRules> token_rules = {};  // null if no issuer is configured
};

// Where views and alerts run: on a shard of their own, so that a heavy query does not hold up sessions.
struct EngineShards {
  runtime::Shard* here = nullptr;               // the sessions'
  runtime::Shard* there = nullptr;              // the engine's
  runtime::Environment* environment = nullptr;  // the engine's
};

// Of a listener that speaks SSL or SASL_SSL.
struct ListenerTls {
  tls::Settings settings;
  std::string name_rules;          // ssl.principal.mapping.rules
  std::vector<std::string> names;  // for which our own authority signs, where no certificate is configured
};

struct AccessTokenOptions {
  auth::Secret configured = {};  // empty: it is generated
  auth::AccessTokenRules rules = {};
};

// Of the doors for HTTP and SQL.
struct DoorSecurity {
  bool asks = false;               // who comes: as some of Kafka's listeners do
  std::optional<ListenerTls> tls;  // where one of them speaks it
  std::shared_ptr<const oauth::OidcSettings> oidc = nullptr;  // null without single sign-on
  bool requires_token = false;  // weir.access.token.required
  bool is_reachable = false;    // by other machines, directly or through a reverse proxy
  AccessTokenOptions token = {};
};

// How this node speaks to others of its cluster.
struct WayToNodes {
  // None: in the clear. Without a certificate: with the one that our own authority makes for nodes.
  std::optional<tls::Settings> tls;
  std::shared_ptr<const auth::Identity> identity;  // for those that ask who comes by SASL
  std::string listener = {};                       // the listener whose ssl.* options `tls` has
};

// Set if the list of nodes to join includes this node (join/seeds.h).
struct SeedOptions {
  std::vector<runtime::Endpoint> addresses;  // all seeds; cleared at startup if this node already belongs to a cluster
  size_t position = 0;                       // of this node in `addresses`
  bool forms_cluster = false;                // set at startup: this is the first seed, and all seeds are new
  size_t voters_awaited = 0;                 // set at startup: a new seed is ready when the quorum has this many voters
};

struct NodeOptions {
  server::ServerOptions server;         // node id and listeners among it; cluster_id is filled in at the start
  bool has_node_id = false;             // somebody chose it; else a formatted directory's counts, or a free one (join.h)
  std::vector<runtime::Endpoint> join;  // nodes of the cluster that a fresh directory joins; none: it begins a cluster
  auth::Secret join_secret;             // by which it is let in (enrolment.h)
  SeedOptions seeds;
  bool is_broker = true;  // false for a dedicated controller (process.roles=controller)
  WayToNodes to_controllers;
  WayToNodes to_brokers;
  std::vector<runtime::Endpoint> advertised;  // as long as server.listeners; port 0 becomes the port really listened on
  std::map<std::string, ListenerTls> tls;     // by the name of the listener
  DoorSecurity doors;
  std::string state_dir;  // of what is ours alone; Kafka's files lie elsewhere
  std::optional<std::string> rack;
  storage::LogManagerOptions logs;  // the first directory holds the metadata log
  raft::QuorumOptions quorum;       // dir, node_id, directory_id and listeners are filled in at the start
  uint64_t snapshot_bytes = 20ull << 20;
  int64_t snapshot_interval_ms = 3'600'000;
  metadata::StaticConfig static_config;
  std::optional<HttpOptions> http;
  std::optional<HttpOptions> postgres;             // where SQL clients connect; only with sql_launcher
  int64_t postgres_sessions_per_user_max = INT64_MAX;
  std::optional<HttpOptions> registry;             // serves only the schema registry; requires `http`
  std::optional<HttpOptions> mqtt;                 // where MQTT clients publish
  std::optional<EndpointOptions> endpoints;        // only with sql_launcher
  engine::EngineOptions engine;                    // of views and alerts
  runtime::ChildLauncher* sql_launcher = nullptr;  // starts the SQL process; null: this node has no SQL. Outlives the node
  coordinator::PlantedBugs planted_groups;         // tests of the tests
  coordinator::txn::PlantedBugs planted_transactions;
  Duration local_peer_delay_max = 0s;    // for the simulator: delays the node's responses to itself, as a network would
  Duration heartbeat_interval = 500ms;   // broker.heartbeat.interval.ms
  Duration drain = 5s;                   // how long a stop waits for requests under way
  Duration first_retention_check = 30s;  // after the start; then every retention_check
  Duration retention_check = std::chrono::minutes(5);
  const Process* process = nullptr;  // none in a simulation; outlives the node
};

// In state_dir: the socket of the node's owner, the certificate that clients must trust, and how its owner's commands reach other
// nodes.
inline constexpr std::string_view kOwnerSocket = "owner.sock";
inline constexpr std::string_view kAuthorityFile = "ca.pem";
inline constexpr std::string_view kNodeProperties = "node.properties";

// Where Kafka clients connect: "localhost:9092, 10.0.0.1:9092".
std::string kafka_addresses(const NodeOptions& options);
// "listeners" and "advertised.listeners" of static_config, as they are.
void name_listeners(NodeOptions& options);
// What Kafka clients are told: the address of the first listener that is theirs.
runtime::Endpoint address_for_clients(const NodeOptions& options);

// A broker and controller in one, with Kafka's defaults.
NodeOptions node_options(std::vector<std::string> log_dirs, BrokerId id, runtime::Endpoint broker, runtime::Endpoint controller);

}  // namespace weir::node
