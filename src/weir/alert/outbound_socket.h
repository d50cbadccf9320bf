// Where a connection begins: the last look at an address before it is dialled.
#pragma once

#include <string>
#include <string_view>

#include "weir/alert/outbound.h"

namespace weir::alert {

// A socket for `to`, not connected yet, or -1 with the reason in `refusal`. `host` is the name that led to the address. Any
// thread.
int open_outbound_socket(const OutboundRules& rules, const sockaddr& to, int type, int protocol, std::string_view host,
                         std::string& denial_reason);

}  // namespace weir::alert
