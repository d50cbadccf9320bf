#include "weir/http/proxied_handler.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/http/json_response.h"
#include "weir/http/text.h"

namespace weir::http {
namespace {

// Returns false if the target is not below `path`.
bool remove_base_path(std::string& target, const std::string& path) {
  if (path.empty() || !target.starts_with(path + "/")) return false;
  target.erase(0, path.size());
  return true;
}

// nginx's $host omits the port.
bool has_public_host(const Request& request, const PublicUrl& url) {
  const std::string* const host = request.field("Host");
  return host != nullptr && (equals_ignore_case(*host, url.authority) || equals_ignore_case(*host, url.host));
}

void apply_public_url(Request& request, const PublicUrl& url) {
  if (remove_base_path(request.target, url.path) || has_public_host(request, url)) request.base_path = url.path;
  const std::string* const origin = request.field("Origin");
  if (origin == nullptr || !equals_ignore_case(*origin, url.origin)) return;
  std::erase_if(request.fields, [](const Field& field) { return equals_ignore_case(field.name, "Host"); });
  request.fields.push_back({"Host", url.authority});
}

// The page's relative URLs need the trailing slash.
Response redirect_to_directory(const Request& request) {
  const std::string_view path = request.path();
  const std::string location = fmt::format("{}/{}", path, std::string_view(request.target).substr(path.size()));
  return {.status = 308, .fields = {{"Location", location}}, .body = {}, .is_for_anybody = true};
}

// Some proxies append the client's port.
std::optional<IpAddress> parse_forwarded_address(std::string_view text) {
  if (auto address = IpAddress::parse(text)) return address;
  const auto endpoint = runtime::Endpoint::parse(text);
  return endpoint ? IpAddress::parse(endpoint->host) : std::nullopt;
}

}  // namespace

bool ProxiedHandler::is_trusted(const IpAddress& address) const {
  return std::ranges::any_of(options_.trusted, [&](const IpNetwork& network) { return network.contains(address); });
}

// Each proxy appends the address of its peer. Everything before the last untrusted address was written by the client.
Result<void> ProxiedHandler::apply_forwarded_headers(Request& request) const {
  std::optional<IpAddress> address = IpAddress::parse(request.peer.host);
  if (!address || !is_trusted(*address)) return {};
  std::vector<std::string_view> hops = list_elements(request.fields, "X-Forwarded-For");
  for (; !hops.empty() && is_trusted(*address); hops.pop_back()) {
    address = parse_forwarded_address(hops.back());
    if (!address) {
      return fail(ErrorCode::kInvalidRequest, fmt::format("invalid X-Forwarded-For \"{}\": expected an IP address", hops.back()));
    }
    request.peer = {address->text(), 0};
  }
  const std::vector<std::string_view> schemes = list_elements(request.fields, "X-Forwarded-Proto");
  if (!schemes.empty()) request.is_encrypted = equals_ignore_case(schemes.back(), "https");
  return {};
}

runtime::Task<Response> ProxiedHandler::handle(Request request) {
  const Result<void> forwarded = apply_forwarded_headers(request);
  if (!forwarded) co_return json_error(forwarded.error());
  if (options_.url) {
    if (!options_.url->path.empty() && request.path() == options_.url->path) co_return redirect_to_directory(request);
    apply_public_url(request, *options_.url);
  }
  co_return co_await inner_.handle(std::move(request));
}

BodyRule ProxiedHandler::body_rule(const Request& head) const {
  if (!options_.url) return inner_.body_rule(head);
  Request local{.method = head.method, .target = head.target, .fields = head.fields, .body = {}};
  remove_base_path(local.target, options_.url->path);
  return inner_.body_rule(local);
}

}  // namespace weir::http
