#include "weir/lake/catalog/rest_client.h"

#include <span>
#include <utility>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/codec/json_writer.h"
#include "weir/codec/percent.h"
#include "weir/http/request_retry.h"

namespace weir::lake {
namespace {

constexpr Duration kCatalogConnectTimeout = 10s;
constexpr Duration kCatalogLoginTimeout = 15s;  // shorter, because a statement waits for it
constexpr Duration kCatalogRequestTimeout = 60s;
constexpr size_t kCatalogResponseBytesMax = 64 << 20;

http::RequestLimits catalog_limits(const runtime::Environment& env, Duration timeout, const runtime::StopToken& stop) {
  return {Deadline::at(env.executor.now() + timeout), kCatalogConnectTimeout, kCatalogResponseBytesMax, stop};
}

// Whether the server may have acted on a request that has failed.
bool may_have_taken_effect(const Result<http::Response>& response) {
  if (response) return response->status == 408 || (response->status >= 500 && response->status != 501);
  return response.error().code() != ErrorCode::kPermissionDenied && response.error().code() != ErrorCode::kCancelled;
}

class OAuthLogin final : public TokenProvider {
 public:
  OAuthLogin(const runtime::Environment& env, std::unique_ptr<http::Client> http, std::unique_ptr<TokenProvider> credential,
             std::vector<std::string> scopes, std::vector<http::Field> headers, runtime::StopToken stop)
      : TokenProvider(env),
        http_(std::move(http)),
        credential_(std::move(credential)),
        scopes_(std::move(scopes)),
        headers_(std::move(headers)),
        stop_(std::move(stop)) {}

 private:
  Task<Result<s3::Expiring<auth::Secret>>> fetch() override {
    credential_->discard();
    WEIR_CO_TRY(const auth::Secret credential, co_await credential_->get());
    auto scope = scopes_.begin();
    for (http::RequestRetry retry(env(), stop_, false);;) {
      const http::Request request = token_request(credential.reveal(), *scope);
      const TimestampMs now = env().clock.wall_ms();
      const Result<http::Response> response = co_await http_->send(request, catalog_limits(env(), kCatalogLoginTimeout, stop_));
      if (response && response->status == 200) co_return parse_access_token(response->body, now);
      if (response && response->status == 400 && scope + 1 != scopes_.end()) {
        ++scope;
        continue;
      }
      Error error = (response ? catalog_error(*response) : response.error()).within("cannot log in at " + http_->url().authority);
      // The caller would take another code for a statement about the table.
      if (response && error.code() != ErrorCode::kUnavailable) error = Error(ErrorCode::kPermissionDenied, error.message());
      WEIR_CO_CHECK(co_await retry.after_failure(std::move(error), response ? &*response : nullptr));
    }
  }

  http::Request token_request(std::string_view credential, std::string_view scope) const {
    const size_t colon = credential.find(':');
    std::string form = "grant_type=client_credentials&client_secret=" + codec::percent_encoded(credential.substr(colon + 1));
    if (colon != std::string_view::npos) form += "&client_id=" + codec::percent_encoded(credential.substr(0, colon));
    if (!scope.empty()) form += "&scope=" + codec::percent_encoded(scope);
    http::Request request{.method = "POST", .target = http_->url().target, .fields = headers_, .body = std::move(form)};
    request.fields.push_back({"Content-Type", "application/x-www-form-urlencoded"});
    return request;
  }

  std::unique_ptr<http::Client> http_;
  std::unique_ptr<TokenProvider> credential_;
  std::vector<std::string> scopes_;
  std::vector<http::Field> headers_;
  runtime::StopToken stop_;
};

// The state that a catalog shares with the credentials of its stores.
class CatalogSession {
 public:
  CatalogSession(const runtime::Environment& env, RestClientSettings settings, runtime::StopToken stop)
      : env_(env), settings_(std::move(settings)), stop_(std::move(stop)), root_(settings_.http->url().target) {
    root_ += root_.ends_with('/') ? "v1/" : "/v1/";
  }

  const runtime::Environment& env() const { return env_; }
  const RestClientSettings& settings() const { return settings_; }

  Task<Result<void>> configure() {
    std::string path = "config";
    if (!settings_.warehouse.empty()) path += "?warehouse=" + codec::percent_encoded(settings_.warehouse);
    const Result<std::string> json = co_await call(std::move(path));
    if (!json && json.error().code() == ErrorCode::kNotFound)
      co_return fail(ErrorCode::kInvalidConfig, json.error().message() + "; check the URL of the catalog and the warehouse");
    if (!json) co_return fail(json.error());
    WEIR_CO_TRY(config_, parse_catalog_config(*json));
    // Both properties are already encoded.
    constexpr std::string_view kKept = "-._~%/:@";
    const std::string prefix = codec::percent_encoded(trim(text_property(config_, "prefix"), "/"), kKept);
    if (!prefix.empty()) root_ += prefix + '/';
    const std::string separator = text_property(config_, "namespace-separator");
    if (!separator.empty()) separator_ = codec::percent_encoded(separator, kKept);
    is_configured_ = true;
    co_return Result<void>();
  }

