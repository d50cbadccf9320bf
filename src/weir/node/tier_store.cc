#include "weir/node/tier_store.h"

#include <initializer_list>
#include <optional>
#include <utility>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/codec/percent.h"
#include "weir/runtime/local_files.h"
#include "weir/s3/client.h"

namespace weir::node {
namespace {

using metadata::StaticConfig;

constexpr size_t kTierIdleConnectionsMax = 64;
constexpr Duration kTierConnectTimeout = 3500ms;  // a shutdown may wait for it

struct TierAccess {
  s3::Location location;
  s3::Address address;
  std::vector<http::Field> put_headers;
  std::string ca_file;
  http::OutboundProxy proxy;
  std::optional<s3::ProviderSettings> provider;
  s3::Credentials keys;  // if there is no provider
};

class TierKeys final : public s3::CredentialProvider {
 public:
  TierKeys(const runtime::Environment& env, s3::Credentials keys) : s3::CredentialProvider(env), keys_{std::move(keys)} {}

 private:
  Task<Result<s3::Expiring<s3::Credentials>>> fetch() override { co_return keys_; }

  s3::Expiring<s3::Credentials> keys_;
};

// The first that is not empty of the option and the environment variables.
std::string tier_option(const StaticConfig& config, std::string_view name, std::initializer_list<const char*> variables = {}) {
  const auto found = config.find(name);
  std::string value(found == config.end() ? "" : trim(found->second));
  for (const char* variable : variables)
    if (value.empty()) value = runtime::environment_variable(variable).value_or("");
  return value;
}

// The value is not quoted, because a URL may contain a password.
std::unexpected<Error> invalid_tier_option(std::string_view name, std::string_view reason) {
  return fail(ErrorCode::kInvalidConfig, fmt::format("invalid {}: {}", name, reason));
}

Result<s3::Location> parse_tier_url(std::string url) {
  while (url.ends_with('/')) url.pop_back();
  if (url.starts_with("file:///")) return s3::parse_location(codec::percent_decoded(url).value_or(url));
  if (!url.starts_with("s3://") || url.find_first_of("?#@") != std::string::npos)
    return fail(ErrorCode::kInvalidConfig, s3::kExpectedLocation);
  return s3::parse_location(url);
}

Result<void> read_tier_credentials(const StaticConfig& config, TierAccess& access) {
  s3::Credentials& keys = access.keys;
  keys = {auth::Secret(tier_option(config, "weir.tier.access.key.id")),
          auth::Secret(tier_option(config, "weir.tier.secret.access.key")),
          auth::Secret(tier_option(config, "weir.tier.session.token"))};
  const bool has_keys = !keys.access_key_id.empty() || !keys.secret_access_key.empty() || !keys.session_token.empty();
  const std::string provider = tier_option(config, "weir.tier.credentials");
  if (provider.empty() || provider == "static") {
    const auto variable = [](const char* name) { return auth::Secret(runtime::environment_variable(name).value_or("")); };
    if (!has_keys) keys = {variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"), variable("AWS_SESSION_TOKEN")};
    if (!keys.access_key_id.empty() && !keys.secret_access_key.empty()) return {};
    return fail(ErrorCode::kInvalidConfig,
                "no credentials for weir.tier.url; set both weir.tier.access.key.id and weir.tier.secret.access.key, both "
                "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or weir.tier.credentials");
  }
  const std::optional<s3::ProviderKind> kind = s3::provider_kind(provider);
  if (!kind) return invalid_tier_option("weir.tier.credentials", "expected static, web_identity, container or instance");
  if (has_keys)
    return invalid_tier_option("weir.tier.credentials", "only static can be combined with an access key or a session token");
  Result<s3::ProviderSettings> settings = s3::provider_settings(*kind, &runtime::environment_variable);
  if (!settings) return invalid_tier_option("weir.tier.credentials", settings.error().message());
  access.provider = std::move(*settings);
  return {};
}

Result<s3::Address> read_tier_address(const StaticConfig& config, const std::string& bucket) {
  std::string region = tier_option(config, "weir.tier.region", {"AWS_REGION", "AWS_DEFAULT_REGION"});
  if (region.empty()) region = s3::kDefaultRegion;
  const std::string endpoint = tier_option(config, "weir.tier.endpoint", {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"});
  const std::string style = tier_option(config, "weir.tier.path.style");
  const bool is_path_style = style.empty() ? s3::prefers_path_style(bucket, endpoint) : equals_ignore_case(style, "true");
  Result<s3::Address> address = s3::bucket_address(bucket, region, "", true);
  if (!address) return invalid_tier_option("weir.tier.region", address.error().message());
  address = s3::bucket_address(bucket, region, endpoint, is_path_style);
  if (!address) return invalid_tier_option("weir.tier.endpoint", address.error().message());
  return address;
}

Result<std::optional<TierAccess>> read_tier_access(const StaticConfig& config) {
  const std::string url = tier_option(config, "weir.tier.url");
  const std::string enabled = ascii_lower(tier_option(config, "remote.log.storage.system.enable"));
  if (url.empty() && enabled == "true")
    return fail(ErrorCode::kInvalidConfig,
                "remote.log.storage.system.enable=true requires weir.tier.url, which replaces Kafka's storage plug-ins");
  if (url.empty()) return std::nullopt;
  if (enabled == "false")
    return fail(ErrorCode::kInvalidConfig,
                "weir.tier.url conflicts with remote.log.storage.system.enable=false; remove one of them");

  TierAccess access;
  const Result<s3::Location> location = parse_tier_url(url);
  if (!location) return invalid_tier_option("weir.tier.url", location.error().message());
  access.location = *location;
  const auto headers =
      s3::encryption_headers(tier_option(config, "weir.tier.encryption"), tier_option(config, "weir.tier.kms.key.id"));
  if (!headers) return invalid_tier_option("weir.tier.encryption or weir.tier.kms.key.id", headers.error().message());
  access.put_headers = *headers;
  if (location->bucket.empty()) {
    if (!headers->empty()) return invalid_tier_option("weir.tier.encryption", "it requires an s3:// URL");
    return access;
  }
  WEIR_TRY(access.address, read_tier_address(config, location->bucket));
  access.ca_file = tier_option(config, "weir.tier.ca.file");
  if (!access.ca_file.empty() && !access.address.url.is_secure)
    return invalid_tier_option("weir.tier.ca.file", "the endpoint does not use https");
  const auto exclusions = config.find(http::kProxyExcludeOption);
  WEIR_TRY(access.proxy, http::OutboundProxy::parse(
                             tier_option(config, http::kProxyUrlOption),
                             exclusions == config.end() ? http::kDefaultProxyExclusions : std::string_view(exclusions->second)));
  WEIR_CHECK(read_tier_credentials(config, access));
  return access;
}

Task<Result<std::unique_ptr<http::Client>>> open_tier_client(runtime::Environment& env, const http::Url& url,
                                                             const std::string& ca_file, const http::ClientOptions& options) {
  tls::Settings trust;
  trust.trusted.file = ca_file;
  auto client = std::make_unique<http::Client>(env, url, options);
  const Result<void> ready = co_await client->set_up_tls(std::move(trust));
  if (!ready) co_return fail(ErrorCode::kInvalidConfig, "cannot set up TLS for weir.tier.url: " + ready.error().message());
  co_return client;
}

Task<Result<std::unique_ptr<s3::CredentialProvider>>> open_tier_credentials(runtime::Environment& env, const TierAccess& access,
                                                                            runtime::StopToken stop) {
  if (!access.provider) co_return std::make_unique<TierKeys>(env, access.keys);
  http::ClientOptions options{.reuses_connections = false};
  if (s3::may_use_proxy(access.provider->kind)) options.proxy = access.proxy;
  WEIR_CO_TRY(std::unique_ptr<http::Client> client,
              co_await open_tier_client(env, access.provider->url, access.provider->ca_file, options));
  co_return s3::make_credential_provider(env, *access.provider, std::move(client), std::move(stop));
}

}  // namespace

Result<void> check_tier_options(const StaticConfig& config) {
  WEIR_CHECK(read_tier_access(config));
  return {};
}

Task<Result<std::unique_ptr<s3::ObjectStore>>> open_tier_store(runtime::Environment& env, const StaticConfig& config,
                                                               runtime::StopToken stop) {
  WEIR_CO_TRY(const std::optional<TierAccess> access, read_tier_access(config));
  if (!access) co_return std::unique_ptr<s3::ObjectStore>();
  if (access->location.bucket.empty()) co_return s3::make_isolated_directory_store(env, access->location.path, stop);
  WEIR_CO_TRY(std::unique_ptr<s3::CredentialProvider> credentials, co_await open_tier_credentials(env, *access, stop));
  const http::ClientOptions options{.proxy = access->proxy, .idle_connections_max = kTierIdleConnectionsMax};
  WEIR_CO_TRY(std::unique_ptr<http::Client> transport,
              co_await open_tier_client(env, access->address.url, access->ca_file, options));
  auto client = std::make_unique<s3::Client>(env, access->address, std::move(credentials), access->put_headers,
                                             std::move(transport), std::move(stop));
  client->set_connect_timeout(kTierConnectTimeout);
  co_return s3::make_s3_store(std::move(client), access->location.path);
}

}  // namespace weir::node
