// Creates the sockets of outbound connections, after checking the resolved address against the rules.
#pragma once

#include <string>
#include <string_view>

#include "weir/alert/outbound.h"

namespace weir::alert {

// Returns an unconnected socket for `to`, or -1 with the reason in `denial_reason`. `host` is the name that resolved to the
// address. May be called on any thread.
int open_outbound_socket(const OutboundRules& rules, const sockaddr& to, int type, int protocol, std::string_view host,
                         std::string& denial_reason);

}  // namespace weir::alert
