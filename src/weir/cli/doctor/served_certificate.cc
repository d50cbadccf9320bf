#include "weir/cli/doctor/served_certificate.h"

#include <algorithm>

#include "weir/tls/certificate.h"
#include "weir/tls/chain.h"

namespace weir::cli {
namespace {

constexpr Duration kHandshakeTimeout = 3s;

}  // namespace

std::optional<runtime::Endpoint> tls_listener_address(const Options& options) {
  for (const admin::Listener& listener : admin::listeners_of(options, "advertised.listeners")) {
    if (!listener.protocol.ends_with("SSL")) continue;
    if (auto address = runtime::Endpoint::parse(listener.address)) return address;
  }
  return std::nullopt;
}

runtime::Task<std::optional<TimestampMs>> served_certificate_expiry(runtime::Environment env, Options options) {
  const std::optional<runtime::Endpoint> address = tls_listener_address(options);
  if (!address) co_return std::nullopt;
  const auto chain = co_await tls::fetch_server_chain(env, *address, Deadline::at(env.executor.now() + kHandshakeTimeout));
  if (!chain) co_return std::nullopt;
  std::optional<TimestampMs> first;
  for (const Bytes& one : *chain) {
    const auto end = tls::certificate_expiry(one);
    if (end) first = std::min(first.value_or(*end), *end);
  }
  co_return first;
}

}  // namespace weir::cli
