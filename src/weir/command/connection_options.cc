#include "weir/command/connection_options.h"

#include <optional>

#include <fmt/format.h>

#include "weir/command/client_command.h"
#include "weir/command/data_dir.h"
#include "weir/command/saved_login.h"

namespace weir::command {

Result<ConnectionOptions> resolve_connection(const ClusterArgs& args) {
  const bool is_explicit = !args.bootstrap.empty();
  ConnectionOptions connection{.bootstrap_text = is_explicit ? args.bootstrap : std::string(kDefaultBootstrap),
                               .command = args.command};
  if (!is_explicit && args.config.empty()) {
    const std::optional<std::string> state_dir = running_node_state_dir(args.data_dir);
    if (state_dir) {
      connection.state_dir = *state_dir;
      connection.bootstrap_text = "the local node";
      connection.bootstrap = {{owner_socket(*state_dir), 0}};
      // Use the node's own TLS identity for connections to the other nodes of its cluster.
      if (auto as_node = read_client_security(node_properties_file(*state_dir)))
        connection.security.tls = std::move(as_node->tls);
      if (connection.security.tls) connection.security.tls->is_node = true;
      return connection;
    }
    if (!args.data_dir.empty()) {
      return fail(ErrorCode::kInvalidArgument, fmt::format("--data-dir {}: no running node with authentication enabled uses this "
                                                           "directory; for other nodes, use --bootstrap-server",
                                                           args.data_dir));
    }
  }
  if (args.config.empty()) connection.login = saved_login_for_brokers(args.bootstrap);
  if (const std::string& config = args.config.empty() ? connection.login : args.config; !config.empty()) {
    auto security = read_client_security(config);
    if (!security) return fail(args.config.empty() ? security.error() : security.error().within("--command-config"));
    connection.security = std::move(*security);
    if (!is_explicit && !connection.security.bootstrap.empty()) connection.bootstrap_text = connection.security.bootstrap;
  }
  auto bootstrap = client::parse_bootstrap(connection.bootstrap_text);
  if (!bootstrap) return fail(bootstrap.error().within("--bootstrap-server"));
  connection.bootstrap = std::move(*bootstrap);
  return connection;
}

}  // namespace weir::command
