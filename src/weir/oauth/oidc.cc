#include "weir/oauth/oidc.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "weir/auth/digest.h"
#include "weir/auth/principal.h"
#include "weir/base/text.h"
#include "weir/codec/json_members.h"
#include "weir/codec/percent.h"
#include "weir/http/text.h"
#include "weir/http/url.h"
#include "weir/oauth/message_text.h"

namespace weir::oauth {
namespace {

using codec::JsonValue;
using QueryParameters = std::initializer_list<std::pair<std::string_view, std::string_view>>;

std::unexpected<Error> login_rejected(std::string why) { return fail(ErrorCode::kSaslAuthenticationFailed, std::move(why)); }
std::unexpected<Error> unusable_metadata(const std::string& why) {
  return fail(ErrorCode::kUnavailable, "the identity provider's discovery document " + why);
}

std::string query_string(QueryParameters parameters) {
  std::string query;
  for (const auto& [name, value] : parameters)
    query += fmt::format("{}{}={}", query.empty() ? "" : "&", name, codec::percent_encoded(value));
  return query;
}

std::string url_with(std::string_view url, QueryParameters parameters) {
  return fmt::format("{}{}{}", url, url.contains('?') ? '&' : '?', query_string(parameters));
}

// True if the document has this list, and `value` is not in it.
bool list_omits(const JsonValue& document, std::string_view name, std::string_view value) {
  const JsonValue* const list = document.field(name);
  return list != nullptr && !list->items.empty() && std::ranges::find(list->items, value, &JsonValue::text) == list->items.end();
}

Result<std::string> endpoint_in(const JsonValue& document, std::string_view name) {
  const std::string_view url = string_member(document, name);
  if (!is_protected_url(url)) return unusable_metadata(fmt::format("has no https URL in {}", name));
  return std::string(url);
}

}  // namespace

bool is_protected_url(std::string_view url) {
  const std::optional<http::Url> parsed = http::Url::parse(url);
  return parsed && (parsed->is_secure || parsed->is_loopback()) && !url.contains('#');
}

std::string discovery_url(std::string_view issuer) {
  if (issuer.ends_with('/')) issuer.remove_suffix(1);
  return fmt::format("{}/.well-known/openid-configuration", issuer);
}

Result<OidcMetadata> parse_oidc_metadata(std::string_view text, const OidcSettings& settings) {
  const Result<JsonValue> document = codec::parse_json(text);
  if (!document) return unusable_metadata("is not JSON; check weir.http.oidc.issuer.url");
  if (const std::string_view issuer = string_member(*document, "issuer"); issuer != settings.issuer) {
    return unusable_metadata(
        fmt::format(R"(has the issuer "{}", but weir.http.oidc.issuer.url is "{}")", error_line(issuer), settings.issuer));
  }
  if (list_omits(*document, "code_challenge_methods_supported", "S256"))
    return unusable_metadata("does not offer PKCE with S256");
  OidcMetadata metadata;
  WEIR_TRY(metadata.authorization_url, endpoint_in(*document, "authorization_endpoint"));
  WEIR_TRY(metadata.token_url, endpoint_in(*document, "token_endpoint"));
  WEIR_TRY(metadata.keys_url, endpoint_in(*document, "jwks_uri"));
  if (!string_member(*document, "userinfo_endpoint").empty()) {
    WEIR_TRY(metadata.userinfo_url, endpoint_in(*document, "userinfo_endpoint"));
  }
  if (settings.logs_out) {
    Result<std::string> url = endpoint_in(*document, "end_session_endpoint");
    if (!url) return fail(url.error().within("cannot apply weir.http.oidc.logout.enable"));
    metadata.end_session_url = std::move(*url);
  }
  metadata.wants_secret_in_body = list_omits(*document, "token_endpoint_auth_methods_supported", "client_secret_basic");
  return metadata;
}

std::string LoginAttempt::new_handle(ByteView random, TimestampMs now) {
  return fmt::format("{}.{}", now + kLifetimeMinutes * 60'000, base64url_encode(random));
}

// A handle with a changed expiry gives another state, so it needs no signature.
Result<LoginAttempt> LoginAttempt::of(std::string_view handle, std::string redirect_uri, ByteView secret, TimestampMs now) {
  TimestampMs until = 0;
  if (std::from_chars(handle.data(), handle.data() + handle.size(), until).ec != std::errc())
    return login_rejected("the login was not started in this browser tab; log in again");
  if (until <= now) return login_rejected(fmt::format("the login took more than {} minutes; log in again", kLifetimeMinutes));
  const std::string input = fmt::format("{} {}", redirect_uri, handle);
  const auto derive = [&](std::string_view purpose) {
    const std::string message = fmt::format("oidc.{}.{}", purpose, input);
    return base64url_encode(auth::hmac(auth::Hash::kSha256, secret, as_bytes(message)));
  };
  return LoginAttempt{.redirect_uri = std::move(redirect_uri),
                      .state = derive("state"),
                      .nonce = derive("nonce"),
                      .verifier = derive("verifier")};
}

std::string authorization_url(const OidcMetadata& metadata, const OidcSettings& settings, const LoginAttempt& attempt) {
  const std::string challenge = base64url_encode(auth::digest(auth::Hash::kSha256, as_bytes(attempt.verifier)));
  return url_with(metadata.authorization_url, {{"response_type", "code"},
                                               {"client_id", settings.client.id},
                                               {"redirect_uri", attempt.redirect_uri},
                                               {"scope", settings.client.scope},
                                               {"state", attempt.state},
                                               {"nonce", attempt.nonce},
                                               {"code_challenge", challenge},
                                               {"code_challenge_method", "S256"}});
}

Result<std::string> parse_authorization_response(std::string_view query, const OidcSettings& settings,
                                                 const LoginAttempt& attempt) {
  const std::vector<http::Field> parameters = http::parse_query(query).value_or(std::vector<http::Field>());
  const auto value = [&](std::string_view name) {
    const std::string* const found = http::find_field(parameters, name);
    return found == nullptr ? std::string_view() : std::string_view(*found);
  };
  // The state comes first, so that a link cannot put its own text on the login page.
  if (!auth::constant_time_equal(as_bytes(value("state")), as_bytes(attempt.state)))
    return login_rejected("the identity provider's response belongs to another login (state); log in again");
  if (!value("iss").empty() && value("iss") != settings.issuer)
    return login_rejected("the response is from another identity provider (iss)");
  if (!value("error").empty())
    return login_rejected("the identity provider denied the login: " + error_line(value("error"), value("error_description")));
  if (value("code").empty()) return login_rejected("the identity provider's response has no authorization code");
  return std::string(value("code"));
}

http::Request code_request(const OidcMetadata& metadata, const OidcSettings& settings, const LoginAttempt& attempt,
                           std::string_view code) {
  const ClientCredentials& client = settings.client;
  http::Request request{.method = "POST",
                        .target = {},
                        .fields = {{"Content-Type", "application/x-www-form-urlencoded"}},
                        .body = query_string({{"grant_type", "authorization_code"},
                                              {"code", code},
                                              {"redirect_uri", attempt.redirect_uri},
                                              {"code_verifier", attempt.verifier}})};
  if (client.secret.empty()) {
    request.body += "&" + query_string({{"client_id", client.id}});
  } else if (metadata.wants_secret_in_body) {
    request.body += "&" + query_string({{"client_id", client.id}, {"client_secret", client.secret.reveal()}});
  } else {
    request.fields.push_back(basic_authorization(client));
  }
  return request;
}

Result<JsonValue> id_token_claims(std::string_view token, const OidcSettings& settings, const LoginAttempt& attempt) {
  WEIR_TRY(JsonValue claims, unverified_claims(token));
  if (string_member(claims, "nonce") != attempt.nonce) return login_rejected("the ID token belongs to another login (nonce)");
  const JsonValue* const audiences = claims.field("aud");
  const bool needs_party = claims.field("azp") != nullptr || (audiences != nullptr && audiences->items.size() > 1);
  if (needs_party && string_member(claims, "azp") != settings.client.id)
    return login_rejected("the ID token was not issued to this client (azp)");
  return claims;
}

bool needs_userinfo(const JsonValue& claims, std::string_view claim) {
  return claims.field(claim) == nullptr || (claim == "email" && claims.field("email_verified") == nullptr);
}

Result<JsonValue> userinfo_claims(std::string_view text, std::string_view subject) {
  Result<JsonValue> claims = codec::parse_json(text);
  if (!claims) return login_rejected("the UserInfo response is not JSON");
  if (string_member(*claims, "sub") != subject) return login_rejected("the UserInfo response is about another user (sub)");
  return claims;
}

Result<std::string> user_in_claims(const JsonValue& claims, std::string_view claim) {
  const std::string_view user = string_member(claims, claim);
  if (user.empty()) {
    return login_rejected(fmt::format(
        R"(the identity provider sent no string claim "{}"; check weir.http.oidc.user.claim and weir.http.oidc.scopes)", claim));
  }
  if (user.size() > kUserNameBytesMax)
    return login_rejected(fmt::format(R"(the claim "{}" is longer than {} bytes)", claim, kUserNameBytesMax));
  if (user == "*" || user == auth::kAnonymous || std::ranges::any_of(user, [](unsigned char c) { return c < ' ' || c == 0x7F; }))
    return login_rejected(fmt::format(R"(the claim "{}" is not a valid user name)", claim));
  WEIR_CHECK(check_email_verified(claims, claim));
  return std::string(user);
}

Result<void> check_email_verified(const JsonValue& claims, std::string_view claim) {
  // Some providers omit the flag, and some send it as a string. The second name is that of Microsoft Entra ID.
  for (const char* const name : {"email_verified", "xms_edov"}) {
    const JsonValue* const verified = claims.field(name);
    if (claim == "email" && verified != nullptr && !verified->flag && verified->text != "true" && verified->text != "1")
      return login_rejected("the identity provider has not verified the e-mail address");
  }
  return {};
}

std::string logout_url(const OidcMetadata& metadata, const OidcSettings& settings, std::string_view return_url,
                       std::string_view id_token) {
  if (!settings.logs_out) return "";
  return url_with(metadata.end_session_url,
                  {{"client_id", settings.client.id}, {"post_logout_redirect_uri", return_url}, {"id_token_hint", id_token}});
}

}  // namespace weir::oauth
