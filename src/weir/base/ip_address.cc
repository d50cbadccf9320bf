#include "weir/base/ip_address.h"

#include <algorithm>
#include <cstdint>

#include <arpa/inet.h>
#include <netinet/in.h>

#include "weir/base/text.h"

namespace weir {
namespace {

constexpr std::string_view kIpv4Prefix("\0\0\0\0\0\0\0\0\0\0\xff\xff", 12);
constexpr int kAddressBits = 128;
constexpr int kIpv4Bits = 32;

}  // namespace

std::optional<IpAddress> IpAddress::parse(std::string_view text) {
  const std::string terminated(text);
  char bytes[sizeof(in6_addr)];
  if (::inet_pton(AF_INET, terminated.c_str(), bytes) == 1) return from_ipv4(bytes);
  if (::inet_pton(AF_INET6, terminated.c_str(), bytes) == 1) return from_ipv6(bytes);
  return std::nullopt;
}

IpAddress IpAddress::from_ipv4(const void* bytes) {
  IpAddress address;
  char* const rest = std::copy_n(kIpv4Prefix.data(), kIpv4Prefix.size(), address.bytes_.data());
  std::copy_n(static_cast<const char*>(bytes), sizeof(in_addr), rest);
  return address;
}

IpAddress IpAddress::from_ipv6(const void* bytes) {
  IpAddress address;
  std::copy_n(static_cast<const char*>(bytes), sizeof(in6_addr), address.bytes_.data());
  return address;
}

bool IpAddress::is_ipv4() const { return ipv6_bytes().starts_with(kIpv4Prefix); }

std::string_view IpAddress::bytes() const { return ipv6_bytes().substr(is_ipv4() ? kIpv4Prefix.size() : 0); }

std::string IpAddress::text() const {
  char text[INET6_ADDRSTRLEN] = "";
  ::inet_ntop(is_ipv4() ? AF_INET : AF_INET6, &bytes().front(), text, sizeof text);
  return text;
}

std::optional<std::string> normalize_address(std::string_view text) {
  const std::optional<IpAddress> address = IpAddress::parse(text);
  return address ? std::optional(address->text()) : std::nullopt;
}

std::optional<IpNetwork> IpNetwork::parse(std::string_view text) {
  const size_t slash = std::min(text.find('/'), text.size());
  const std::optional<IpAddress> address = IpAddress::parse(text.substr(0, slash));
  if (!address) return std::nullopt;
  const int bits_max = address->is_ipv4() ? kIpv4Bits : kAddressBits;
  const auto bits = slash < text.size() ? parse_integer<int>(text.substr(slash + 1), {.min = 0, .max = bits_max}) : bits_max;
  if (!bits) return std::nullopt;
  return IpNetwork{.address = *address, .bits = kAddressBits - bits_max + *bits};
}

bool IpNetwork::contains(const IpAddress& other) const {
  const std::string_view own = address.ipv6_bytes();
  const std::string_view given = other.ipv6_bytes();
  const auto whole = static_cast<size_t>(bits / 8);
  if (given.substr(0, whole) != own.substr(0, whole)) return false;
  const int rest = bits % 8;
  return rest == 0 || ((static_cast<uint8_t>(given[whole]) ^ static_cast<uint8_t>(own[whole])) >> (8 - rest)) == 0;
}

}  // namespace weir
