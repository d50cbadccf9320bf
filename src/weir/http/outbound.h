// The addresses that alerts and connectors may connect to: weir.outbound.allow.
//
// Input: a comma-separated list of public, private, loopback, link-local, CIDR ranges and host:port. The default is
// public,private, plus loopback while the node listens only on loopback.
//
// Invariants:
// - The addresses of cloud metadata services are denied unless they are listed as ADDRESS:PORT. Listing a host name that resolves
//   to such an address is not sufficient.
// - An IPv4 address embedded in IPv6 (mapped, NAT64, 6to4) is checked as IPv4.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/ip_address.h"

namespace weir::http {

class OutboundRules {
 public:
  // Errors: kInvalidArgument, naming the invalid rule.
  static Result<OutboundRules> parse(std::string_view text);
  // Returns an empty string if connecting to `to` is allowed, and otherwise the reason. `host` and `port` are the requested
  // endpoint. `is_local_address` marks an address of this machine, which always counts as loopback.
  std::string denial_reason(const IpAddress& to, std::string_view host, uint16_t port, bool is_local_address = false) const;
  bool lists_endpoint(std::string_view host, uint16_t port) const;

 private:
  bool public_ = true;
  bool private_ = true;
  bool loopback_ = false;
  bool link_local_ = false;
  std::vector<IpNetwork> networks_;
  std::vector<std::string> endpoints_;  // host:port, in lowercase
};

}  // namespace weir::http
