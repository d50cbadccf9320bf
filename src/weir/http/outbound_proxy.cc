#include "weir/http/outbound_proxy.h"

#include <algorithm>
#include <optional>

#include <fmt/core.h>

#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/codec/percent.h"
#include "weir/http/url.h"

namespace weir::http {
namespace {

std::string domain_suffix(std::string_view name) { return "." + ascii_lower(trim(name, ".")); }

}  // namespace

Result<OutboundProxy> OutboundProxy::parse(std::string_view url, std::string_view exclusions) {
  OutboundProxy proxy;
  while (!exclusions.empty()) {
    const std::string_view entry = trim(take_part(exclusions, ','));
    if (entry.empty()) continue;
    std::string domain = domain_suffix(entry.substr(entry.starts_with("*.") ? 1 : 0));
    if (const std::optional<IpNetwork> network = IpNetwork::parse(trim(entry, "[]"))) {
      proxy.excluded_networks_.push_back(*network);
    } else if (domain != "." && codec::percent_encoded(domain) == domain) {
      proxy.excluded_domains_.push_back(std::move(domain));
    } else {
      return fail(ErrorCode::kInvalidConfig,
                  fmt::format("invalid entry \"{}\" in {}: expected a domain, an IP address or a CIDR range, without a port",
                              entry, kProxyExcludeOption));
    }
  }
  url = trim(url);
  if (url.empty()) return proxy;
  std::string credentials;
  const std::optional<Url> parsed = Url::parse(url, 0, &credentials);
  const std::optional<std::string> login = codec::percent_decoded(credentials.contains(':') ? credentials : credentials + ":");
  if (!parsed || !login || parsed->is_secure || parsed->server.port == 0 || parsed->target != "/" || url.contains('#')) {
    return fail(ErrorCode::kInvalidConfig, fmt::format("invalid value for {}: expected http://[USER:PASSWORD@]HOST[:PORT], with "
                                                       "special characters in the user and the password percent-encoded",
                                                       kProxyUrlOption));
  }
  proxy.server_ = parsed->server;
  if (!credentials.empty()) proxy.authorization_ = "Basic " + base64_encode(as_bytes(*login));
  return proxy;
}

bool OutboundProxy::applies_to(std::string_view host) const {
  if (server_.host.empty() || host.starts_with('/')) return false;
  if (const std::optional<IpAddress> address = IpAddress::parse(host))
    return std::ranges::none_of(excluded_networks_, [&](const IpNetwork& network) { return network.contains(*address); });
  const std::string name = domain_suffix(host);
  return std::ranges::none_of(excluded_domains_, [&](const std::string& domain) { return name.ends_with(domain); });
}

std::string proxy_rejection(int status) {
  std::string message = fmt::format("the proxy returned HTTP status {}", status);
  if (status == kProxyAuthenticationRequired || status == 401)
    message += fmt::format("; check the user and the password in {}", kProxyUrlOption);
  return message;
}

}  // namespace weir::http
