// The forward proxy for outbound HTTP requests, and the hosts that bypass it. Variables such as https_proxy are never read.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/ip_address.h"
#include "weir/runtime/network.h"

namespace weir::http {

inline constexpr std::string_view kProxyUrlOption = "weir.outbound.proxy.url";
inline constexpr std::string_view kProxyExcludeOption = "weir.outbound.proxy.exclude";
inline constexpr std::string_view kDefaultProxyExclusions = "localhost,127.0.0.0/8,::1";

class OutboundProxy {
 public:
  // `url` is http://[USER:PASSWORD@]HOST[:PORT], or empty for no proxy. `exclusions` lists domains, addresses and CIDR ranges.
  // Errors: kInvalidConfig, which names the option and never quotes `url`.
  static Result<OutboundProxy> parse(std::string_view url, std::string_view exclusions = kDefaultProxyExclusions);

  // `host` is compared as written, without resolving it.
  bool applies_to(std::string_view host) const;
  const runtime::Endpoint& server() const { return server_; }
  // The value of Proxy-Authorization, or empty. It must not appear in any message.
  const std::string& authorization() const { return authorization_; }

 private:
  runtime::Endpoint server_;
  std::string authorization_;
  std::vector<std::string> excluded_domains_;  // ".example.com"
  std::vector<IpNetwork> excluded_networks_;
};

inline constexpr int kProxyAuthenticationRequired = 407;

// The message for an error status of the proxy itself. Its response is not quoted, because it may repeat the credentials.
std::string proxy_rejection(int status);

}  // namespace weir::http
