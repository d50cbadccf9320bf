#include "weir/oauth/options.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/auth/bearer.h"
#include "weir/auth/jaas.h"
#include "weir/base/text.h"
#include "weir/codec/json_writer.h"
#include "weir/oauth/login_tokens.h"
#include "weir/tls/options.h"

namespace weir::oauth {
namespace {

constexpr std::string_view kUrl = "sasl.oauthbearer.token.endpoint.url";
constexpr std::string_view kClientId = "sasl.oauthbearer.client.credentials.client.id";
constexpr std::string_view kClientSecret = "sasl.oauthbearer.client.credentials.client.secret";
constexpr std::string_view kAssertionFile = "sasl.oauthbearer.assertion.file";
constexpr std::string_view kRetriever = "sasl.oauthbearer.jwt.retriever.class";

std::unexpected<Error> bad_login(std::string sentence) { return fail(ErrorCode::kInvalidConfig, std::move(sentence)); }

class IdentityReader {
 public:
  IdentityReader(const Options& options, const auth::JaasEntry& jaas) : options_(options), jaas_(jaas) {}

  Result<std::shared_ptr<const auth::Identity>> read() {
    auto settings = std::make_shared<TokenSettings>();
    settings->url = option(kUrl);
    if (settings->url.empty()) {
      WEIR_CHECK(read_unsigned(*settings));
    } else {
      WEIR_CHECK(read_provider(*settings));
    }
    auto identity = std::make_shared<auth::Identity>();
    identity->mechanism = auth::kOauthBearer;
    WEIR_TRY(identity->extensions, extensions(settings->url.empty() ? "unsecuredLoginExtension_" : "extension_"));
    identity->tokens = std::make_shared<LoginTokens>(std::move(settings));
    return identity;
  }

 private:
  std::string option(std::string_view name) const {
    const auto found = options_.find(name);
    return found == options_.end() ? std::string() : found->second;
  }
  std::string option_or_jaas(std::string_view name, std::string_view jaas_name) const {
    const std::string value = option(name);
    return value.empty() ? std::string(jaas_.option(jaas_name)) : value;
  }

  Result<void> read_provider(TokenSettings& settings) {
    if (!is_provider_url(settings.url)) {
      return bad_login(fmt::format("invalid value \"{}\" for {}: expected an https, http or file URL", settings.url, kUrl));
    }
    if (settings.url.starts_with("file:")) return {};
    WEIR_CHECK(read_client_credentials(settings));
    WEIR_CHECK(read_times(settings));
    const std::string exclusions = options_.contains(http::kProxyExcludeOption) ? option(http::kProxyExcludeOption)
                                                                                : std::string(http::kDefaultProxyExclusions);
    WEIR_TRY(settings.proxy, http::OutboundProxy::parse(option(http::kProxyUrlOption), exclusions));
    Options trust;
    for (const auto& [name, value] : jaas_.options) {
      if (name.starts_with("ssl.")) trust.emplace(name, std::string(value.reveal()));
    }
    auto tls = tls::settings_of(trust);
    if (!tls) return bad_login("sasl.jaas.config: " + tls.error().message());
    settings.trust = std::move(*tls);
    return {};
  }

  Result<void> read_client_credentials(TokenSettings& settings) {
    ClientCredentials& client = settings.client;
    client.id = option_or_jaas(kClientId, "clientId");
    client.secret = auth::Secret(option_or_jaas(kClientSecret, "clientSecret"));
    client.scope = option_or_jaas("sasl.oauthbearer.scope", "scope");
    client.url_encodes_header = option("sasl.oauthbearer.header.urlencode") == "true";
    settings.assertion_file = option(kAssertionFile);
    client.asserts_user = option(kRetriever).ends_with(".JwtBearerJwtRetriever");
    const bool must_sign =
        settings.assertion_file.empty() && (client.asserts_user || !option("sasl.oauthbearer.assertion.claim.iss").empty());
    if (must_sign) {
      return bad_login(
          fmt::format("locally signed assertions are not supported; set {} to a file with a signed assertion, or set {}",
                      kAssertionFile, kClientSecret));
    }
    if (!settings.assertion_file.empty()) return {};
    if (client.id.empty()) return bad_login(fmt::format("{} is not set; the identity provider requires a client ID", kClientId));
    if (client.secret.empty()) return bad_login(fmt::format("neither {} nor {} is set", kClientSecret, kAssertionFile));
    return {};
  }