  std::string namespace_path() const {
    std::string path = "namespaces/";
    for (size_t i = 0; i + 1 < settings_.table.size(); ++i)
      path += (i == 0 ? "" : separator_) + codec::percent_encoded(settings_.table[i]);
    return path;
  }
  std::string table_path() const { return namespace_path() + "/tables/" + codec::percent_encoded(settings_.table.back()); }

  // Sends a POST, or a GET if `body` is empty.
  Task<Result<std::string>> call(std::string path, std::string body = {}, bool is_commit = false) {
    const http::Url& url = settings_.http->url();
    http::Request request{
        .method = body.empty() ? "GET" : "POST", .target = root_ + path, .fields = settings_.headers, .body = std::move(body)};
    request.fields.push_back({"host", url.authority});
    request.fields.push_back({"accept", "application/json"});
    if (!request.body.empty()) request.fields.push_back({"content-type", "application/json"});
    if (settings_.uses_vended_credentials) request.fields.push_back({"x-iceberg-access-delegation", "vended-credentials"});
    Result<std::string> response = co_await send(request, is_commit);
    if (response) co_return response;
    co_return fail(response.error().within(
        fmt::format("{} {}://{}{}", request.method, url.is_secure ? "https" : "http", url.authority, request.path())));
  }

  // Like call(), for a request that returns a LoadTableResult.
  Task<Result<std::string>> call_for_table(std::string path, std::string body = {}) {
    WEIR_CO_TRY(std::string json, co_await call(std::move(path), std::move(body)));
    WEIR_CO_TRY(access_, co_await env_.offload.run(env_.executor, [&] { return parse_storage_access(json); }));
    table_token_ = auth::Secret(text_property(access_.config, "token"));
    access_.config.insert(config_.begin(), config_.end());
    co_return json;
  }

  CatalogProperties properties_at(std::string_view location) const {
    return access_.config.empty() && access_.by_prefix.empty() ? config_ : access_.at(location);
  }

 private:
  Task<Result<http::Request>> with_login(http::Request request, bool is_commit) {
    auth::Secret token = is_commit ? table_token_ : auth::Secret();
    if (token.empty() && settings_.token != nullptr) {
      WEIR_CO_TRY(token, co_await settings_.token->get());
    }
    if (!token.empty()) {
      if (!s3::is_header_token(token.reveal()))
        co_return fail(ErrorCode::kInvalidConfig, "the token contains a space or a character outside ASCII");
      request.fields.push_back({"authorization", fmt::format("Bearer {}", token.reveal())});
    } else if (settings_.signing_credentials != nullptr) {
      WEIR_CO_TRY(const s3::Credentials credentials, co_await settings_.signing_credentials->get());
      WEIR_CO_CHECK(s3::sign(request, s3::payload_hash(request.body), credentials, settings_.signing_region,
                             settings_.signing_name, env_.clock.wall_ms()));
    }
    co_return request;
  }

  // Returns false if there is no login.
  bool discard_login() {
    table_token_ = auth::Secret();
    if (settings_.token != nullptr) settings_.token->discard();
    if (settings_.signing_credentials != nullptr) settings_.signing_credentials->discard();
    return settings_.token != nullptr || settings_.signing_credentials != nullptr;
  }

  Task<Result<std::string>> send(const http::Request& request, bool is_commit) {
    const Duration timeout = is_configured_ ? kCatalogRequestTimeout : kCatalogLoginTimeout;
    bool has_renewed = false;
    for (http::RequestRetry retry(env_, stop_, false);;) {
      WEIR_CO_TRY(http::Request attempt, co_await with_login(request, is_commit));
      Result<http::Response> response = co_await settings_.http->send(std::move(attempt), catalog_limits(env_, timeout, stop_));
      const int status = response ? response->status : 0;
      if (status / 100 == 2) co_return std::move(response->body);
      if ((status == 401 || status == 403 || status == 419) && !std::exchange(has_renewed, true) && discard_login()) continue;
      Error error = response ? catalog_error(*response) : response.error();
      if (is_commit && may_have_taken_effect(response))
        co_return fail(kCommitOutcomeUnknown, "the outcome of the commit is unknown: " + error.message());
      WEIR_CO_CHECK(co_await retry.after_failure(std::move(error), response ? &*response : nullptr));
    }
  }

