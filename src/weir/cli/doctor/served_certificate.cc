#include "weir/cli/doctor/served_certificate.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/tls/certificate.h"
#include "weir/tls/chain.h"

namespace weir::cli {
namespace {

constexpr Duration kHandshakeTimeout = 3s;

std::string_view value_in(const Options& options, std::string_view name) {
  const auto found = options.find(name);
  return found == options.end() ? std::string_view() : std::string_view(found->second);
}

// Returns "SSL" for EXTERNAL in "EXTERNAL:SSL,INTERNAL:PLAINTEXT". An unmapped listener name is its own protocol.
std::string protocol_of_listener(std::string_view name, std::string_view protocols) {
  const std::string all = fmt::format(",{},", protocols);
  const size_t at = all.find(fmt::format(",{}:", name));
  if (at == std::string::npos) return std::string(name);
  const size_t begin = at + name.size() + 2;
  return all.substr(begin, all.find(',', begin) - begin);
}

}  // namespace

std::optional<runtime::Endpoint> tls_listener_address(const Options& options) {
  const std::string_view protocols = value_in(options, "listener.security.protocol.map");
  for (std::string_view rest = value_in(options, "advertised.listeners"); !rest.empty();) {
    const std::string_view one = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(one.size() + 1, rest.size()));
    const size_t mark = one.find("://");
    if (mark == std::string_view::npos || !protocol_of_listener(one.substr(0, mark), protocols).ends_with("SSL")) continue;
    if (auto address = runtime::Endpoint::parse(one.substr(mark + 3))) return address;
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
