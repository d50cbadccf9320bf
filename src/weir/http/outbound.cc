#include "weir/http/outbound.h"

#include "weir/base/split.h"
#include "weir/base/text.h"

#include <algorithm>
#include <cstring>
#include <optional>

#include <fmt/core.h>

namespace weir::http {
namespace {

constexpr size_t kRulesMax = 256;

struct Range {
  const char* network;
  int bits;
  bool contains(const IpAddress& address) const {
    const IpAddress parsed = IpAddress::parse(network).value_or(IpAddress());
    return IpNetwork{parsed, parsed.is_ipv4() ? 96 + bits : bits}.contains(address);
  }
};

template <size_t N>
bool is_in(const IpAddress& address, const Range (&ranges)[N]) {
  return std::any_of(std::begin(ranges), std::end(ranges), [&](const Range& range) { return range.contains(address); });
}

// IPv6 ranges that embed the destination's IPv4 address, and its byte offset.
constexpr struct {
  Range range;
  size_t at;
} kCarriers[] = {{{"64:ff9b::", 96}, 12}, {{"64:ff9b:1::", 48}, 12}, {{"2002::", 16}, 2}};

IpAddress unpacked(const IpAddress& address) {
  for (const auto& carrier : kCarriers) {
    if (carrier.range.contains(address)) return IpAddress::from_ipv4(&address.ipv6_bytes()[carrier.at]);
  }
  return address;
}

// Cloud metadata services, which return credentials to any process on the machine.
constexpr Range kMetadata[] = {{"169.254.169.254", 32}, {"169.254.170.2", 32},   {"169.254.170.23", 32}, {"169.254.0.23", 32},
                               {"169.254.42.42", 32},   {"100.100.100.200", 32}, {"168.63.129.16", 32},  {"192.0.0.192", 32},
                               {"fd00:ec2::254", 128},  {"fd00:ec2::23", 128},   {"fd20:ce::254", 128},  {"fd00:42::42", 128}};
constexpr Range kLoopback[] = {{"127.0.0.0", 8}, {"0.0.0.0", 8}, {"::1", 128}, {"::", 128}};
constexpr Range kLinkLocal[] = {{"169.254.0.0", 16}, {"fe80::", 10}};
constexpr Range kPrivate[] = {{"10.0.0.0", 8},    {"172.16.0.0", 12}, {"192.168.0.0", 16}, {"100.64.0.0", 10},
                              {"198.18.0.0", 15}, {"fc00::", 7},      {"fec0::", 10}};
constexpr Range kMulticastAndReserved[] = {{"224.0.0.0", 3}, {"ff00::", 8}};

// Normalizes "Example.com." to "example.com", and removes the brackets of an IPv6 address.
std::string plain_host(std::string_view host) {
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (host.ends_with('.')) host.remove_suffix(1);
  return ascii_lower(host);
}

// The normalized "host:port", or nullopt.
std::optional<std::string> parse_endpoint(std::string_view word) {
  const size_t colon = word.rfind(':');
  if (colon == std::string_view::npos) return std::nullopt;
  const std::string_view host = word.substr(0, colon);
  const auto port = parse_integer<int>(word.substr(colon + 1), {.min = 0, .max = 65535});
  const bool is_bracketed = host.starts_with('[') && host.ends_with(']');
  if (!port || *port == 0) return std::nullopt;
  const std::string plain = plain_host(host);
  if (const auto address = IpAddress::parse(plain); address && (is_bracketed || address->is_ipv4())) {
    return fmt::format("{}:{}", address->text(), *port);
  }
  if (plain.empty() || is_bracketed || plain.find_first_of(" :[]@/") != std::string::npos) return std::nullopt;
  return fmt::format("{}:{}", plain, *port);
}

}  // namespace

Result<OutboundRules> OutboundRules::parse(std::string_view text) {
  OutboundRules rules;
  rules.public_ = rules.private_ = false;
  for (size_t count = 0; !text.empty(); ++count) {
    const std::string_view word = trim(take_part(text, ','), " \t");
    if (word.empty()) continue;
    if (count >= kRulesMax) return fail(ErrorCode::kInvalidArgument, fmt::format("at most {} rules are allowed", kRulesMax));

    const std::string name = ascii_lower(word);
    if (name == "public") {
      rules.public_ = true;
    } else if (name == "private") {
      rules.private_ = true;
    } else if (name == "loopback") {
      rules.loopback_ = true;
    } else if (name == "link-local") {
      rules.link_local_ = true;
    } else if (const auto network = IpNetwork::parse(word)) {
      rules.networks_.push_back(*network);
    } else if (const auto address = IpAddress::parse(word.substr(0, word.find('/')))) {
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("invalid rule \"{}\": expected a prefix length from 0 to {}", word, address->is_ipv4() ? 32 : 128));
    } else if (auto endpoint = parse_endpoint(word)) {
      rules.endpoints_.push_back(*std::move(endpoint));
    } else {
      return fail(
          ErrorCode::kInvalidArgument,
          fmt::format("invalid rule \"{}\": expected public, private, loopback, link-local, a CIDR range or host:port", word));
    }
  }
  return rules;
}

bool OutboundRules::lists_endpoint(std::string_view host, uint16_t port) const {
  return std::find(endpoints_.begin(), endpoints_.end(), fmt::format("{}:{}", plain_host(host), port)) != endpoints_.end();
}

std::string OutboundRules::denial_reason(const IpAddress& to, std::string_view host, uint16_t port, bool is_local_address) const {
  const IpAddress address = unpacked(to);
  const std::string shown = address.text();
  if (lists_endpoint(shown, port)) return {};
  if (is_in(address, kMetadata)) {
    const std::string name = address.is_ipv4() ? shown : "[" + shown + "]";
    return fmt::format("{} is a cloud metadata service; to allow it, list it in weir.outbound.allow as {}:{}", shown, name, port);
  }
  if (lists_endpoint(host, port)) return {};
  for (const IpNetwork& network : networks_) {
    if (network.contains(address)) return {};
  }

  const auto unless = [&](bool allowed, std::string_view kind) {
    return allowed ? std::string()
                   : fmt::format("{} is a {} address; to allow it, add {} to weir.outbound.allow", shown, kind, kind);
  };
  if (is_local_address || is_in(address, kLoopback)) return unless(loopback_, "loopback");
  if (is_in(address, kMulticastAndReserved)) return fmt::format("{} is a multicast or reserved address", shown);
  if (is_in(address, kLinkLocal)) return unless(link_local_, "link-local");
  if (is_in(address, kPrivate)) return unless(private_, "private");
  return unless(public_, "public");
}

}  // namespace weir::http
