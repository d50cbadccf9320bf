#include "weir/node/auth/oidc_client.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/security/jwt.h"

namespace weir::node {

namespace {

// Some providers issue ID tokens for a few minutes, and the console cannot renew one.
constexpr std::chrono::milliseconds kSignOnLifetimeMin = std::chrono::hours(1);

std::unexpected<Error> provider_unavailable(std::string_view url, const Error& why) {
  return fail(ErrorCode::kUnavailable, fmt::format("the identity provider is unavailable: {}: {}", url,
                                                   why.message().empty() ? why.describe() : std::string(why.message())));
}

}  // namespace

OidcClient::OidcClient(const runtime::Environment& env, oauth::OidcSettings settings, std::optional<http::PublicUrl> public_url,
                       const auth::Credentials& credentials)
    : env_(env),
      settings_(std::move(settings)),
      public_url_(std::move(public_url)),
      credentials_(credentials),
      failures_(env.log) {}

Task<Result<void>> OidcClient::open() {
  const auto endpoint = co_await endpoint_at(oauth::discovery_url(settings_.issuer));
  if (!endpoint) co_return fail(endpoint.error().within("weir.http.oidc.truststore.location"));
  co_return Result<void>();
}

template <typename T>
Task<Result<T>> OidcClient::run_limited(std::string address, Task<Result<T>> step) {
  if (pending_.size() >= kPendingMax || pending_.count(address) >= kPendingPerAddressMax)
    co_return fail(ErrorCode::kUnavailable, "too many logins are waiting for the identity provider; try again later");
  const auto entry = pending_.insert(address);
  Result<T> result = co_await std::move(step);
  pending_.erase(entry);
  if (!result)
    failures_.say(env_.executor.now(), fmt::format("single sign-on from {} failed: {}", address, result.error().message()));
  co_return result;
}

Task<Result<OidcClient::Redirect>> OidcClient::start(Browser browser) {
  return run_limited(browser.address, redirect(console_url_of(browser)));
}

Task<Result<OidcClient::User>> OidcClient::finish(Browser browser, std::string handle, std::string query) {
  return run_limited(browser.address, authenticate(console_url_of(browser), std::move(handle), std::move(query)));
}

// The browser must return to the origin that has its handle, even if it bypasses the reverse proxy.
std::string OidcClient::console_url_of(const Browser& browser) const {
  const bool is_public = public_url_ && equals_ignore_case(browser.origin, public_url_->origin);
  return is_public ? public_url_->origin + public_url_->path : browser.origin;
}

Result<oauth::LoginAttempt> OidcClient::attempt_of(std::string_view handle, std::string_view console_url) const {
  return oauth::LoginAttempt::of(handle, fmt::format("{}{}", console_url, console::kSignOnCallbackPath),
                                 credentials_.server_secret(), env_.clock.wall_ms());
}

Task<Result<OidcClient::Redirect>> OidcClient::redirect(std::string console_url) {
  constexpr size_t kRandomBytes = 32;
  WEIR_CO_TRY(const oauth::OidcMetadata metadata, co_await discover());
  Bytes random(kRandomBytes);
  env_.random.fill(random);
  std::string handle = oauth::LoginAttempt::new_handle(random, env_.clock.wall_ms());
  WEIR_CO_TRY(const oauth::LoginAttempt attempt, attempt_of(handle, console_url));
  co_return Redirect{.url = oauth::authorization_url(metadata, settings_, attempt), .handle = std::move(handle)};
}

Task<Result<OidcClient::User>> OidcClient::authenticate(std::string console_url, std::string handle, std::string query) {
  WEIR_CO_TRY(const oauth::LoginAttempt attempt, attempt_of(handle, console_url));
  WEIR_CO_TRY(const std::string code, oauth::parse_authorization_response(query, settings_, attempt));
  WEIR_CO_TRY(const oauth::OidcMetadata metadata, co_await discover());
  WEIR_CO_TRY(const http::Response response,
              co_await send(metadata.token_url, oauth::code_request(metadata, settings_, attempt, code)));
  Result<oauth::Token> token = oauth::parse_token_response(response, env_.clock.wall_ms());
  if (!token) co_return fail(token.error().within("the identity provider issued no token"));
  if (token->id_token.empty()) co_return fail(ErrorCode::kSaslAuthenticationFailed, "the identity provider issued no ID token");
  WEIR_CO_TRY(User user, co_await user_of(metadata, attempt, *token));
  user.logout_url = oauth::logout_url(metadata, settings_, console_url + "/", token->id_token.reveal());
  co_return user;
}

Task<Result<OidcClient::User>> OidcClient::user_of(oauth::OidcMetadata metadata, oauth::LoginAttempt attempt,
                                                   oauth::Token token) {
  WEIR_CO_TRY(const std::string key_set, co_await get(metadata.keys_url));
  const auto keys = security::parse_signing_keys(key_set);
  if (!keys) co_return provider_unavailable(metadata.keys_url, keys.error());
  auth::BearerRules rules;
  rules.issuer = settings_.issuer;
  rules.audiences.push_back(settings_.client.id);
  const Result<auth::Bearer> subject = security::check_jwt(token.id_token.reveal(), *keys, rules, env_.clock.wall_ms());
  if (!subject)
    co_return fail(ErrorCode::kSaslAuthenticationFailed, fmt::format("invalid ID token: {}", subject.error().message()));
  WEIR_CO_TRY(const codec::JsonValue claims, oauth::id_token_claims(token.id_token.reveal(), settings_, attempt));
  WEIR_CO_CHECK(oauth::check_email_verified(claims, settings_.user_claim));
  const bool has_userinfo = !metadata.userinfo_url.empty();
  const bool needs_name = has_userinfo && oauth::needs_userinfo(claims, settings_.user_claim);
  const bool needs_groups = has_userinfo && !settings_.groups_claim.empty() && claims.field(settings_.groups_claim) == nullptr;
  codec::JsonValue userinfo;
  if (needs_name || needs_groups) {
    WEIR_CO_TRY(const std::string text, co_await get(metadata.userinfo_url, token.text));
    WEIR_CO_TRY(userinfo, oauth::userinfo_claims(text, subject->user));
  }
  User user;
  user.until = std::max<TimestampMs>(subject->expires_at, env_.clock.wall_ms() + kSignOnLifetimeMin.count());
  WEIR_CO_TRY(user.name, oauth::user_in_claims(needs_name ? userinfo : claims, settings_.user_claim));
  WEIR_CO_TRY(user.groups, security::groups_in_claims(needs_groups ? userinfo : claims, settings_.groups_claim));
  co_return user;
}

Task<Result<oauth::OidcMetadata>> OidcClient::discover() {
  WEIR_CO_TRY(const std::string document, co_await get(oauth::discovery_url(settings_.issuer)));
  co_return oauth::parse_oidc_metadata(document, settings_);
}

Task<Result<std::string>> OidcClient::get(std::string url, auth::Secret access_token) {
  if (access_token.reveal().find_first_of("\r\n") != std::string_view::npos)
    co_return fail(ErrorCode::kSaslAuthenticationFailed, "the identity provider's access token is malformed");
  http::Request request{.method = "GET", .target = {}, .fields = {}, .body = {}};
  if (!access_token.empty()) request.fields.push_back({"Authorization", fmt::format("Bearer {}", access_token.reveal())});
  WEIR_CO_TRY(http::Response response, co_await send(url, std::move(request)));
  if (response.status != 200) {
    co_return fail(ErrorCode::kUnavailable,
                   fmt::format("the identity provider returned HTTP status {} for {}", response.status, url));
  }
  co_return std::move(response.body);
}

Task<Result<http::Response>> OidcClient::send(std::string url, http::Request request) {
  const auto endpoint = co_await endpoint_at(url);
  if (!endpoint) co_return provider_unavailable(url, endpoint.error());
  auto response = co_await (*endpoint)->send(std::move(request), Deadline::at(env_.executor.now() + kRequestTimeout));
  if (!response) co_return provider_unavailable(url, response.error());
  co_return response;
}

Task<Result<std::shared_ptr<oauth::Provider>>> OidcClient::endpoint_at(std::string url) {
  constexpr size_t kEndpointsMax = 16;  // four are in use; the others are from earlier discovery documents
  if (const auto found = endpoints_.find(url); found != endpoints_.end()) co_return found->second;
  auto endpoint = std::make_shared<oauth::Provider>(env_);
  WEIR_CO_CHECK(co_await endpoint->open(url, settings_.trust, settings_.proxy));
  if (endpoints_.size() >= kEndpointsMax) endpoints_.clear();
  endpoints_.emplace(std::move(url), endpoint);
  co_return endpoint;
}

}  // namespace weir::node
