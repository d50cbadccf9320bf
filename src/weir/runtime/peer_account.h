// Tells which operating system user is at the other end of a loopback TCP connection. It is not simulated.
//
// Shard: any thread. No call blocks.
#pragma once

#include <atomic>
#include <cstdint>

#include "weir/runtime/network.h"

struct sockaddr;

namespace weir::runtime {

enum class PeerAccount : uint8_t {
  kOther,         // another user, another machine, or unknown
  kOwnersServer,  // a Weir server of this process's user or of root, which may have connected on behalf of any client
  kOwner,         // any other process of this process's user or of root
};

// Whether both ends have a loopback address. A container's port mapping does not count, even if it starts at such an address.
bool is_loopback_connection(const Endpoint& local, const Endpoint& peer);
// Asks the kernel. The result is kOther once the peer has closed its socket.
PeerAccount peer_account(const Endpoint& local, const Endpoint& peer);

// Set by a process whose clients can make it open connections, as with a webhook. Its networks then mark them.
inline std::atomic<bool> marks_connections = false;
// Makes the peer of a socket see kOwnersServer instead of kOwner. Call it before connecting to `to`.
void mark_server_socket(int fd, const sockaddr& to);

}  // namespace weir::runtime
