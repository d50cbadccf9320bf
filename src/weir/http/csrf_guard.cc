#include "weir/http/csrf_guard.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include "weir/base/text.h"

namespace weir::http {
namespace {

constexpr uint16_t kHttpPort = 80;

// Parses "weir:8080". The port defaults to 80.
std::optional<runtime::Endpoint> parse_host(std::string_view text) {
  if (auto endpoint = runtime::Endpoint::parse(text)) return endpoint;
  return runtime::Endpoint::parse(fmt::format("{}:{}", text, kHttpPort));
}

}  // namespace

bool CsrfGuard::is_allowed_host(std::string_view host, const runtime::Endpoint& local) const {
  const auto is_same = [&](std::string_view name) { return equals_ignore_case(name, host); };
  return is_same("localhost") || is_same("127.0.0.1") || is_same("::1") || is_same(local.host) ||
         std::ranges::any_of(names_, is_same);
}

Result<void> CsrfGuard::check_host(const Request& request) const {
  const std::string* const host = request.field("Host");
  if (host == nullptr) return fail(ErrorCode::kPermissionDenied, "missing Host header");
  const auto named = parse_host(*host);
  if (!named || !is_allowed_host(named->host, request.local)) {
    return fail(
        ErrorCode::kPermissionDenied,
        fmt::format("Host header \"{}\" is not allowed; use localhost, {}{}, or set weir.http.public.url for a reverse proxy",
                    *host, names_.empty() || names_.front() == "localhost" ? "" : names_.front() + " or ", request.local.text()));
  }
  return {};
}

Result<void> CsrfGuard::check(const Request& request) const {
  WEIR_CHECK(check_host(request));
  const std::string* const host = request.field("Host");
  const std::string* const origin = request.field("Origin");
  if (origin != nullptr && !equals_ignore_case(*origin, "http://" + *host) && !equals_ignore_case(*origin, "https://" + *host)) {
    return fail(
        ErrorCode::kPermissionDenied,
        fmt::format("cross-origin request from \"{}\" denied; behind a reverse proxy, set weir.http.public.url", *origin));
  }
  const std::string* const site = request.field("Sec-Fetch-Site");
  if (site != nullptr && !equals_ignore_case(*site, "same-origin") && !equals_ignore_case(*site, "none")) {
    return fail(ErrorCode::kPermissionDenied, "cross-site request denied");
  }
  return {};
}

}  // namespace weir::http
