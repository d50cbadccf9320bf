#include "weir/connect/context.h"

#include <algorithm>
#include <optional>
#include <vector>

#include <fmt/core.h>

#include "weir/base/properties.h"
#include "weir/base/text_file.h"
#include "weir/connect/owner_access.h"
#include "weir/database/address.h"
#include "weir/http/client.h"
#include "weir/http/outbound_dialer.h"
#include "weir/runtime/local_files.h"
#include "weir/streams/secret_reference.h"

namespace weir::connect {
namespace {

constexpr size_t kSecretFileBytesMax = 1 << 20;

class OutboundNetwork final : public runtime::Network {
 public:
  OutboundNetwork(runtime::Network& network, http::OutboundDialer& dialer, Context& context)
      : network_(network), dialer_(dialer), context_(context) {}

  Task<Result<std::unique_ptr<runtime::Listener>>> listen(runtime::Endpoint) override {
    co_return fail(ErrorCode::kUnsupportedFeature, "connectors cannot listen");
  }
  Task<Result<runtime::Endpoint>> probe(runtime::Endpoint) override {
    co_return fail(ErrorCode::kUnsupportedFeature, "connectors cannot listen");
  }

  Task<Result<std::unique_ptr<runtime::Stream>>> connect(runtime::Endpoint to, Deadline deadline) override {
    if (!to.host.starts_with('/')) co_return co_await dialer_.connect(to, deadline);
    WEIR_CO_TRY(to.host, co_await context_.allowed_path(to.host));
    co_return co_await network_.connect(to, deadline);
  }

 private:
  runtime::Network& network_;
  http::OutboundDialer& dialer_;
  Context& context_;
};

// Both are canonical, or `root` is as configured.
bool is_at_or_below(std::string_view path, std::string_view root) {
  while (root.ends_with('/')) root.remove_suffix(1);
  return path.starts_with(root) && (path.size() == root.size() || path[root.size()] == '/');
}

// Blocks. The error for a path outside `roots` does not reveal whether it exists.
Result<std::string> path_within(const std::string& path, const std::vector<std::string>& roots, std::string_view option) {
  Result<std::string> canonical = runtime::canonical_path(path);
  if (is_owners_choice(roots)) {
    if (!canonical) return fail(ErrorCode::kUnavailable, canonical.error().message());
    canonical = runtime::canonical_path_without_foreign_links(path);
    if (canonical) return canonical;
    if (canonical.error().code() != ErrorCode::kPermissionDenied)
      return fail(ErrorCode::kUnavailable, canonical.error().message());
    return fail(ErrorCode::kPermissionDenied,
                fmt::format("{}; to allow it, add the directories of both to {}", canonical.error().message(), option));
  }
  for (const std::string& root : roots) {
    if (!canonical && (root == "/" || (is_at_or_below(path, root) && !path.contains("/.."))))
      return fail(ErrorCode::kUnavailable, canonical.error().message());
    if (canonical && is_at_or_below(*canonical, runtime::canonical_path(root).value_or(root))) return canonical;
  }
  return fail(ErrorCode::kPermissionDenied,
              fmt::format("access to \"{}\" is not allowed; to allow it, add its directory to {}", path, option));
}

// Blocks. The errors never quote the content of the file.
Result<std::string> read_secret_file(const std::string& path, const std::string& key) {
  WEIR_TRY(const std::unique_ptr<runtime::LocalFile> file, runtime::LocalFile::open(path));
  WEIR_TRY(std::string bytes, file->read(0, kSecretFileBytesMax + 1));
  if (bytes.size() > kSecretFileBytesMax)
    return fail(ErrorCode::kOutputTooLarge, fmt::format("\"{}\" is larger than {} bytes", path, kSecretFileBytesMax));
  Result<std::string> text = text_of_file(bytes);
  if (!text) return fail(ErrorCode::kMalformedFile, fmt::format("\"{}\" is not a text file", path));
  if (key.empty()) return text->substr(0, text->find_last_not_of("\r\n") + 1);
  const Result<std::vector<Property>> properties = parse_property_lines(*text);
  if (!properties) return fail(ErrorCode::kMalformedFile, fmt::format("\"{}\" is not a properties file", path));
  const auto found = std::find_if(properties->rbegin(), properties->rend(), [&](const Property& one) { return one.key == key; });
  if (found == properties->rend()) return fail(ErrorCode::kNotFound, fmt::format("\"{}\" has no property \"{}\"", path, key));
  return found->value;
}

}  // namespace

Context::Context(const runtime::Environment& env, const http::OutboundRules& rules, AccessOptions access,
                 http::OutboundProxy proxy)
    : access_(std::move(access)),
      proxy_(std::move(proxy)),
      unrestricted_env_(env),
      dialer_(std::make_unique<http::OutboundDialer>(env, rules)),
      network_(std::make_unique<OutboundNetwork>(env.network, *dialer_, *this)),
      env_{env.executor, env.clock, env.random, *network_, env.disk, env.offload, env.log} {}

Context::~Context() = default;

Task<Result<std::string>> Context::resolve_path(std::string path, bool is_secret) {
  if (!path.starts_with('/') || path.contains('\0'))
    co_return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" is not an absolute path", path));
  co_return co_await env_.offload.run(env_.executor, [&] {
    return is_secret ? path_within(path, access_.secret_paths, "weir.connectors.secret.paths") : allowed_path_blocking(path);
  });
}

