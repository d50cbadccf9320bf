#include "weir/http/outbound_socket.h"

#include <cstring>
#include <memory>
#include <optional>

#include <errno.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "weir/base/ip_address.h"

namespace weir::http {
namespace {

bool is_same_host(const sockaddr& a, const sockaddr& b) {
  if (a.sa_family != b.sa_family) return false;
  if (a.sa_family == AF_INET) {
    return reinterpret_cast<const sockaddr_in&>(a).sin_addr.s_addr == reinterpret_cast<const sockaddr_in&>(b).sin_addr.s_addr;
  }
  if (a.sa_family != AF_INET6) return false;
  const in6_addr& left = reinterpret_cast<const sockaddr_in6&>(a).sin6_addr;
  return std::memcmp(&left, &reinterpret_cast<const sockaddr_in6&>(b).sin6_addr, sizeof left) == 0;
}

bool is_own_address(const sockaddr& address) {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return false;
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> all(first, &::freeifaddrs);
  for (const ifaddrs* one = first; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr != nullptr && is_same_host(*one->ifa_addr, address)) return true;
  }
  return false;
}

uint16_t port_of(const sockaddr& address) {
  if (address.sa_family == AF_INET) return ntohs(reinterpret_cast<const sockaddr_in&>(address).sin_port);
  if (address.sa_family == AF_INET6) return ntohs(reinterpret_cast<const sockaddr_in6&>(address).sin6_port);
  return 0;
}

}  // namespace

int open_outbound_socket(const OutboundRules* rules, const sockaddr& to, int type, int protocol, std::string_view host,
                         std::string& denial_reason) {
  denial_reason = rules == nullptr ? "" : rules->denial_reason(to, host, port_of(to), is_own_address(to));
  if (!denial_reason.empty()) return -1;
  const int fd = ::socket(to.sa_family, type | SOCK_CLOEXEC, protocol);
  if (fd < 0) denial_reason = std::string("cannot create a socket: ") + std::strerror(errno);
  return fd;
}

std::string outbound_denial_reason(const OutboundRules& rules, std::string_view address, std::string_view host, uint16_t port) {
  const std::optional<IpAddress> parsed = IpAddress::parse(address);
  if (!parsed) return "unsupported address: expected IPv4 or IPv6";
  sockaddr_in v4{};
  v4.sin_family = AF_INET;
  std::memcpy(&v4.sin_addr, &parsed->bytes().front(), sizeof v4.sin_addr);
  sockaddr_in6 v6{};
  v6.sin6_family = AF_INET6;
  std::memcpy(&v6.sin6_addr, &parsed->ipv6_bytes().front(), sizeof v6.sin6_addr);
  const sockaddr& to = parsed->is_ipv4() ? reinterpret_cast<const sockaddr&>(v4) : reinterpret_cast<const sockaddr&>(v6);
  return rules.denial_reason(to, host, port, is_own_address(to));
}

}  // namespace weir::http
