#include "weir/oauth/token_request.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/parse_prefix.h"
#include "weir/base/text.h"
#include "weir/codec/json.h"
#include "weir/codec/json_members.h"
#include "weir/codec/percent.h"
#include "weir/oauth/message_text.h"

namespace weir::oauth {
namespace {

using codec::JsonValue;

// Encodes as application/x-www-form-urlencoded.
std::string form_encoded(std::string_view text) {
  std::string coded = codec::percent_encoded(text, "-._* ");
  std::ranges::replace(coded, ' ', '+');
  return coded;
}

std::optional<double> member_number(const JsonValue& object, std::string_view name) {
  const JsonValue* const found = object.field(name);
  if (found == nullptr || found->kind != JsonValue::Kind::kNumber) return std::nullopt;
  return parse_prefix<double>(found->text);
}

// The provider's error as one short line.
std::string provider_error(const http::Response& response) {
  const Result<JsonValue> value = codec::parse_json(response.body);
  const std::string line = value ? error_line(string_member(*value, "error"), string_member(*value, "error_description")) : "";
  return line.empty() ? fmt::format("the server returned HTTP status {}", response.status) : line;
}

// True if repeating the request may succeed.
bool is_retriable_status(int status) {
  return status == 408 || status == 425 || status == 429 || (status >= 500 && status != 501);
}

}  // namespace

http::Field basic_authorization(const ClientCredentials& client) {
  const auto coded = [&](std::string_view text) { return client.url_encodes_header ? form_encoded(text) : std::string(text); };
  const std::string both = fmt::format("{}:{}", coded(client.id), coded(client.secret.reveal()));
  return {"Authorization", "Basic " + base64_encode(as_bytes(both))};
}

http::Request token_request(const ClientCredentials& client, const std::optional<auth::Secret>& assertion) {
  http::Request request{.method = "POST", .target = {}, .fields = {}, .body = "grant_type=client_credentials"};
  request.fields.push_back({"Content-Type", "application/x-www-form-urlencoded"});
  if (!client.refresh_token.empty())
    request.body = "grant_type=refresh_token&refresh_token=" + form_encoded(client.refresh_token.reveal());
  if (assertion && client.asserts_user) {
    request.body = "grant_type=urn%3Aietf%3Aparams%3Aoauth%3Agrant-type%3Ajwt-bearer&assertion=";
    request.body += form_encoded(assertion->reveal());
  } else if (assertion) {
    request.body += "&client_assertion_type=urn%3Aietf%3Aparams%3Aoauth%3Aclient-assertion-type%3Ajwt-bearer&client_assertion=";
    request.body += form_encoded(assertion->reveal());
    if (!client.id.empty()) request.body += "&client_id=" + form_encoded(client.id);
  } else {
    request.fields.push_back(basic_authorization(client));
  }
  if (!client.scope.empty()) request.body += "&scope=" + form_encoded(client.scope);
  return request;
}

Result<Token> parse_token_response(const http::Response& response, TimestampMs now) {
  if (response.status != 200 && response.status != 201) {
    return fail(is_retriable_status(response.status) ? ErrorCode::kUnavailable : ErrorCode::kSaslAuthenticationFailed,
                provider_error(response));
  }
  const Result<JsonValue> value = codec::parse_json(response.body);
  if (!value || value->kind != JsonValue::Kind::kObject) {
    return fail(ErrorCode::kSaslAuthenticationFailed, "the token endpoint's response is not a JSON object");
  }
  std::string_view text = string_member(*value, "access_token");
  if (text.empty()) text = string_member(*value, "id_token");
  if (text.empty()) return fail(ErrorCode::kSaslAuthenticationFailed, "the token endpoint's response has no access_token");
  Token token{.text = auth::Secret(std::string(text)), .expires_at = expiry_of(text)};
  token.id_token = auth::Secret(std::string(string_member(*value, "id_token")));
  constexpr double kSecondsMax = 1e10;
  const std::optional<double> lifetime = member_number(*value, "expires_in");
  if (!token.expires_at && lifetime)
    token.expires_at = now + static_cast<int64_t>(std::clamp(*lifetime, 0.0, kSecondsMax) * 1000);
  return token;
}

std::optional<TimestampMs> expiry_of(std::string_view token) {
  const Result<JsonValue> value = unverified_claims(token);
  if (!value || value->kind != JsonValue::Kind::kObject) return std::nullopt;
  constexpr double kLatest = 1e14;  // in seconds; its value in milliseconds fits in int64
  const std::optional<double> end = member_number(*value, "exp");
  if (!end) return std::nullopt;
  return static_cast<TimestampMs>(std::clamp(*end, 0.0, kLatest) * 1000);
}

auth::Secret unsigned_token(std::string_view claims, TimestampMs now, Duration lifetime) {
  const auto part = [](std::string_view json) { return base64url_encode(as_bytes(json)); };
  const int64_t second = now / 1000;
  const std::string body =
      fmt::format(R"({{"iat":{},"exp":{}{}{}}})", second, second + lifetime / 1s, claims.empty() ? "" : ",", claims);
  return auth::Secret(fmt::format("{}.{}.", part(R"({"alg":"none"})"), part(body)));
}

}  // namespace weir::oauth
