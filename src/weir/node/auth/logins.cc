#include "weir/node/auth/logins.h"

#include <fmt/format.h>

#include "weir/auth/bearer.h"
#include "weir/auth/jaas.h"
#include "weir/node/settings.h"
#include "weir/oauth/provider.h"
#include "weir/tls/options.h"

namespace weir::node {
namespace {

constexpr std::string_view kJaas = "sasl.jaas.config";
constexpr std::string_view kKeysUrl = "sasl.oauthbearer.jwks.endpoint.url";

class LoginChooser {
 public:
  LoginChooser(const Settings& settings, server::ListenerOptions& listener) : settings_(settings), listener_(listener) {}

  Problems run() && {
    for (const std::string& mechanism : listener_.mechanisms) {
      const std::string reauthenticate = nearest(mechanism, "connections.max.reauth.ms");
      const int64_t ms = number_at(reauthenticate, "connections.max.reauth.ms");
      if (ms > 0) listener_.session_max.emplace(mechanism, std::chrono::milliseconds(ms));
      if (mechanism == "PLAIN") find_plain_users();
      if (mechanism == auth::kOauthBearer) find_bearer_rules();
    }
    return std::move(problems_);
  }

 private:
  std::string nearest(std::string_view mechanism, std::string_view option) const {
    return name_for(settings_, listener_.name, mechanism, option);
  }
  std::string text_at(std::string_view option) const {
    const std::string name = nearest(auth::kOauthBearer, option);
    return text_of(settings_, name.empty() ? option : std::string_view(name));
  }
  int64_t number_at(std::string_view name, std::string_view option) const {
    return number_of(settings_, name.empty() ? option : name);
  }
  int64_t bearer_number(std::string_view option) const { return number_at(nearest(auth::kOauthBearer, option), option); }
  void problem(std::string_view name, std::string_view sentence) {
    problems_.push_back(problem_at(where_set(settings_, name), sentence));
  }

  // Reads the PLAIN users configured for this listener.
  void find_plain_users() {
    const std::string name = nearest("PLAIN", kJaas);
    if (name.empty()) return;
    auto users = auth::plain_users_in(text_of(settings_, name));
    if (users)
      listener_.plain_users = std::move(*users);
    else
      problem(name, fmt::format("{}: {}", name, users.error().message()));
  }

  void find_bearer_rules() {
    auth::BearerRules rules;
    rules.keys_url = text_at(kKeysUrl);
    rules.proxy_url = auth::Secret(text_of(settings_, http::kProxyUrlOption));
    rules.proxy_exclusions = text_of(settings_, http::kProxyExcludeOption);
    rules.issuer = text_at("sasl.oauthbearer.expected.issuer");
    rules.user_claim = text_at("sasl.oauthbearer.sub.claim.name");
    rules.groups_claim = text_of(settings_, "weir.oauthbearer.groups.claim");
    rules.scope_claim = text_at("sasl.oauthbearer.scope.claim.name");
    const std::string audience = nearest(auth::kOauthBearer, "sasl.oauthbearer.expected.audience");
    if (!audience.empty()) rules.audiences = list_of(settings_, audience);
    rules.clock_skew = std::chrono::seconds(bearer_number("sasl.oauthbearer.clock.skew.seconds"));
    rules.keys_refresh = std::chrono::milliseconds(bearer_number("sasl.oauthbearer.jwks.endpoint.refresh.ms"));
    const std::string jaas = nearest(auth::kOauthBearer, kJaas);
    const Result<auth::JaasEntry> entry = jaas.empty() ? auth::JaasEntry() : auth::parse_jaas(text_of(settings_, jaas));
    if (!entry)
      problem(jaas, fmt::format("{}: {}", jaas, entry.error().message()));
    else if (rules.keys_url.empty())
      take_unsecured(rules, jaas, *entry);
    else
      choose_trust(rules, jaas, *entry);
    if (!rules.keys_url.empty() && !oauth::is_provider_url(rules.keys_url))
      problem(kKeysUrl,
              fmt::format("invalid value \"{}\" for {}: expected an https, http or file URL", rules.keys_url, kKeysUrl));
    if (!rules.keys_url.empty()) {
      if (rules.audiences.empty()) check_unverified("sasl.oauthbearer.allow.unverified.audience", "audience");
      if (rules.issuer.empty()) check_unverified("sasl.oauthbearer.allow.unverified.issuer", "issuer");
    }
    listener_.bearer_rules = std::make_shared<const auth::BearerRules>(std::move(rules));
  }

  // A provider signs the tokens of all its applications, and often of all its tenants, with the same keys.
  void check_unverified(std::string_view option, std::string_view claim) {
    if (bearer_number(option) != 0) return;
    problem(nearest(auth::kOauthBearer, kKeysUrl), fmt::format("{} on listener {} requires sasl.oauthbearer.expected.{}\n"
                                                               "set it, or accept the tokens of any {} with {}=true",
                                                               auth::kOauthBearer, listener_.name, claim, claim, option));
  }

  void choose_trust(auth::BearerRules& rules, const std::string& name, const auth::JaasEntry& entry) {
    for (const auto& [option, value] : entry.options) {
      if (option.starts_with("ssl.")) rules.trust.emplace(option, value.reveal());
    }
    const auto tls = tls::settings_of(rules.trust);
    if (!tls) problem(name, fmt::format("{}: {}", name, tls.error().message()));
  }

  // Kafka accepts unsigned tokens when no keys are configured. Weir requires an explicit opt-in: a login module option whose name
  // starts with "unsecured".
  void take_unsecured(auth::BearerRules& rules, const std::string& name, const auth::JaasEntry& entry) {
    for (const auto& [option, value] : entry.options) {
      if (!option.starts_with("unsecured")) continue;
      rules.accepts_unsecured = true;
      if (option == "unsecuredValidatorPrincipalClaimName") rules.user_claim = value.reveal();
      if (option == "unsecuredValidatorRequiredScope") problem(name, fmt::format("{}: {} is not supported", name, option));
    }
    if (rules.accepts_unsecured) return;
    problem(
        "sasl.enabled.mechanisms",
        fmt::format(
            "listener {} enables {}, but no identity provider is configured\nset {} to the JWKS URL of your identity provider",
            listener_.name, auth::kOauthBearer, kKeysUrl));
  }

  const Settings& settings_;
  server::ListenerOptions& listener_;
  Problems problems_;
};

}  // namespace

Problems read_login_options(const Settings& settings, server::ListenerOptions& listener) {
  return LoginChooser(settings, listener).run();
}

}  // namespace weir::node
