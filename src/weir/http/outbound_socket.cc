#include "weir/http/outbound_socket.h"

#include <cstring>
#include <memory>
#include <optional>

#include <errno.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "weir/base/ip_address.h"
#include "weir/runtime/peer_account.h"

namespace weir::http {
namespace {

std::optional<IpAddress> address_in(const sockaddr* socket) {
  if (socket == nullptr) return std::nullopt;
  if (socket->sa_family == AF_INET) return IpAddress::from_ipv4(&reinterpret_cast<const sockaddr_in*>(socket)->sin_addr);
  if (socket->sa_family == AF_INET6) return IpAddress::from_ipv6(&reinterpret_cast<const sockaddr_in6*>(socket)->sin6_addr);
  return std::nullopt;
}

bool is_own_address(const IpAddress& address) {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return false;
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> all(first, &::freeifaddrs);
  for (const ifaddrs* one = first; one != nullptr; one = one->ifa_next) {
    if (const auto own = address_in(one->ifa_addr); own && own->bytes() == address.bytes()) return true;
  }
  return false;
}

uint16_t port_of(const sockaddr& address) {
  if (address.sa_family == AF_INET) return ntohs(reinterpret_cast<const sockaddr_in&>(address).sin_port);
  if (address.sa_family == AF_INET6) return ntohs(reinterpret_cast<const sockaddr_in6&>(address).sin6_port);
  return 0;
}

std::string reason_to_deny(const OutboundRules& rules, const std::optional<IpAddress>& to, std::string_view host, uint16_t port) {
  return to ? rules.denial_reason(*to, host, port, is_own_address(*to)) : "unsupported address: expected IPv4 or IPv6";
}

}  // namespace

int open_outbound_socket(const OutboundRules* rules, const sockaddr& to, int type, int protocol, std::string_view host,
                         std::string& denial_reason) {
  denial_reason = rules == nullptr ? "" : reason_to_deny(*rules, address_in(&to), host, port_of(to));
  if (!denial_reason.empty()) return -1;
  const int fd = ::socket(to.sa_family, type | SOCK_CLOEXEC, protocol);
  if (fd < 0) denial_reason = std::string("cannot create a socket: ") + std::strerror(errno);
  if (fd >= 0) runtime::mark_server_socket(fd, to);
  return fd;
}

std::string outbound_denial_reason(const OutboundRules& rules, std::string_view address, std::string_view host, uint16_t port) {
  return reason_to_deny(rules, IpAddress::parse(address), host, port);
}

}  // namespace weir::http
