#include "weir/shell/find_server.h"

#include <algorithm>
#include <optional>
#include <tuple>

#include <fmt/format.h>

#include "weir/command/data_dir.h"
#include "weir/runtime/real/directory.h"

namespace weir::shell {
namespace {

constexpr Duration kLocalConnectTimeout = 1s;  // a local listener responds immediately
constexpr uint16_t kSqlPortOffset = 3;         // weir serve --port N serves SQL on N+3
constexpr uint16_t kPortsTriedByWeir = 10;     // a node tries this many ports, starting at the default

// A lower rank is more likely. By default, a node's other ports are for Kafka, the controller and HTTP.
int rank_of(const runtime::ListeningPort& one, const std::vector<runtime::ListeningPort>& all) {
  if (one.port >= kSqlPort && one.port < kSqlPort + kPortsTriedByWeir) return 0;
  const bool is_behind_kafka = std::ranges::any_of(all, [&](const runtime::ListeningPort& other) {
    return other.holder.pid == one.holder.pid && other.port + kSqlPortOffset == one.port;
  });
  return is_behind_kafka ? 1 : 2;
}

// The sockets are named as in PostgreSQL, with the port as a suffix.
std::vector<std::string> sql_sockets(const std::string& state_dir) {
  std::vector<std::string> sockets;
  for (const runtime::DirEntry& entry : runtime::read_directory(state_dir).value_or(std::vector<runtime::DirEntry>())) {
    if (entry.name.starts_with(".s.PGSQL.")) sockets.push_back(fmt::format("{}/{}", state_dir, entry.name));
  }
  return sockets;
}

bool is_weir(const Client& client) { return client.connection().parameter("server_version").find("Weir") != std::string::npos; }

}  // namespace

Result<runtime::Endpoint> parse_server(const std::string& text) {
  const bool has_port = text.find(':') != std::string::npos && !text.ends_with(']');
  const std::optional<runtime::Endpoint> at = runtime::Endpoint::parse(has_port ? text : fmt::format("{}:{}", text, kSqlPort));
  if (!at || at->host.empty())
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("invalid address \"{}\": expected HOST[:PORT], like localhost:5433", text));
  return *at;
}

std::vector<uint16_t> likely_ports(std::vector<runtime::ListeningPort> weir_ports) {
  const std::vector<runtime::ListeningPort> all = weir_ports;
  std::ranges::sort(weir_ports, {},
                    [&](const runtime::ListeningPort& one) { return std::tuple(rank_of(one, all), one.holder.pid, one.port); });
  std::vector<uint16_t> ports;
  for (const runtime::ListeningPort& one : weir_ports) ports.push_back(one.port);
  // The ports of other users' processes are not visible.
  if (std::ranges::find(ports, kSqlPort) == ports.end()) ports.push_back(kSqlPort);
  return ports;
}

Result<void> connect_to_local(Client& client, const std::string& data_dir) {
  if (const std::optional<std::string> owned = command::running_node_state_dir(data_dir)) {
    // A killed node may have left a stale socket for another port.
    for (const std::string& socket : sql_sockets(*owned)) {
      if (client.connect({{.at = {socket, 0}}}, kLocalConnectTimeout)) return {};
    }
  }
  // With an explicit directory, do not fall back to another node.
  if (!data_dir.empty()) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("--data-dir {}: no running node with authentication and SQL enabled "
                                                         "uses this directory; for other nodes, use --server",
                                                         data_dir));
  }
  const std::vector<uint16_t> ports = likely_ports(runtime::local_ports_of("weir"));
  Error failure(ErrorCode::kNotFound,
                "no running node was found on this machine\n"
                "start one with weir serve, or specify a server with --server HOST:PORT");
  for (const uint16_t port : ports) {
    const Result<void> connected = client.connect({{.at = {"localhost", port}}}, kLocalConnectTimeout);
    if (connected && is_weir(client)) return {};
    if (!connected && connected.error().code() == ErrorCode::kSaslAuthenticationFailed) failure = connected.error();
  }
  return fail(std::move(failure));
}

}  // namespace weir::shell