Task<Result<std::string>> Context::allowed_path(std::string path) { return resolve_path(std::move(path), false); }

Result<std::string> Context::allowed_path_blocking(const std::string& path) const {
  return path_within(path, access_.data_paths, "weir.connectors.paths");
}

Task<Result<std::string>> Context::resolve_secret(std::string text) {
  const std::optional<streams::SecretReference> reference = streams::parse_secret_reference(text);
  if (!reference) co_return text;
  const std::string& name = reference->name;
  if (!reference->path.empty()) {
    WEIR_CO_TRY(const std::string path, co_await resolve_path(reference->path, true));
    Result<std::string> secret = co_await env_.offload.run(env_.executor, [&] { return read_secret_file(path, name); });
    if (!secret) co_return fail(ErrorCode::kUnavailable, fmt::format("cannot resolve {}: {}", text, secret.error().message()));
    co_return secret;
  }
  const bool is_allowed = std::ranges::any_of(access_.secret_variables, [&](std::string_view allowed) {
    return allowed.ends_with('*') ? name.starts_with(allowed.substr(0, allowed.size() - 1)) : name == allowed;
  });
  if (!is_allowed && !is_owners_choice(access_.secret_variables)) {
    co_return fail(
        ErrorCode::kPermissionDenied,
        fmt::format("access to {} is not allowed; to allow it, add {} to weir.connectors.secret.variables", text, name));
  }
  std::optional<std::string> value = runtime::environment_variable(name);
  if (value) co_return std::move(*value);
  co_return fail(ErrorCode::kUnavailable, fmt::format("cannot resolve {}: the variable is not set for the server", text));
}

Task<Result<tls::Settings>> Context::tls_settings(std::string ca_file, std::string certificate_file, std::string key_file) {
  tls::Settings settings;
  settings.trusted.file = std::move(ca_file);
  settings.certificate.file = std::move(certificate_file);
  settings.key.file = std::move(key_file);
  for (tls::Store* const store : {&settings.trusted, &settings.certificate, &settings.key}) {
    if (store->file.empty()) continue;
    WEIR_CO_TRY(store->file, co_await resolve_path(store->file, true));
  }
  co_return settings;
}

Task<Result<void>> Context::resolve_login(database::Address* address, std::string password) {
  WEIR_CO_TRY(password, co_await resolve_secret(std::move(password)));
  address->password = auth::Secret(std::move(password));
  WEIR_CO_TRY(const tls::Settings allowed, co_await tls_settings(address->ca_file, address->certificate_file, address->key_file));
  address->ca_file = allowed.trusted.file;
  address->certificate_file = allowed.certificate.file;
  address->key_file = allowed.key.file;
  co_return Result<void>();
}

Task<Result<std::unique_ptr<http::Client>>> Context::open_http_client(http::Url url, std::string ca_file) {
  WEIR_CO_TRY(tls::Settings trust, co_await tls_settings(std::move(ca_file)));
  auto client = std::make_unique<http::Client>(unrestricted_env_, std::move(url),
                                               http::ClientOptions{.outbound = dialer_.get(), .proxy = proxy_});
  WEIR_CO_CHECK(co_await client->set_up_tls(std::move(trust)));
  co_return client;
}

Task<Result<void>> Context::check_outbound(http::Url url, Deadline deadline) {
  const Result<void> allowed = co_await dialer_->check_for_proxy(url.server, deadline);
  co_return allowed || allowed.error().code() == ErrorCode::kPermissionDenied ? allowed : Result<void>();
}

Result<void> Context::check_credential_provider(const std::string& provider) const {
  if (std::ranges::find(access_.credential_providers, provider) != access_.credential_providers.end()) return {};
  return fail(ErrorCode::kPermissionDenied,
              fmt::format("credentials = '{0}' is not allowed; to allow it, add {0} to weir.connectors.credentials", provider));
}

Task<Result<std::unique_ptr<http::Client>>> Context::open_provider_client(http::Url url, std::string ca_file, bool uses_proxy) {
  tls::Settings trust;
  trust.trusted.file = std::move(ca_file);
  auto client = std::make_unique<http::Client>(
      unrestricted_env_, std::move(url),
      http::ClientOptions{.proxy = uses_proxy ? proxy_ : http::OutboundProxy(), .reuses_connections = false});
  WEIR_CO_CHECK(co_await client->set_up_tls(std::move(trust)));
  co_return client;
}

}  // namespace weir::connect
