// IP addresses and CIDR ranges as values.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace weir {

// 16 bytes in network order; IPv4 as ::ffff:a.b.c.d.
using IpBytes = std::string;

// `bytes` points to the 4 bytes of an IPv4 address in network order.
IpBytes ip_from_ipv4(const void* bytes);
bool is_ipv4(std::string_view address);
// Parses "10.0.0.1" or "fd00::1".
std::optional<IpBytes> parse_ip(std::string_view text);
std::string ip_text(const IpBytes& address);

struct IpNetwork {
  // Parses "10.0.0.0/8" or "fd00::/8". An address without a prefix length is a network of that one address.
  static std::optional<IpNetwork> parse(std::string_view text);
  bool contains(std::string_view other) const;

  IpBytes address;
  int bits = 0;  // of the 128
};

}  // namespace weir
