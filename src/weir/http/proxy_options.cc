#include "weir/http/proxy_options.h"

#include <algorithm>

#include "weir/base/text.h"
#include "weir/http/url.h"

namespace weir::http {
namespace {

constexpr std::string_view kUnreservedCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~";

// Such a segment is spelled the same way by every browser and proxy, and is safe in a header.
bool is_plain_segment(std::string_view segment) {
  return !segment.empty() && segment != "." && segment != ".." &&
         segment.find_first_not_of(kUnreservedCharacters) == std::string_view::npos;
}

bool is_plain_path(std::string_view path) {
  while (!path.empty()) {
    const size_t end = std::min(path.find('/', 1), path.size());
    if (!is_plain_segment(path.substr(1, end - 1))) return false;
    path.remove_prefix(end);
  }
  return true;
}

}  // namespace

Result<PublicUrl> PublicUrl::parse(std::string_view text) {
  const std::optional<Url> url = Url::parse(text);
  if (!url || url->server.port == 0 || !(is_plain_segment(url->server.host) || IpAddress::parse(url->server.host)))
    return fail(ErrorCode::kInvalidArgument, "expected http[s]://HOST[:PORT][/PATH]");
  std::string_view path = url->target;
  if (path.ends_with('/')) path.remove_suffix(1);
  if (!is_plain_path(path) || text.contains('#')) {
    return fail(ErrorCode::kInvalidArgument,
                "expected path segments of letters, digits, \"-\", \".\", \"_\" and \"~\", without a query or fragment");
  }
  std::string authority = ascii_lower(url->server.text());
  if (url->server.port == (url->is_secure ? 443 : 80)) authority.erase(authority.rfind(':'));
  return PublicUrl{.origin = (url->is_secure ? "https://" : "http://") + authority,
                   .authority = authority,
                   .host = ascii_lower(url->server.host),
                   .path = std::string(path)};
}

}  // namespace weir::http