  Result<void> read_times(TokenSettings& settings) {
    Duration connect = settings.request_timeout / 2;
    Duration response = settings.request_timeout / 2;
    WEIR_CHECK(read_ms("sasl.login.connect.timeout.ms", connect));
    WEIR_CHECK(read_ms("sasl.login.read.timeout.ms", response));
    settings.request_timeout = connect + response;
    WEIR_CHECK(read_ms("sasl.login.retry.backoff.ms", settings.pause));
    return read_ms("sasl.login.retry.backoff.max.ms", settings.retry_timeout);
  }

  Result<void> read_ms(std::string_view name, Duration& into) const {
    constexpr int64_t kMost = 24 * 3'600'000;
    const std::string text = option(name);
    if (text.empty()) return {};
    const auto ms = parse_integer<int64_t>(text, {.min = 1, .max = kMost});
    if (!ms) {
      return bad_login(fmt::format("invalid value \"{}\" for {}: expected 1 to {} milliseconds", text, name, kMost));
    }
    into = std::chrono::milliseconds(*ms);
    return {};
  }

  // Without a token endpoint, Kafka's clients build an unsigned token from the login module's claim options. So does Weir.
  Result<void> read_unsigned(TokenSettings& settings) {
    constexpr std::string_view kText = "unsecuredLoginStringClaim_";
    constexpr std::string_view kNumber = "unsecuredLoginNumberClaim_";
    const auto quoted = [](std::string_view text) { return codec::JsonWriter().value(text).take(); };
    const auto add = [&](std::string_view name, const std::string& json) {
      settings.claims += fmt::format("{}{}:{}", settings.claims.empty() ? "" : ",", quoted(name), json);
    };
    for (const auto& [name, value] : jaas_.options) {
      if (name.starts_with(kText)) add(std::string_view(name).substr(kText.size()), quoted(value.reveal()));
      if (name.starts_with(kNumber)) return bad_login(fmt::format("sasl.jaas.config: {} is not supported", name));
    }
    if (!settings.claims.empty()) return {};
    const std::string handler = option("sasl.login.callback.handler.class");
    const bool is_ours = handler.empty() || handler.ends_with(".OAuthBearerLoginCallbackHandler");
    if (!is_ours) return bad_login(fmt::format("Java class {} is not supported; set {} instead", handler, kUrl));
    return bad_login(fmt::format("{} is not set; set it to the token endpoint of your identity provider", kUrl));
  }

  // RFC 7628 defines the allowed characters.
  Result<std::string> extensions(std::string_view prefix) const {
    const auto is_letter = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); };
    const auto is_text = [](char c) { return (c >= ' ' && c <= '~') || c == '\t' || c == '\r' || c == '\n'; };
    std::string all;
    for (const auto& [option, value] : jaas_.options) {
      if (!option.starts_with(prefix)) continue;
      const std::string name = option.substr(prefix.size());
      if (name.empty() || name == "auth" || !std::ranges::all_of(name, is_letter)) {
        return bad_login(fmt::format(
            "sasl.jaas.config: invalid extension name in {}: it must consist of letters and cannot be \"auth\"", option));
      }
      if (value.empty() || !std::ranges::all_of(value.reveal(), is_text)) {
        return bad_login(fmt::format("sasl.jaas.config: the value of {} must be non-empty printable ASCII", option));
      }
      all += fmt::format("{}={}\x01", name, value.reveal());
    }
    return all;
  }

  const Options& options_;
  const auth::JaasEntry& jaas_;
};

}  // namespace

Result<std::shared_ptr<const auth::Identity>> identity_of(const Options& options) {
  const auto line = options.find("sasl.jaas.config");
  const bool has_line = line != options.end() && !line->second.empty();
  const Result<auth::JaasEntry> jaas = has_line ? auth::parse_jaas(line->second) : auth::JaasEntry();
  if (!jaas) return bad_login("sasl.jaas.config: " + jaas.error().message());
  return IdentityReader(options, *jaas).read();
}

}  // namespace weir::oauth
