#include "weir/node/auth/oidc_options.h"

#include <fmt/format.h>

#include "weir/node/settings.h"
#include "weir/oauth/oidc.h"

namespace weir::node {

std::shared_ptr<const oauth::OidcSettings> read_oidc_options(const Settings& settings, bool requires_authentication,
                                                             Problems& problems) {
  constexpr std::string_view kIssuerOption = "weir.http.oidc.issuer.url";
  constexpr std::string_view kClaimOption = "weir.http.oidc.user.claim";
  const auto reject = [&](std::string_view option, std::string_view reason) {
    problems.push_back(problem_at(where_set(settings, option), fmt::format("{} {}", option, reason)));
  };
  if (is_controller_only(settings)) return nullptr;  // it has no console, but may share the brokers' configuration
  auto oidc = std::make_shared<oauth::OidcSettings>();
  oidc->issuer = text_of(settings, kIssuerOption);
  if (oidc->issuer.empty()) {
    for (const auto& [name, setting] : settings) {
      if (name.starts_with("weir.http.oidc.") && setting.value != text_of({}, name))
        reject(name, fmt::format("requires {}", kIssuerOption));
    }
    return nullptr;
  }
  oidc->client = {.id = text_of(settings, "weir.http.oidc.client.id"),
                  .secret = auth::Secret(text_of(settings, "weir.http.oidc.client.secret")),
                  .scope = "openid",
                  .url_encodes_header = true};
  for (const std::string& scope : list_of(settings, "weir.http.oidc.scopes")) {
    if (scope != "openid") oidc->client.scope += " " + scope;
  }
  oidc->user_claim = text_of(settings, kClaimOption);
  oidc->groups_claim = text_of(settings, "weir.http.oidc.groups.claim");
  oidc->logs_out = number_of(settings, "weir.http.oidc.logout.enable") == 1;
  oidc->trust.trusted.file = text_of(settings, "weir.http.oidc.truststore.location");
  // An invalid proxy is reported with the engine's options.
  oidc->proxy = http::OutboundProxy::parse(text_of(settings, http::kProxyUrlOption), text_of(settings, http::kProxyExcludeOption))
                    .value_or(http::OutboundProxy());

  if (!oauth::is_protected_url(oidc->issuer) || oidc->issuer.contains('?'))
    reject(kIssuerOption, "must be an https URL without credentials, a query or a fragment; http is allowed only on loopback");
  if (oidc->client.id.empty()) reject(kIssuerOption, "requires weir.http.oidc.client.id");
  if (oidc->user_claim.empty()) reject(kClaimOption, "must not be empty");
  if (!requires_authentication) reject(kIssuerOption, "requires a listener that authenticates clients; see docs/security.md");
  return oidc;
}

}  // namespace weir::node
