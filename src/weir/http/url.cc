#include "weir/http/url.h"

#include <algorithm>

#include <fmt/core.h>
#include <boost/url/parse.hpp>

#include "weir/codec/percent.h"

namespace weir::http {
namespace {

// Servers accept more in a path or query than RFC 3986 does, such as "|" and "{".
constexpr std::string_view kTargetPunctuation = "!\"$%&'()*+,-./:;<=>?@[\\]^_`{|}~";

// Boost 1.81 rejects two kinds of valid hosts: an IPv6 address with a zone, and a name that begins like an IPv4 address, such as
// 10.0.0.1.example.com. Returns `origin` without the zone, or with the periods replaced.
std::string origin_for_boost(std::string origin) {
  const size_t bracket = origin.find('[');
  if (bracket == std::string::npos) {
    std::ranges::replace(origin, '.', '-');
  } else if (const size_t zone = origin.find('%', bracket); zone != std::string::npos) {
    origin.erase(zone, origin.find_first_of("]@ \t\r\n", zone) - zone);
  }
  return origin;
}

}  // namespace

std::optional<Url> Url::parse(std::string_view text, uint16_t default_port, std::string* credentials) {
  text = text.substr(0, text.find('#'));
  const std::string_view origin = text.substr(0, text.find_first_of("/?", text.find("//") + 2));
  const std::string checked = origin_for_boost(std::string(origin));
  const auto parts = boost::urls::parse_uri(checked);
  if (!parts || parts->encoded_host().empty()) return std::nullopt;
  Url url;
  url.is_secure = parts->scheme_id() == boost::urls::scheme::https;
  if (!url.is_secure && parts->scheme_id() != boost::urls::scheme::http) return std::nullopt;

  url.authority = origin.substr(origin.find("//") + 2);
  if (parts->has_userinfo()) {
    if (credentials == nullptr) return std::nullopt;
    *credentials = url.authority.substr(0, url.authority.find('@'));
    url.authority.erase(0, credentials->size() + 1);
  }
  if (default_port == 0) default_port = url.is_secure ? 443 : 80;
  // Boost's port_number() wraps around above 65535.
  const auto server =
      runtime::Endpoint::parse(parts->has_port() ? url.authority : fmt::format("{}:{}", url.authority, default_port));
  if (!server) return std::nullopt;
  url.server = *server;
  url.target = codec::percent_encoded(text.substr(origin.size()), kTargetPunctuation);
  if (!url.target.starts_with('/')) url.target.insert(0, "/");
  return url;
}

Url Url::of(const runtime::Endpoint& server, bool is_secure) {
  return {.is_secure = is_secure, .server = server, .authority = server.host.starts_with('/') ? "localhost" : server.text()};
}

}  // namespace weir::http
