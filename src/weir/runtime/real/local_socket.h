// Unix domain sockets, addressed by an Endpoint whose host is a path. Only the file's owner and root can connect.
#pragma once

#include <string>

#include "weir/runtime/real/address.h"
#include "weir/runtime/real/network.h"

namespace weir::runtime {

inline bool is_socket_path(const std::string& host) { return host.starts_with('/'); }

// Errors: kInvalidArgument if the path exceeds the system's limit of about 100 bytes.
Result<SocketAddress> local_socket_address(const std::string& path);
// Replaces a stale socket file. The caller must ensure that no other process listens on it. Errors: as for open_listening_socket.
Result<int> open_local_socket(const std::string& path, const SocketOptions& options);

}  // namespace weir::runtime
