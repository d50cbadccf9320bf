// IP addresses and CIDR ranges as values. Pure.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

namespace weir {

// An IPv4 address and its IPv6 form, ::ffff:a.b.c.d, are the same value.
class IpAddress {
 public:
  // Parses "10.0.0.1" or "fd00::1".
  static std::optional<IpAddress> parse(std::string_view text);
  // `bytes` points to 4 or 16 bytes in network order.
  static IpAddress from_ipv4(const void* bytes);
  static IpAddress from_ipv6(const void* bytes);

  bool is_ipv4() const;
  // 4 bytes for IPv4, otherwise 16, in network order.
  std::string_view bytes() const;
  std::string_view ipv6_bytes() const { return {bytes_.data(), bytes_.size()}; }
  std::string text() const;

 private:
  std::array<char, 16> bytes_{};
};

// The form in which sockets report the address. Returns nullopt if `text` is not an IP address.
std::optional<std::string> normalize_address(std::string_view text);

struct IpNetwork {
  // Parses "10.0.0.0/8" or "fd00::/8". An address without a prefix length is a network of that one address.
  static std::optional<IpNetwork> parse(std::string_view text);
  bool contains(const IpAddress& other) const;

  IpAddress address;
  int bits = 0;  // of the 128
};

}  // namespace weir
