// Creates the sockets of outbound connections, after checking the resolved address against the rules.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "weir/http/outbound.h"

struct sockaddr;

namespace weir::http {

// Returns an unconnected socket for `to`, or -1 with the reason in `denial_reason`. `host` is the name that resolved to the
// address. `rules` is null for a proxy. May be called on any thread.
int open_outbound_socket(const OutboundRules* rules, const sockaddr& to, int type, int protocol, std::string_view host,
                         std::string& denial_reason);

// Returns the reason why a connection to the numeric `address` is denied, or an empty string. `host` is as above.
std::string outbound_denial_reason(const OutboundRules& rules, std::string_view address, std::string_view host, uint16_t port);

}  // namespace weir::http
