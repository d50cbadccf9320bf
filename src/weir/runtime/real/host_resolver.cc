#include "weir/runtime/host_resolver.h"

#include "weir/runtime/real/address.h"

namespace weir::runtime {

HostResolver::HostResolver(Executor& executor) : executor_(executor) {}

HostResolver::~HostResolver() = default;

Task<Result<std::vector<std::string>>> HostResolver::addresses_of(std::string host, Deadline deadline) {
  auto* const loop = dynamic_cast<RealLoop*>(&executor_);
  if (loop == nullptr) co_return std::vector<std::string>{host};
  if (thread_ == nullptr) thread_ = std::make_unique<RealOffload>(1, "resolver");
  WEIR_CO_TRY(const std::vector<SocketAddress> addresses, co_await resolve(*loop, *thread_, Endpoint{host, 0}, deadline));
  std::vector<std::string> texts;
  for (const SocketAddress& address : addresses) texts.push_back(address.endpoint().host);
  co_return texts;
}

}  // namespace weir::runtime
