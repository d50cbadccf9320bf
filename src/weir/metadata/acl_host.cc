#include "weir/metadata/acl_host.h"

#include <algorithm>
#include <climits>

#include "weir/base/text.h"

namespace weir::metadata {
namespace {

std::string without_leading_zeros(std::string_view address) {
  const auto is_separator = [](char c) { return c == '.' || c == ':'; };
  std::string plain;
  for (size_t i = 0; i < address.size(); ++i) {
    const bool starts_group = plain.empty() || is_separator(plain.back());
    const bool ends_group = i + 1 == address.size() || is_separator(address[i + 1]);
    if (address[i] != '0' || !starts_group || ends_group) plain += address[i];
  }
  return plain;
}

// Kafka's authorizer ignores an IPv4 range with more digits than "255.255.255.255/32" has in a group.
bool has_ipv4_digits(std::string_view address, std::string_view length) {
  size_t digits = 0;
  for (const char c : address) {
    digits = c == '.' ? 0 : digits + 1;
    if (digits > 3) return false;
  }
  return length.size() <= 2 && !length.starts_with('-');
}

}  // namespace

std::optional<IpAddress> parse_acl_address(std::string_view text) {
  if (text.contains('\0')) return std::nullopt;
  if (text.contains(':')) {
    if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
    text = text.substr(0, text.find('%'));
  }
  return IpAddress::parse(without_leading_zeros(text));
}

std::string network_of(const IpAddress& address, size_t bits) {
  std::string network(address.bytes());
  for (char& byte : network) {
    const size_t kept = std::min<size_t>(bits, CHAR_BIT);
    byte = static_cast<char>(static_cast<unsigned char>(byte) & (0xff00U >> kept));
    bits -= kept;
  }
  return network;
}

std::optional<AclRange> parse_acl_range(std::string_view host) {
  const size_t slash = host.find('/');
  if (slash == std::string_view::npos) return std::nullopt;
  const std::optional<IpAddress> address = parse_acl_address(host.substr(0, slash));
  if (!address) return std::nullopt;
  std::string_view length = host.substr(slash + 1);
  const bool is_ipv6 = host.contains(':');
  if (is_ipv6 ? address->is_ipv4() : !has_ipv4_digits(host.substr(0, slash), length)) return std::nullopt;
  if (is_ipv6 && length.starts_with('+')) length.remove_prefix(1);
  const auto bits = parse_integer<int64_t>(length, {.min = 0, .max = std::ssize(address->bytes()) * CHAR_BIT});
  if (!bits) return std::nullopt;
  return AclRange{network_of(*address, static_cast<size_t>(*bits)), static_cast<size_t>(*bits)};
}

bool acl_host_matches(std::string_view host, std::string_view client_address) {
  if (host == "*" || host == client_address) return true;
  if (const std::optional<std::string> plain = normalize_address(host)) return plain == normalize_address(client_address);
  const std::optional<AclRange> range = parse_acl_range(host);
  const std::optional<IpAddress> address = parse_acl_address(client_address);
  return range && address && network_of(*address, range->bits) == range->network;
}

}  // namespace weir::metadata
