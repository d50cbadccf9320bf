#include "weir/node/auth/login_secret.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/runtime/private_file.h"

namespace weir::node {

runtime::Task<Bytes> login_secret(NodeContext& context) {
  constexpr size_t kSecretBytes = 32;
  Bytes secret(kSecretBytes);
  context.environment.random.fill(secret);
  const auto& listeners = context.options.server.listeners;
  if (std::ranges::all_of(listeners, [](const auto& one) { return one.mechanisms.empty(); })) co_return secret;
  const std::string file = fmt::format("{}/{}", context.options.state_dir, kLoginSecretFile);
  Result<Bytes> stored = co_await runtime::read_file(context.environment.disk, file, kSecretBytes);
  if (stored && stored->size() == kSecretBytes) co_return std::move(*stored);
  const Result<void> written = co_await runtime::write_private_file(context.environment.disk, file, secret);
  if (!written) context.environment.log.warning("cannot write {}: {}", file, written.error().describe());
  co_return secret;
}

}  // namespace weir::node
