// The default data directory, and the files that local commands use in a node's state directory.
#pragma once

#include <optional>
#include <string>

namespace weir::command {

// Does not resolve symbolic links.
std::string absolute_path(const std::string& path);
std::string default_data_dir();

// Returns the state directory of the node that uses `data_dir` (empty: the default), if the node's owner socket accepts
// connections.
std::optional<std::string> running_node_state_dir(const std::string& data_dir);
// Returns the state directory of a node that has its own CA, whether or not it is running.
std::optional<std::string> state_dir_with_ca(const std::string& data_dir);
// Paths in a state directory. The names must match node/options.h.
std::string owner_socket(const std::string& state_dir);
std::string ca_file(const std::string& state_dir);
std::string trusted_file(const std::string& state_dir);  // the CAs that the node's clients should trust
// Returns the socket on which the running node serves HTTP to its owner.
std::optional<std::string> owner_http_socket(const std::string& data_dir);
std::string node_properties_file(const std::string& state_dir);

}  // namespace weir::command
