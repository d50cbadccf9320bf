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

IpBytes ip_from_ipv4(const void* bytes) { return IpBytes(kIpv4Prefix) + std::string(static_cast<const char*>(bytes), 4); }

bool is_ipv4(std::string_view address) { return address.starts_with(kIpv4Prefix); }

std::optional<IpBytes> parse_ip(std::string_view text) {
  const std::string terminated(text);
  char bytes[16];
  if (::inet_pton(AF_INET, terminated.c_str(), bytes) == 1) return ip_from_ipv4(bytes);
  if (::inet_pton(AF_INET6, terminated.c_str(), bytes) == 1) return IpBytes(bytes, sizeof bytes);
  return std::nullopt;
}

std::string ip_text(const IpBytes& address) {
  char text[INET6_ADDRSTRLEN] = "";
  if (is_ipv4(address)) {
    ::inet_ntop(AF_INET, address.data() + kIpv4Prefix.size(), text, sizeof text);
  } else {
    ::inet_ntop(AF_INET6, address.data(), text, sizeof text);
  }
  return text;
}

std::optional<IpNetwork> IpNetwork::parse(std::string_view text) {
  const size_t slash = std::min(text.find('/'), text.size());
  std::optional<IpBytes> address = parse_ip(text.substr(0, slash));
  if (!address) return std::nullopt;
  const int bits_max = is_ipv4(*address) ? kIpv4Bits : kAddressBits;
  const auto bits = slash < text.size() ? parse_integer<int>(text.substr(slash + 1), {.min = 0, .max = bits_max}) : bits_max;
  if (!bits) return std::nullopt;
  return IpNetwork{.address = std::move(*address), .bits = kAddressBits - bits_max + *bits};
}

bool IpNetwork::contains(std::string_view other) const {
  const auto whole = static_cast<size_t>(bits / 8);
  if (other.substr(0, whole) != std::string_view(address).substr(0, whole)) return false;
  const int rest = bits % 8;
  return rest == 0 || ((static_cast<uint8_t>(other[whole]) ^ static_cast<uint8_t>(address[whole])) >> (8 - rest)) == 0;
}

}  // namespace weir
