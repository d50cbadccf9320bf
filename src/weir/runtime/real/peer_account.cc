#include "weir/runtime/peer_account.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstddef>
#include <cstring>
#include <optional>
#include <span>
#include <string_view>

#include "weir/base/ip_address.h"
#include "weir/base/loopback.h"

namespace weir::runtime {
namespace {

// The mark is the socket's type of service, which needs no privilege to set or to read. Loopback ignores it.
constexpr int kServerSocketTos = 0x04;
constexpr int kTosWithoutEcn = 0xFC;
constexpr size_t kSocketReplyBytesMax = 1024;

struct SocketQuery {
  nlmsghdr header;
  inet_diag_req_v2 request;
};

SocketQuery query_for_socket(const IpAddress& from, uint16_t from_port, const IpAddress& to, uint16_t to_port) {
  SocketQuery query{};
  query.header.nlmsg_len = sizeof query;
  query.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  query.header.nlmsg_flags = NLM_F_REQUEST;
  query.request.sdiag_family = from.is_ipv4() ? AF_INET : AF_INET6;
  query.request.sdiag_protocol = IPPROTO_TCP;
  query.request.idiag_ext = 1 << (INET_DIAG_TOS - 1);
  inet_diag_sockid& id = query.request.id;
  id.idiag_sport = htons(from_port);
  id.idiag_dport = htons(to_port);
  std::memcpy(id.idiag_src, from.bytes().data(), from.bytes().size());
  std::memcpy(id.idiag_dst, to.bytes().data(), to.bytes().size());
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  return query;
}

// The kernel has queued its reply when send() returns. Returns the size of the reply, or 0.
size_t ask_about_socket(const SocketQuery& query, std::span<std::byte> reply) {
  const int fd = ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  if (fd < 0) return 0;
  const ssize_t size = ::send(fd, &query, sizeof query, 0) < 0 ? 0 : ::recv(fd, reply.data(), reply.size(), 0);
  ::close(fd);
  return size < 0 ? 0 : static_cast<size_t>(size);
}

std::optional<int> tos_among(std::span<const std::byte> attributes) {
  for (rtattr attribute{}; attributes.size() > sizeof attribute;) {
    std::memcpy(&attribute, attributes.data(), sizeof attribute);
    if (attribute.rta_type == INET_DIAG_TOS) return std::to_integer<int>(attributes[sizeof attribute]);
    const size_t size = RTA_ALIGN(attribute.rta_len);
    if (size == 0 || size > attributes.size()) break;
    attributes = attributes.subspan(size);
  }
  return std::nullopt;
}

}  // namespace

bool is_loopback_connection(const Endpoint& local, const Endpoint& peer) {
  return is_loopback_address(local.host) && is_loopback_address(peer.host);
}

PeerAccount peer_account(const Endpoint& local, const Endpoint& peer) {
  if (!is_loopback_connection(local, peer)) return PeerAccount::kOther;
  const std::optional<IpAddress> from = IpAddress::parse(peer.host);
  const std::optional<IpAddress> to = IpAddress::parse(local.host);
  if (!from || !to) return PeerAccount::kOther;
  const SocketQuery query = query_for_socket(*from, peer.port, *to, local.port);
  std::array<std::byte, kSocketReplyBytesMax> reply{};
  const size_t size = ask_about_socket(query, reply);
  struct {
    nlmsghdr header;
    inet_diag_msg socket;
  } found{};
  std::memcpy(&found, reply.data(), sizeof found);
  if (size < sizeof found || found.header.nlmsg_type != SOCK_DIAG_BY_FAMILY) return PeerAccount::kOther;
  // Without such a connection, the kernel describes a listener on the peer's port. A closed socket has no inode, and can seem
  // to belong to root.
  if (found.socket.id.idiag_dport != query.request.id.idiag_dport || found.socket.idiag_inode == 0) return PeerAccount::kOther;
  if (found.socket.idiag_uid != ::geteuid() && found.socket.idiag_uid != 0) return PeerAccount::kOther;
  const int tos = tos_among(std::span(reply).first(size).subspan(sizeof found)).value_or(kServerSocketTos);
  return (tos & kTosWithoutEcn) == kServerSocketTos ? PeerAccount::kOwnersServer : PeerAccount::kOwner;
}

void mark_server_socket(int fd, const sockaddr& to) {
  if (to.sa_family != AF_INET && to.sa_family != AF_INET6) return;
  const IpAddress address = to.sa_family == AF_INET ? IpAddress::from_ipv4(&reinterpret_cast<const sockaddr_in&>(to).sin_addr)
                                                    : IpAddress::from_ipv6(&reinterpret_cast<const sockaddr_in6&>(to).sin6_addr);
  // A connection to the unspecified address is one to loopback.
  if (is_loopback_address(address.text()) || address.bytes().find_first_not_of('\0') == std::string_view::npos)
    ::setsockopt(fd, IPPROTO_IP, IP_TOS, &kServerSocketTos, sizeof kServerSocketTos);
}

}  // namespace weir::runtime