  runtime::Environment env_;
  RestClientSettings settings_;
  runtime::StopToken stop_;
  std::string root_;  // of all paths
  std::string separator_ = "%1F";
  bool is_configured_ = false;
  CatalogProperties config_;
  StorageAccess access_;
  auth::Secret table_token_;  // for commits, if the catalog has sent one with the table
};

// Renews by loading the table, which every catalog supports, unlike the endpoint for credentials.
class VendedCredentials final : public s3::CredentialProvider {
 public:
  VendedCredentials(std::shared_ptr<CatalogSession> session, std::string location)
      : s3::CredentialProvider(session->env()), session_(std::move(session)), location_(std::move(location)) {}

 private:
  Task<Result<s3::Expiring<s3::Credentials>>> fetch() override {
    auto vended = vended_credentials(session_->properties_at(location_));
    if (std::exchange(is_first_, false) && vended && vended->expires > env().clock.wall_ms()) co_return std::move(*vended);
    const Result<std::string> loaded = co_await session_->call_for_table(session_->table_path() + "?snapshots=refs");
    // The user of the store would take kNotFound for a missing file.
    if (!loaded) {
      co_return fail(loaded.error().code() == ErrorCode::kCancelled ? ErrorCode::kCancelled : ErrorCode::kUnavailable,
                     "cannot get credentials: " + loaded.error().message());
    }
    vended = vended_credentials(session_->properties_at(location_));
    if (!vended) co_return fail(ErrorCode::kUnavailable, "the catalog no longer supplies credentials for " + location_);
    co_return std::move(*vended);
  }

  std::shared_ptr<CatalogSession> session_;
  std::string location_;
  bool is_first_ = true;
};

class RestClient final : public RestCatalog {
 public:
  explicit RestClient(std::shared_ptr<CatalogSession> session) : session_(std::move(session)) {}

  std::string table_name() const override { return session_->settings().table.back(); }
  std::string qualified_name() const override { return fmt::format("{}", fmt::join(session_->settings().table, ".")); }

  Task<Result<void>> create_namespace() override {
    // A user may be allowed to use a namespace, but not to create it or its parents.
    Result<std::string> response = co_await session_->call(session_->namespace_path());
    if (response) co_return Result<void>();
    const std::span<const std::string> parts = session_->settings().table;
    for (size_t levels = 1; levels < parts.size(); ++levels) {
      codec::JsonWriter json;
      json.begin_object().key("namespace").array(parts.first(levels)).key("properties").raw("{}").end_object();
      response = co_await session_->call("namespaces", json.take());
      const ErrorCode code = response ? ErrorCode::kNone : response.error().code();
      const bool is_denied_parent = code == ErrorCode::kPermissionDenied && levels + 1 < parts.size();
      if (!response && code != ErrorCode::kAlreadyExists && !is_denied_parent) co_return fail(response.error());
    }
    co_return Result<void>();
  }

  Task<Result<std::string>> create_table(std::string body) override {
    return session_->call_for_table(session_->namespace_path() + "/tables", std::move(body));
  }
  Task<Result<std::string>> load_table() override { return session_->call_for_table(session_->table_path()); }
  Task<Result<std::string>> commit_table(std::string body) override {
    return session_->call(session_->table_path(), std::move(body), true);
  }

  Task<Result<std::unique_ptr<s3::ObjectStore>>> open_store(std::string location) override {
    CatalogProperties properties = session_->properties_at(location);
    std::unique_ptr<s3::CredentialProvider> vended;
    if (session_->settings().uses_vended_credentials && vended_credentials(properties))
      vended = std::make_unique<VendedCredentials>(session_, location);
    return session_->settings().stores->open(std::move(location), std::move(properties), std::move(vended));
  }

 private:
  std::shared_ptr<CatalogSession> session_;
};

}  // namespace

Task<Result<std::unique_ptr<RestCatalog>>> open_rest_catalog(runtime::Environment env, RestClientSettings settings,
                                                             runtime::StopToken stop) {
  auto session = std::make_shared<CatalogSession>(env, std::move(settings), std::move(stop));
  WEIR_CO_CHECK(co_await session->configure());
  co_return std::make_unique<RestClient>(std::move(session));
}

std::unique_ptr<TokenProvider> make_oauth_login(const runtime::Environment& env, std::unique_ptr<http::Client> http,
                                                std::unique_ptr<TokenProvider> credential, std::vector<std::string> scopes,
                                                std::vector<http::Field> headers, runtime::StopToken stop) {
  return std::make_unique<OAuthLogin>(env, std::move(http), std::move(credential), std::move(scopes), std::move(headers),
                                      std::move(stop));
}

}  // namespace weir::lake
