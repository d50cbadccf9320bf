#include "weir/http/proxy_options.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/runtime/network.h"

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
  const auto malformed = [] { return fail(ErrorCode::kInvalidArgument, "expected http[s]://HOST[:PORT][/PATH]"); };
  const size_t mark = text.find("://");
  if (mark == std::string_view::npos) return malformed();
  const std::string scheme = ascii_lower(text.substr(0, mark));
  if (scheme != "http" && scheme != "https") return malformed();
  text.remove_prefix(mark + 3);
  const size_t slash = std::min(text.find('/'), text.size());
  const std::string written = ascii_lower(text.substr(0, slash));
  const int default_port = scheme == "http" ? 80 : 443;
  auto endpoint = runtime::Endpoint::parse(written);
  if (!endpoint) endpoint = runtime::Endpoint::parse(fmt::format("{}:{}", written, default_port));
  if (!endpoint || endpoint->port == 0 || !(is_plain_segment(endpoint->host) || parse_ip(endpoint->host))) return malformed();

  std::string_view path = text.substr(slash);
  if (path.ends_with('/')) path.remove_suffix(1);
  if (!is_plain_path(path)) {
    return fail(ErrorCode::kInvalidArgument,
                "expected path segments of letters, digits, \"-\", \".\", \"_\" and \"~\", without a query or fragment");
  }
  std::string authority = endpoint->text();
  if (endpoint->port == default_port) authority.erase(authority.rfind(':'));
  return PublicUrl{
      .origin = scheme + "://" + authority, .authority = authority, .host = endpoint->host, .path = std::string(path)};
}

}  // namespace weir::http
