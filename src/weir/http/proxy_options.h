// Describes the reverse proxy in front of an HTTP server: weir.http.public.url and weir.http.trusted.proxies.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/ip_address.h"

namespace weir::http {

// The URL at which a proxy publishes the server, such as https://tools.example:8443/weir.
struct PublicUrl {
  // Errors: kInvalidArgument, with the expected form.
  static Result<PublicUrl> parse(std::string_view text);

  std::string origin;     // "https://tools.example:8443", as browsers send it: in lowercase and without a default port
  std::string authority;  // "tools.example:8443"
  std::string host;       // "tools.example"
  std::string path;       // "/weir"; empty for the root
};

struct ProxyOptions {
  std::optional<PublicUrl> url;
  std::vector<IpNetwork> trusted;  // the peers whose X-Forwarded-For and X-Forwarded-Proto are believed
};

}  // namespace weir::http
