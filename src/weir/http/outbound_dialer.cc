#include "weir/http/outbound_dialer.h"

#include <vector>

#include <fmt/core.h>

#include "weir/base/ip_address.h"
#include "weir/http/outbound_socket.h"

namespace weir::http {

Result<void> OutboundDialer::check(const std::string& address, const runtime::Endpoint& to) const {
  if (!IpAddress::parse(address)) return {};  // a host of the simulator
  const std::string reason = outbound_denial_reason(rules_, address, to.host, to.port);
  if (reason.empty()) return {};
  return fail(ErrorCode::kPermissionDenied, fmt::format("cannot connect to {}: {}", to.text(), reason));
}

Deadline OutboundDialer::share_of(Deadline deadline, size_t parts) const {
  const MonoTime now = env_.executor.now();
  return deadline.when == kFarFuture ? deadline : Deadline::at(now + (deadline.when - now) / static_cast<int64_t>(parts));
}

runtime::Task<Result<std::unique_ptr<runtime::Stream>>> OutboundDialer::connect(runtime::Endpoint to, Deadline deadline) {
  Result<std::vector<std::string>> addresses = co_await resolver_.addresses_of(to.host, deadline);
  if (!addresses) co_return fail(ErrorCode::kUnreachable, addresses.error().message());
  Result<std::unique_ptr<runtime::Stream>> stream = fail(ErrorCode::kUnreachable);
  std::erase_if(*addresses, [&](const std::string& address) {
    const Result<void> allowed = check(address, to);
    if (!allowed) stream = fail(allowed.error());
    return !allowed;
  });
  for (size_t i = 0; i < addresses->size() && !stream; ++i)
    stream = co_await env_.network.connect({(*addresses)[i], to.port}, share_of(deadline, addresses->size() - i));
  co_return stream;
}

runtime::Task<Result<void>> OutboundDialer::check_for_proxy(runtime::Endpoint to, Deadline deadline) {
  // A name server that never responds must leave time for the connection.
  const Result<std::vector<std::string>> addresses = co_await resolver_.addresses_of(to.host, share_of(deadline, 2));
  if (addresses) {
    for (const std::string& address : *addresses) WEIR_CO_CHECK(check(address, to));
  } else if (!rules_.lists_endpoint(to.host, to.port)) {
    co_return fail(ErrorCode::kUnreachable, fmt::format("{}; if only the proxy can resolve it, add {} to weir.outbound.allow",
                                                        addresses.error().message(), to.text()));
  }
  co_return Result<void>();
}

}  // namespace weir::http
