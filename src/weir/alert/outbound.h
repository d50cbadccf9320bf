// Which addresses this process may talk to of its own accord: weir.outbound.allow.
//
// Rules    public, private, loopback, link-local, a CIDR, or host:port, separated by commas. The default is public,private, and
//          loopback too while the node itself listens on loopback only. Addresses of cloud metadata services are refused unless
//          they are named as ADDRESS:PORT: a name that leads to one opens nothing. IPv4 in IPv6 (mapped, NAT64, 6to4) is unpacked
//          first.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"

struct sockaddr;

namespace weir::alert {

class OutboundRules {
 public:
  // Errors: kInvalidArgument with the word that is none.
  static Result<OutboundRules> parse(std::string_view text);
  // Nothing when `to` may be dialled, else why not: "169.254.169.254 is a metadata service: weir.outbound.allow must name it".
  // `host` and `port` are what was asked for. `is_own`: an address of this machine, which counts as loopback whatever it looks
  // like.
  std::string denial_reason(const sockaddr& to, std::string_view host, uint16_t port, bool is_own = false) const;

 private:
  struct Network {
    std::string address;  // 16 bytes; IPv4 as ::ffff:a.b.c.d
    int bits = 0;
  };
  bool names(std::string_view host, uint16_t port) const;
  bool public_ = true;
  bool private_ = true;
  bool loopback_ = false;
  bool link_local_ = false;
  std::vector<Network> networks_;
  std::vector<std::string> endpoints_;  // host:port, in lower case
};

}  // namespace weir::alert
