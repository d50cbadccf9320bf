#include "weir/demo/storefront.h"

#include <utility>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/codec/json_writer.h"
#include "weir/demo/shop_sql.h"
#include "weir/http/json_response.h"

namespace weir::demo {
namespace {

constexpr std::string_view kTokenIssuer = "weir-demo";
constexpr std::string_view kTokenAudience = "shop";
constexpr int64_t kTokenSeconds = 600;
constexpr std::string_view kEndpointsPlaceholder = "ENDPOINTS_URL";

std::string key_set_of(const auth::PrivateKey& key) {
  codec::JsonWriter json;
  json.begin_object().key("keys").begin_array().begin_object().field("kty", "EC").field("crv", "P-256");
  json.field("x", base64url_encode(key.x())).field("y", base64url_encode(key.y()));
  return json.end_object().end_array().end_object().take();
}

}  // namespace

Storefront::Storefront(runtime::Environment& env, auth::PrivateKey key, uint16_t endpoints_port)
    : env_(env), key_(std::move(key)), endpoints_port_(endpoints_port) {
  router_.add("GET", "/", *this, &Storefront::page);
  router_.add("GET", "/token/{shopper}", *this, &Storefront::token);
}

runtime::Task<Result<void>> Storefront::open(std::string dir, uint16_t port) {
  keys_file_ = dir + "/keys.json";
  WEIR_CO_CHECK(co_await runtime::write_file_atomically(env_.disk, keys_file_, to_bytes(key_set_of(key_))));
  runtime::Endpoint address{"127.0.0.1", port};
  const Result<void> preferred = co_await server_.listen(address);
  address.port = 0;
  if (!preferred) WEIR_CO_CHECK(co_await server_.listen(address));
  serving_.spawn(&Storefront::serve, this);
  co_return Result<void>();
}

runtime::Task<void> Storefront::serve(Storefront* self) { co_await self->server_.serve(); }

runtime::Task<void> Storefront::close() {
  server_.request_stop();
  (void)co_await serving_.join();
}

std::string Storefront::url() const { return fmt::format("http://localhost:{}/", server_.local().port); }

std::vector<std::string> Storefront::node_overrides() const {
  return {fmt::format("weir.endpoints.listener=127.0.0.1:{}", endpoints_port_),
          fmt::format("weir.endpoints.allowed.origins=http://localhost:{0},http://127.0.0.1:{0}", server_.local().port),
          fmt::format("weir.endpoints.token.issuer={}", kTokenIssuer),
          fmt::format("weir.endpoints.token.audience={}", kTokenAudience), "weir.endpoints.token.jwks.url=file:" + keys_file_};
}

runtime::Task<http::Response> Storefront::page(http::Request /*request*/) {
  http::Response response{.content_type = "text/html; charset=utf-8", .fields = {}, .body = std::string(kStorefrontPage)};
  response.body.replace(kStorefrontPage.find(kEndpointsPlaceholder), kEndpointsPlaceholder.size(),
                        fmt::format("http://127.0.0.1:{}", endpoints_port_));
  co_return response;
}

runtime::Task<http::Response> Storefront::token(http::Request request) {
  const Result<void> is_local = http::CsrfGuard().check_host(request);
  if (!is_local) co_return http::json_error(403, is_local.error().message());
  codec::JsonWriter claims;
  claims.begin_object().field("iss", kTokenIssuer).field("aud", kTokenAudience).field("sub", request.path_value("shopper"));
  claims.field("exp", (env_.clock.wall_ms() / 1000) + kTokenSeconds).end_object();
  const std::string content = base64url_encode(to_bytes(R"({"alg":"ES256"})")) + "." + base64url_encode(to_bytes(claims.take()));
  const Result<Bytes> signature = key_.sign(to_bytes(content));
  if (!signature) co_return http::json_error(503, signature.error().message());
  co_return http::Response{.fields = {{"Cache-Control", "no-store"}}, .body = content + "." + base64url_encode(*signature)};
}

}  // namespace weir::demo
