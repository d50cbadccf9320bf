#include "weir/node/http/registry_routes.h"

#include "weir/base/text.h"
#include "weir/codec/json.h"
#include "weir/http/json_response.h"

namespace weir::node {
namespace {

std::string below_registry_root(const std::string& target) {
  return std::string(registry::kRootPath) + (target.starts_with('/') ? "" : "/") + target;
}

runtime::Task<http::Response> with_registry_error_format(http::Handler* next, http::Request request) {
  http::Response response = co_await next->handle(std::move(request));
  if (response.status < 400 || response.content_type == registry::kContentType) co_return response;
  const Result<codec::JsonValue> json = codec::parse_json(response.body);
  const codec::JsonValue* const message = json ? json->field("error") : nullptr;
  response.body = registry::error_response(response.status, trim(message != nullptr ? message->text : response.body)).body;
  response.content_type = registry::kContentType;
  co_return response;
}

}  // namespace

// A browser sends Origin with every request that changes state. Other clients may use any host name, such as that of a container
// or a load balancer.
runtime::Task<http::Response> RegistryRoutes::handle_as(auth::Caller caller, http::Request request) {
  if (!serves(request)) co_return co_await next_.handle_as(std::move(caller), std::move(request));
  const bool is_from_browser = request.field("Origin") != nullptr || request.field("Sec-Fetch-Site") != nullptr;
  if (is_from_browser && request.method != "GET" && request.method != "HEAD") {
    if (const Result<void> passed = guard_.check(request); !passed) co_return http::json_error(passed.error());
  }
  co_return co_await registry_->handle(std::move(caller), std::move(request));
}

http::BodyRule RegistryRoutes::body_rule(const http::Request& head) const {
  return serves(head) ? http::BodyRule{.bytes_max = registry::kRequestBytesMax} : next_.body_rule(head);
}

runtime::Task<http::Response> RegistryErrorFormat::handle(http::Request request) {
  if (!registry::is_registry_path(request.path())) return next_.handle(std::move(request));
  return with_registry_error_format(&next_, std::move(request));
}

runtime::Task<http::Response> RegistryRoot::handle(http::Request request) {
  request.target = below_registry_root(request.target);
  return next_.handle(std::move(request));
}

http::BodyRule RegistryRoot::body_rule(const http::Request& head) const {
  return next_.body_rule({.method = head.method, .target = below_registry_root(head.target), .fields = head.fields, .body = {}});
}

}  // namespace weir::node
