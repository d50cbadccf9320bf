// The host of an ACL: "*", an IP address or a CIDR range (KIP-1276).
//
// An IPv4 client matches only IPv4 ranges, also on an IPv6 socket. Ranges may have the unusual spellings that Java accepts,
// because a denial that Kafka has stored must apply: leading zeros, brackets and a zone.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "weir/base/ip_address.h"

namespace weir::metadata {

std::optional<IpAddress> parse_acl_address(std::string_view text);
// The 4 or 16 bytes of `address`, with all but the first `bits` bits cleared.
std::string network_of(const IpAddress& address, size_t bits);

struct AclRange {
  std::string network;  // a result of network_of()
  size_t bits = 0;
};
// Returns nothing unless `host` is a valid range. A range of IPv4-mapped addresses is invalid, as in Kafka.
std::optional<AclRange> parse_acl_range(std::string_view host);
// Whether a new ACL may have this range. A Kafka broker would ignore one whose zone is not among its interfaces.
inline bool is_portable_acl_range(std::string_view host) { return parse_acl_range(host) && !host.contains('%'); }

bool acl_host_matches(std::string_view host, std::string_view client_address);

}  // namespace weir::metadata
