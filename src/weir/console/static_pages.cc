#include "weir/console/static_pages.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/split.h"
#include "weir/console/login/single_sign_on.h"
#include "weir/http/json_response.h"
#include "weir/http/text.h"

namespace weir::console {

namespace {

constexpr std::string_view kPage = "/index.html";
// The same pages as in web/src/lib/route.svelte.ts.
constexpr std::string_view kPaths[] = {"/overview",   "/topics",         "/topics/{name}",
                                       "/groups",     "/groups/{name}",  "/nodes",
                                       "/nodes/{id}", "/pipelines",      "/pipelines/{name}",
                                       "/sql",        "/dashboards",     "/dashboards/{name}",
                                       "/alerts",     "/alerts/{id}",    "/inbox",
                                       "/inbox/{id}", "/schemas",        "/schemas/{name}",
                                       "/security",   "/security/{name}"};
constexpr std::string_view kHashed = "/assets/";

// Allows exactly what assets.h documents.
constexpr std::string_view kPolicy =
    "default-src 'none'; script-src 'self'; worker-src 'self'; style-src 'self'; font-src 'self'; img-src 'self' data:; "
    "connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

// Whether an If-None-Match list contains `etag`, using weak comparison.
bool names_etag(std::string_view names, std::string_view etag) {
  while (!names.empty()) {
    std::string_view name = http::trimmed(take_part(names, ','));
    if (name.starts_with("W/")) name.remove_prefix(2);
    if (name == etag || name == "*") return true;
  }
  return false;
}

std::string_view header_of(const http::Request& request, std::string_view field) {
  const std::string* const value = request.field(field);
  return value == nullptr ? std::string_view() : std::string_view(*value);
}

// The page refers to its files as "./assets/...", so that it works below any base path. A page such as /topics/NAME is one
// directory deeper.
std::string page_for_subdirectory(std::string_view page) {
  constexpr std::string_view kReference = "\"./";
  std::string text(page);
  for (size_t at = text.find(kReference); at != std::string::npos; at = text.find(kReference, at + 1)) text.insert(at + 1, ".");
  return text;
}

}  // namespace

void StaticPages::add_routes(http::Router& router) {
  router.add("GET", "/", *this, &StaticPages::root);
  if (assets_.empty()) return;
  for (const std::string_view path : kPaths) router.add("GET", path, *this, &StaticPages::page);
  router.add("GET", kSignOnCallbackPath, *this, &StaticPages::page);
  router.add("GET", "/shop", *this, &StaticPages::former_dashboard);
  for (const Asset& asset : assets_) {
    if (asset.path != kPage) router.add("GET", asset.path, *this, &StaticPages::file);
  }
}

Task<http::Response> StaticPages::root(http::Request request) {
  const std::string_view accept = header_of(request, "Accept");
  const bool is_browser = http::accept_quality(accept, "text/html") > http::accept_quality(accept, "text/plain");
  if (is_browser && !assets_.empty()) co_return serve_asset(request, kPage);
  http::Response response = co_await plain_.handle(std::move(request));
  response.fields.push_back({"Vary", "Accept"});
  co_return response;
}

// The location is relative, so that it is also correct below a base path.
Task<http::Response> StaticPages::former_dashboard(http::Request /*request*/) {
  co_return http::Response{.status = 302, .content_type = "text/plain", .fields = {{"Location", "dashboards/shop"}}, .body = {}};
}

Task<http::Response> StaticPages::page(http::Request request) { co_return serve_asset(request, kPage); }
Task<http::Response> StaticPages::file(http::Request request) { co_return serve_asset(request, request.path()); }

http::Response StaticPages::serve_asset(const http::Request& request, std::string_view path) const {
  const auto found = std::ranges::find(assets_, path, &Asset::path);
  if (found == assets_.end()) return http::json_error(404, fmt::format("{} not found", path));
  const Asset& asset = *found;
  const bool is_immutable = path.starts_with(kHashed);
  http::Response response{.content_type = std::string(asset.content_type),
                          .fields = {{"ETag", std::string(asset.etag)},
                                     {"Cache-Control", is_immutable ? "public, max-age=31536000, immutable" : "no-cache"},
                                     {"Vary", path == kPage ? "Accept, Accept-Encoding" : "Accept-Encoding"},
                                     {"Content-Security-Policy", std::string(kPolicy)},
                                     {"Referrer-Policy", "no-referrer"},
                                     {"Cross-Origin-Resource-Policy", "same-origin"}},
                          .body = {}};
  if (names_etag(header_of(request, "If-None-Match"), asset.etag)) {
    response.status = 304;
    return response;
  }
  if (path == kPage && std::ranges::count(request.path(), '/') > 1) {
    response.body = page_for_subdirectory(asset.bytes);
    return response;
  }
  const std::string_view encodings = header_of(request, "Accept-Encoding");
  std::string_view bytes = asset.bytes;
  std::string_view encoding;
  if (!asset.brotli.empty() && http::accept_quality(encodings, "br") > 0) {
    bytes = asset.brotli;
    encoding = "br";
  } else if (!asset.gzip.empty() && http::accept_quality(encodings, "gzip") > 0) {
    bytes = asset.gzip;
    encoding = "gzip";
  }
  if (!encoding.empty()) response.fields.push_back({"Content-Encoding", std::string(encoding)});
  response.body = bytes;
  return response;
}

}  // namespace weir::console
