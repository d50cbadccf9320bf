#include "weir/s3/credential_providers.h"

#include <utility>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/codec/percent.h"
#include "weir/http/request_retry.h"
#include "weir/s3/response.h"

namespace weir::s3 {
namespace {

constexpr Duration kProviderTimeout = 10s;
constexpr size_t kProviderBytesMax = 64 << 10;  // of a token file or a response

std::string variable_or(VariableReader variables, const char* name, const std::string& otherwise = {}) {
  const std::string value = variables(name).value_or("");
  return value.empty() ? otherwise : value;
}

// These three return the URL.
Result<std::string> read_web_identity_variables(VariableReader variables, ProviderSettings& settings) {
  settings.token_file = variable_or(variables, "AWS_WEB_IDENTITY_TOKEN_FILE");
  settings.role = variable_or(variables, "AWS_ROLE_ARN");
  settings.session_name = variable_or(variables, "AWS_ROLE_SESSION_NAME", "weir");
  if (settings.token_file.empty())
    return fail(ErrorCode::kInvalidConfig, "AWS_WEB_IDENTITY_TOKEN_FILE is not set for the server");
  const std::string url = variable_or(variables, "AWS_ENDPOINT_URL_STS", variable_or(variables, "AWS_ENDPOINT_URL"));
  if (!url.empty()) return url;
  // Unlike Amazon, MinIO can take the permissions from the token.
  if (settings.role.empty()) return fail(ErrorCode::kInvalidConfig, "AWS_ROLE_ARN is not set for the server");
  const std::string region = variable_or(variables, "AWS_REGION", variable_or(variables, "AWS_DEFAULT_REGION", "us-east-1"));
  return fmt::format("https://sts.{}.amazonaws.com{}", region, region.starts_with("cn-") ? ".cn" : "");
}

Result<std::string> read_container_variables(VariableReader variables, ProviderSettings& settings) {
  settings.token_file = variable_or(variables, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
  settings.token = auth::Secret(variable_or(variables, "AWS_CONTAINER_AUTHORIZATION_TOKEN"));
  const std::string path = variable_or(variables, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  if (path.starts_with('/')) return "http://169.254.170.2" + path;
  const std::string url = variable_or(variables, "AWS_CONTAINER_CREDENTIALS_FULL_URI");
  if (!url.empty()) return url;
  return fail(ErrorCode::kInvalidConfig,
              "neither AWS_CONTAINER_CREDENTIALS_RELATIVE_URI nor AWS_CONTAINER_CREDENTIALS_FULL_URI is set for the server");
}

Result<std::string> read_instance_variables(VariableReader variables) {
  if (equals_ignore_case(variable_or(variables, "AWS_EC2_METADATA_DISABLED"), "true"))
    return fail(ErrorCode::kInvalidConfig, "AWS_EC2_METADATA_DISABLED is set for the server");
  const bool is_ipv6 = equals_ignore_case(variable_or(variables, "AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE"), "IPv6");
  const std::string url =
      variable_or(variables, "AWS_EC2_METADATA_SERVICE_ENDPOINT", is_ipv6 ? "http://[fd00:ec2::254]" : "http://169.254.169.254");
  return url.ends_with('/') ? url : url + '/';
}

class MachineCredentials final : public CredentialProvider {
 public:
  MachineCredentials(const runtime::Environment& env, ProviderSettings settings, std::unique_ptr<http::Client> http,
                     runtime::StopToken stop)
      : CredentialProvider(env), settings_(std::move(settings)), http_(std::move(http)), stop_(std::move(stop)) {}

 private:
  using Fetched = Result<Expiring<Credentials>>;

  Task<Fetched> fetch() override {
    Task<Fetched> request = settings_.kind == ProviderKind::kWebIdentity ? assume_role()
                            : settings_.kind == ProviderKind::kContainer ? ask_container_agent()
                                                                         : ask_instance_metadata();
    Fetched fetched = co_await std::move(request);
    if (fetched || fetched.error().code() == ErrorCode::kCancelled) co_return fetched;
    const bool is_denied = settings_.kind == ProviderKind::kWebIdentity && fetched.error().code() == ErrorCode::kPermissionDenied;
    co_return fail(is_denied ? ErrorCode::kPermissionDenied : ErrorCode::kUnavailable,
                   fmt::format("cannot get credentials from {}: {}", settings_.url.authority, fetched.error().message()));
  }

  Task<Fetched> assume_role() {
    WEIR_CO_TRY(const auth::Secret token, co_await read_token());
    http::Request request = request_for("POST");
    request.fields.push_back({"Content-Type", "application/x-www-form-urlencoded"});
    request.body = fmt::format("Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleSessionName={}&WebIdentityToken={}",
                               codec::percent_encoded(settings_.session_name), codec::percent_encoded(token.reveal()));
    if (!settings_.role.empty()) request.body += "&RoleArn=" + codec::percent_encoded(settings_.role);
    WEIR_CO_TRY(const std::string xml, co_await call(std::move(request)));
    co_return parse_sts_credentials(xml);
  }

  Task<Fetched> ask_container_agent() {
    WEIR_CO_TRY(const auth::Secret token, co_await read_token());
    http::Request request = request_for("GET");
    if (!token.empty()) request.fields.push_back({"Authorization", std::string(token.reveal())});
    WEIR_CO_TRY(const std::string json, co_await call(std::move(request)));
    co_return parse_json_credentials(json);
  }

  // Version 2 of the protocol only.
  Task<Fetched> ask_instance_metadata() {
    http::Request request = request_for("PUT", "latest/api/token");
    request.fields.push_back({"X-aws-ec2-metadata-token-ttl-seconds", "300"});
    WEIR_CO_TRY(const std::string token, co_await call(request));
    request = request_for("GET", "latest/meta-data/iam/security-credentials/");
    request.fields.push_back({"X-aws-ec2-metadata-token", std::string(trim(token))});
    const Result<std::string> roles = co_await call(request);
    if (!roles) co_return fail(roles.error().within("cannot find the role of the instance"));
    request.target += codec::percent_encoded(trim(std::string_view(*roles).substr(0, roles->find('\n'))), "-._+=,@");
    WEIR_CO_TRY(const std::string json, co_await call(std::move(request)));
    co_return parse_json_credentials(json);
  }

  http::Request request_for(const char* method, const char* path = "") const {
    return {.method = method, .target = settings_.url.target + path, .fields = {}, .body = {}};
  }

  Task<Result<auth::Secret>> read_token() {
    if (settings_.token_file.empty()) co_return settings_.token;
    WEIR_CO_TRY(const Bytes content, co_await runtime::read_file(env().disk, settings_.token_file, kProviderBytesMax));
    const std::string_view token = trim(as_text(content));
    if (token.empty()) co_return fail(ErrorCode::kUnavailable, settings_.token_file + " is empty");
    co_return auth::Secret(std::string(token));
  }

  Task<Result<std::string>> call(http::Request request) {
    for (const http::Field& field : request.fields)
      if (field.value.find_first_of("\r\n") != std::string::npos)
        co_return fail(ErrorCode::kUnavailable, "the token contains a line break");
    for (http::RequestRetry retry(env(), stop_, false);;) {
      const http::RequestLimits limits{.deadline = Deadline::at(env().executor.now() + kProviderTimeout),
                                       .response_bytes_max = kProviderBytesMax,
                                       .stop = stop_};
      Result<http::Response> response = co_await http_->send(request, limits);
      if (response && response->status == 200) co_return std::move(response->body);
      Error error = response ? response_error(*response) : response.error();
      WEIR_CO_CHECK(co_await retry.after_failure(std::move(error), response ? &*response : nullptr));
    }
  }

  const ProviderSettings settings_;
  std::unique_ptr<http::Client> http_;
  runtime::StopToken stop_;
};

}  // namespace

std::optional<ProviderKind> provider_kind(std::string_view name) {
  if (name == "web_identity") return ProviderKind::kWebIdentity;
  if (name == "container") return ProviderKind::kContainer;
  if (name == "instance") return ProviderKind::kInstance;
  return std::nullopt;
}

Result<ProviderSettings> provider_settings(ProviderKind kind, VariableReader variables) {
  ProviderSettings settings;
  settings.kind = kind;
  settings.ca_file = variable_or(variables, "AWS_CA_BUNDLE");
  WEIR_TRY(const std::string text, kind == ProviderKind::kWebIdentity ? read_web_identity_variables(variables, settings)
                                   : kind == ProviderKind::kContainer ? read_container_variables(variables, settings)
                                                                      : read_instance_variables(variables));
  std::optional<http::Url> url = http::Url::parse(text);
  // The URL is not quoted, because the path of a container's credentials is secret.
  if (!url) return fail(ErrorCode::kInvalidConfig, "the endpoint in the server's environment is not an http or https URL");
  settings.url = std::move(*url);
  return settings;
}

std::unique_ptr<CredentialProvider> make_credential_provider(const runtime::Environment& env, ProviderSettings settings,
                                                             std::unique_ptr<http::Client> http, runtime::StopToken stop) {
  return std::make_unique<MachineCredentials>(env, std::move(settings), std::move(http), std::move(stop));
}

}  // namespace weir::s3
