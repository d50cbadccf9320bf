// Sockets whose name is a file: an Endpoint whose host is a path. Only processes of the file's owner, and root, can connect.
#pragma once

#include <string>

#include "weir/runtime/real/address.h"
#include "weir/runtime/real/network.h"

namespace weir::runtime {

inline bool is_socket_path(const std::string& host) { return host.starts_with('/'); }

// Errors: kInvalidArgument: systems have room for some hundred characters.
Result<SocketAddress> local_socket_address(const std::string& path);
// Takes the place of a file that a process before us left. Whoever listens must know that no other process does. Errors: as
// open_listening_socket.
Result<int> open_local_socket(const std::string& path, const SocketOptions& options);

}  // namespace weir::runtime
