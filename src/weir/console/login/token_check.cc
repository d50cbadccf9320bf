#include "weir/console/login/token_check.h"

#include <string>
#include <string_view>

#include "weir/codec/json_writer.h"
#include "weir/console/login/request_credentials.h"
#include "weir/http/json_response.h"
#include "weir/http/peer.h"
#include "weir/registry/registry.h"

namespace weir::console {
namespace {

bool is_exempt_from_token(const auth::AccessTokenRules& rules, const http::Request& request) {
  if (request.path() == "/metrics" || (rules.exempts_registry && registry::is_registry_path(request.path()))) return true;
  return rules.exempts_other_accounts ? http::is_from_this_machine(request) : http::is_from_owner(request);
}

// Empty if the request has none.
std::string presented_token(const http::Request& request) {
  if (const std::string* const key = request.field(kKeyField)) return *key;
  if (const auto bearer = credentials_of(request, "Bearer")) return std::string(*bearer);
  const Bytes decoded = base64_decode(credentials_of(request, "Basic").value_or("")).value_or(Bytes());
  const std::string_view both = as_text(decoded);
  return std::string(both.substr(both.find(':') + 1));
}

}  // namespace

std::optional<http::Response> reject_without_token(const auth::AccessToken* token, const http::Request& request) {
  if (token == nullptr) return std::nullopt;
  const std::string presented = presented_token(request);
  if (token->matches(presented) || is_exempt_from_token(token->rules(), request)) return std::nullopt;
  const std::string message = std::string(presented.empty() ? "the access token is required" : "invalid access token") +
                              "; the server logs it at startup. Send it as a Bearer token or as the password";
  codec::JsonWriter json;
  json.begin_object().field("error", message).field("needs_token", true).end_object();
  return with_challenges(request, http::json_response(json.take(), 401));
}

}  // namespace weir::console
