#include "weir/command/connection_options.h"

#include <optional>

#include <fmt/format.h>

#include "weir/command/client_command.h"
#include "weir/command/data_dir.h"
#include "weir/command/saved_login.h"

namespace weir::command {

Result<Way> way_to(const ClusterArgs& where) {
  const bool is_typed = !where.bootstrap.empty();
  Way way{.typed = is_typed ? where.bootstrap : std::string(kDefaultBootstrap), .command = where.command};
  if (!is_typed && where.config.empty()) {
    const std::optional<std::string> state_dir = state_dir_of_owner(where.data_dir);
    if (state_dir) {
      way.state_dir = *state_dir;
      way.bootstrap = {{owner_socket(*state_dir), 0}};
      // To the other nodes of its cluster, where these ask who comes.
      if (auto as_node = security_in(node_properties_file(*state_dir))) way.security.tls = std::move(as_node->tls);
      if (way.security.tls) way.security.tls->is_node = true;
      return way;
    }
    if (!where.data_dir.empty()) {
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("--data-dir {}: no node of yours runs there that asks who comes", where.data_dir));
    }
  }
  if (where.config.empty()) way.login = login_to(where.bootstrap);
  if (const std::string& config = where.config.empty() ? way.login : where.config; !config.empty()) {
    auto security = security_in(config);
    if (!security) return fail(where.config.empty() ? security.error() : security.error().within("--command-config"));
    way.security = std::move(*security);
    if (!is_typed && !way.security.bootstrap.empty()) way.typed = way.security.bootstrap;
  }
  auto bootstrap = client::parse_bootstrap(way.typed);
  if (!bootstrap) return fail(bootstrap.error().within("--bootstrap-server"));
  way.bootstrap = std::move(*bootstrap);
  return way;
}

}  // namespace weir::command
