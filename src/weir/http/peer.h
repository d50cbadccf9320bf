// Where a request comes from. A request that a reverse proxy has forwarded counts as one from another machine.
#pragma once

#include "weir/http/message.h"
#include "weir/runtime/peer_account.h"

namespace weir::http {

inline bool is_from_this_machine(const Request& request) {
  return runtime::is_loopback_connection(request.local, request.peer) && request.field("X-Forwarded-For") == nullptr &&
         request.field("Forwarded") == nullptr;
}

// Whether a client of this process's operating system user, or of root, has sent it.
inline bool is_from_owner(const Request& request) {
  return is_from_this_machine(request) && runtime::peer_account(request.local, request.peer) == runtime::PeerAccount::kOwner;
}

}  // namespace weir::http
