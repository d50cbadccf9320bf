// Determines which cluster a command connects to, and with which credentials.
#pragma once

#include <string>
#include <vector>

#include "weir/command/client_properties.h"
#include "weir/runtime/network.h"

namespace weir::command {

struct ClusterArgs;

struct ConnectionOptions {
  std::string bootstrap_text;  // the broker list as shown in messages
  std::vector<runtime::Endpoint> bootstrap;
  ClientSecurity security;
  std::string state_dir;  // set when connecting as the owner of a local node
  std::string command;
  std::string login;  // path of the saved login, if it is used
};

// In order of precedence: --bootstrap-server, bootstrap.servers in --command-config, the owner socket of a local node, the saved
// login, and localhost. Errors: kInvalidArgument, naming the offending option.
Result<ConnectionOptions> resolve_connection(const ClusterArgs& args);

}  // namespace weir::command
