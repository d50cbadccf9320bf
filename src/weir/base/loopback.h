// Recognizes the hosts that can be reached only from the same machine.
#pragma once

#include <string_view>

namespace weir {

// A host that starts with a slash is the path of a Unix socket.
constexpr bool is_loopback_address(std::string_view host) {
  if (host.starts_with("127.")) return host.find_first_not_of("0123456789.") == std::string_view::npos;
  return host == "localhost" || host == "::1" || host == "[::1]" || host.starts_with('/');
}

}  // namespace weir
