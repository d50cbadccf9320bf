// The cluster that a command is about, and how to get there.
#pragma once

#include <string>
#include <vector>

#include "weir/command/client_properties.h"
#include "weir/runtime/network.h"

namespace weir::command {

struct ClusterArgs;

struct ConnectionOptions {
  std::string bootstrap_text;  // or what counts as typed: for people
  std::vector<runtime::Endpoint> bootstrap;
  ClientSecurity security;
  std::string state_dir;  // where we ask as the node's owner
  std::string command;
  std::string login;  // the file of `weir login`, where we ask by it
};

// What was typed; else what the client's properties say; else the socket of a node on this machine that is ours; else the login
// that was kept; else localhost. Errors: kInvalidArgument, with the option that is wrong.
Result<ConnectionOptions> resolve_connection(const ClusterArgs& args);

}  // namespace weir::command
