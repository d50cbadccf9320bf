#include "weir/server/identity_provider.h"

#include "weir/tls/options.h"

namespace weir::server {

IdentityProvider::IdentityProvider(const runtime::Environment& environment, std::shared_ptr<const auth::BearerRules> rules)
    : environment_(environment), rejections_(environment_.log), rules_(std::move(rules)), provider_(environment_) {}

Task<Result<void>> IdentityProvider::open() {
  if (rules_->accepts_unsecured) {
    environment_.log.warning(
        "unsigned OAUTHBEARER tokens are accepted: any client that reaches the listener can impersonate any user");
    co_return Result<void>();
  }
  WEIR_CO_TRY(tls::Settings trust, tls::settings_of(rules_->trust));
  WEIR_CO_TRY(http::OutboundProxy proxy, http::OutboundProxy::parse(rules_->proxy_url.reveal(), rules_->proxy_exclusions));
  const Result<void> opened = co_await provider_.open(rules_->keys_url, std::move(trust), std::move(proxy));
  if (!opened) co_return fail(opened.error().within("sasl.oauthbearer.jwks.endpoint.url"));
  if (provider_.is_unprotected()) {
    environment_.log.warning("{} is fetched without TLS: an attacker on the network path can impersonate any user; use https",
                             rules_->keys_url);
  }
  co_return opened;
}

// A failed fetch leaves the cached keys in place.
Task<void> IdentityProvider::fetch_keys() {
  is_fetching_ = true;
  last_fetch_ = environment_.executor.now();
  const Result<std::string> text = co_await provider_.read(Deadline::at(*last_fetch_ + kFetchTimeout));
  Result<std::vector<security::SigningKey>> keys = text ? security::parse_signing_keys(*text) : fail(text.error());
  std::string error_text;
  if (!keys) error_text = keys.error().message().empty() ? keys.error().describe() : keys.error().message();
  if (keys) {
    keys_ = std::move(*keys);
    if (!last_error_.empty()) environment_.log.info("signing keys from {} are available again", rules_->keys_url);
  } else if (error_text != last_error_) {
    environment_.log.warning("cannot fetch signing keys from {}: {}; {}", rules_->keys_url, error_text,
                             keys_.empty() ? "its tokens cannot be verified" : "the cached keys remain in use");
  }
  last_error_ = std::move(error_text);
  is_fetching_ = false;
  fetched_.notify_all();
}

Task<void> IdentityProvider::refresh_keys() {
  runtime::Executor& executor = environment_.executor;
  if (is_fetching_) {
    (void)co_await fetched_.wait(executor, Deadline::at(executor.now() + kFetchTimeout));
  } else if (may_fetch(executor.now())) {
    co_await fetch_keys();
  }
}

Task<void> IdentityProvider::watch(runtime::StopToken stop) {
  runtime::Executor& executor = environment_.executor;
  if (rules_->accepts_unsecured) co_return;
  do {
    if (!is_fetching_) co_await fetch_keys();
  } while (
      co_await runtime::sleep_until(executor, executor.now() + (keys_.empty() ? retry_interval() : rules_->keys_refresh), stop));
}

Result<auth::Bearer> IdentityProvider::check(std::string_view token) const {
  Result<auth::Bearer> checked = security::check_jwt(token, keys_, *rules_, environment_.clock.wall_ms());
  const MonoTime now = environment_.executor.now();
  const bool may_be_found = !checked && checked.error().code() == ErrorCode::kNotFound && (is_fetching_ || may_fetch(now));
  if (!checked && !may_be_found) rejections_.say(now, "authentication failed: " + std::string(checked.error().message()));
  return checked;
}

}  // namespace weir::server
