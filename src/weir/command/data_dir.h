// Where a node keeps its data when nobody says so, and what commands on the same machine find there.
#pragma once

#include <optional>
#include <string>

namespace weir::command {

std::string default_data_dir();

// The state directory of the node whose data lies in `data_dir` (empty: the default), when it has a socket for its owner there.
std::optional<std::string> running_node_state_dir(const std::string& data_dir);
// The same of a node that has a certificate authority of its own there, running or not.
std::optional<std::string> state_dir_with_ca(const std::string& data_dir);
// In a state directory; node/options.h has the same names.
std::string owner_socket(const std::string& state_dir);
std::string ca_file(const std::string& state_dir);
std::string trusted_file(const std::string& state_dir);  // whom its clients are to trust
// Where that node answers its owner over HTTP.
std::optional<std::string> owner_http_socket(const std::string& data_dir);
std::string node_properties_file(const std::string& state_dir);

}  // namespace weir::command
