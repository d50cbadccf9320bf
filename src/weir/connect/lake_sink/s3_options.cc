#include "weir/connect/lake_sink/s3_options.h"

#include <utility>

#include <fmt/core.h>

#include "weir/connect/context.h"
#include "weir/connect/options.h"
#include "weir/runtime/local_files.h"

namespace weir::connect {
namespace {

Result<void> read_s3_credentials(Options& options, S3Options& result) {
  WEIR_TRY(result.provider, options.choice("credentials", {"static", "web_identity", "container", "instance"}));
  WEIR_TRY(result.access_key_id, options.secret("access_key_id"));
  WEIR_TRY(result.secret_access_key, options.secret("secret_access_key"));
  WEIR_TRY(result.session_token, options.secret("session_token"));
  if (result.access_key_id.empty() && result.secret_access_key.empty() && result.session_token.empty()) return {};
  if (result.provider != "static")
    return options.invalid("credentials", "it cannot be combined with access_key_id, secret_access_key or session_token");
  if (result.access_key_id.empty())
    return options.invalid("access_key_id", "it is required with secret_access_key or session_token");
  if (result.secret_access_key.empty()) return options.invalid("secret_access_key", "it is required with access_key_id");
  return {};
}

// `value` unless it is empty; otherwise the first of the variables that is allowed and set, or an empty string.
Task<std::string> or_aws_variable(Context& context, std::string value, const char* first, const char* second = nullptr) {
  for (const char* name : {first, second}) {
    if (!value.empty() || name == nullptr) break;
    Result<std::string> found = co_await context.resolve_secret(fmt::format("${{env:{}}}", name));
    if (found) value = std::move(*found);
  }
  co_return value;
}

Task<Result<s3::Credentials>> resolve_s3_credentials(Context& context, const S3Options& options) {
  const bool uses_environment = options.access_key_id.empty();
  const std::string references[] = {uses_environment ? "${env:AWS_ACCESS_KEY_ID}" : options.access_key_id,
                                    uses_environment ? "${env:AWS_SECRET_ACCESS_KEY}" : options.secret_access_key,
                                    options.session_token};
  s3::Credentials credentials;
  auth::Secret* const secrets[] = {&credentials.access_key_id, &credentials.secret_access_key, &credentials.session_token};
  for (size_t i = 0; i < std::size(secrets); ++i) {
    Result<std::string> value = co_await context.resolve_secret(references[i]);
    // Unlike a file, a variable cannot appear later.
    if (!value && uses_environment)
      co_return fail(ErrorCode::kInvalidConfig,
                     "the sink has no access_key_id and secret_access_key: " + value.error().message());
    if (!value) co_return fail(value.error());
    *secrets[i] = auth::Secret(std::move(*value));
  }
  if (uses_environment) {
    std::string token = co_await or_aws_variable(context, "", "AWS_SESSION_TOKEN");
    credentials.session_token = auth::Secret(std::move(token));
  }
  co_return credentials;
}

class StaticCredentials final : public s3::CredentialProvider {
 public:
  StaticCredentials(Context& context, S3Options options)
      : s3::CredentialProvider(context.env()), context_(context), options_(std::move(options)) {}

 private:
  Task<Result<s3::Expiring<s3::Credentials>>> fetch() override {
    WEIR_CO_CHECK(context_.check_credential_provider(options_.provider));
    WEIR_CO_TRY(s3::Credentials credentials, co_await resolve_s3_credentials(context_, options_));
    co_return s3::Expiring<s3::Credentials>{std::move(credentials)};
  }

  Context& context_;
  S3Options options_;
};

}  // namespace

Result<S3Options> read_s3_options(Options& options) {
  S3Options result;
  WEIR_TRY(result.endpoint, options.text("endpoint"));
  WEIR_TRY(result.region, options.text("region"));
  WEIR_TRY(const bool is_path_style, options.boolean("path_style", false));
  if (options.has("path_style")) result.is_path_style = is_path_style;
  WEIR_CHECK(read_s3_credentials(options, result));
  WEIR_TRY(result.ca_file, options.text("ca_file"));
  WEIR_TRY(const std::string encryption, options.choice("encryption", {"none", "s3", "kms", "dsse-kms"}));
  if (options.has("encryption")) result.encryption = encryption;
  WEIR_TRY(result.kms_key_id, options.text("kms_key_id"));
  if (const auto headers = s3::encryption_headers(result.encryption, result.kms_key_id); !headers)
    return options.invalid("kms_key_id", headers.error().message());

  // The parts are added one at a time, so that the error points to the right option.
  const std::string region = options.has("region") ? result.region : s3::kDefaultRegion;
  Result<s3::Address> address = s3::bucket_address("bucket", region, "", true);
  if (!address) return options.invalid("region", address.error().message());
  address = s3::bucket_address("bucket", region, result.endpoint, true);
  if (!address) return options.invalid("endpoint", address.error().message());
  if (!address->url.is_secure && options.has("ca_file")) return options.invalid("ca_file", "the endpoint does not use https");
  return result;
}

Task<std::string> resolve_aws_region(Context& context, std::string region) {
  const std::string found = co_await or_aws_variable(context, std::move(region), "AWS_REGION", "AWS_DEFAULT_REGION");
  co_return found.empty() ? s3::kDefaultRegion : found;
}

Task<Result<std::unique_ptr<s3::CredentialProvider>>> open_aws_credentials(Context& context, S3Options options,
                                                                           runtime::StopToken stop) {
  if (options.provider == "static") co_return std::make_unique<StaticCredentials>(context, std::move(options));
  WEIR_CO_CHECK(context.check_credential_provider(options.provider));
  const s3::ProviderKind kind = *s3::provider_kind(options.provider);
  Result<s3::ProviderSettings> settings = s3::provider_settings(kind, &runtime::environment_variable);
  if (!settings) co_return fail(settings.error().within(fmt::format("cannot use credentials = '{}'", options.provider)));
  WEIR_CO_TRY(std::unique_ptr<http::Client> http,
              co_await context.open_provider_client(settings->url, settings->ca_file, s3::may_use_proxy(kind)));
  co_return s3::make_credential_provider(context.env(), std::move(*settings), std::move(http), std::move(stop));
}

Task<Result<std::unique_ptr<s3::Client>>> open_s3_client(Context& context, std::string bucket, S3Options options,
                                                         std::unique_ptr<s3::CredentialProvider> credentials,
                                                         runtime::StopToken stop) {
  if (credentials == nullptr) {
    WEIR_CO_TRY(credentials, co_await open_aws_credentials(context, options, stop));
  }
  const std::string region = co_await resolve_aws_region(context, options.region);
  const std::string endpoint = co_await or_aws_variable(context, options.endpoint, "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL");
  const bool is_path_style = options.is_path_style.value_or(s3::prefers_path_style(bucket, endpoint));
  WEIR_CO_TRY(s3::Address address, s3::bucket_address(bucket, region, endpoint, is_path_style));
  WEIR_CO_TRY(std::vector<http::Field> put_headers, s3::encryption_headers(options.encryption, options.kms_key_id));
  WEIR_CO_TRY(std::unique_ptr<http::Client> http, co_await context.open_http_client(address.url, options.ca_file));
  co_return std::make_unique<s3::Client>(context.env(), std::move(address), std::move(credentials), std::move(put_headers),
                                         std::move(http), std::move(stop));
}

}  // namespace weir::connect
