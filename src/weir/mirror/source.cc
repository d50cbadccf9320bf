#include "weir/mirror/source.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/admin/mirror_messages.h"
#include "weir/auth/bearer.h"
#include "weir/auth/exchange.h"
#include "weir/auth/jaas.h"
#include "weir/client/bootstrap.h"
#include "weir/connect/context.h"
#include "weir/oauth/options.h"
#include "weir/runtime/sharded_stream.h"
#include "weir/tls/dialer.h"
#include "weir/tls/options.h"

namespace weir::mirror {
namespace {

class SourceNetwork final : public runtime::Network {
 public:
  SourceNetwork(const runtime::Environment& env, runtime::ShardPool* shards) : dialer_(env), sharded_(dialer_, shards) {}

  tls::Dialer& dialer() { return dialer_; }
  Task<Result<std::unique_ptr<runtime::Listener>>> listen(runtime::Endpoint at) override { return sharded_.listen(at); }
  Task<Result<runtime::Endpoint>> probe(runtime::Endpoint at) override { return sharded_.probe(at); }
  Task<Result<std::unique_ptr<runtime::Stream>>> connect(runtime::Endpoint to, Deadline deadline) override {
    // A node's Unix socket needs no login.
    if (to.host.starts_with('/')) co_return fail(ErrorCode::kPermissionDenied, "a source cannot be a Unix socket; use HOST:PORT");
    co_return co_await sharded_.connect(to, deadline);
  }

 private:
  tls::Dialer dialer_;
  runtime::ShardedNetwork sharded_;
};

std::unexpected<Error> invalid_source(std::string message) { return fail(ErrorCode::kInvalidConfig, std::move(message)); }

// Resolves a reference, or checks a path. Options whose values appear in error messages take no references.
Task<Result<std::string>> resolve_source_option(connect::Context& context, std::string name, std::string value) {
  const bool is_file_url = name.ends_with(".url") && value.starts_with("file:");
  if (is_file_url || name.ends_with(".location") || name.ends_with(".file")) {
    if (is_file_url) value.erase(0, value.starts_with("file://") ? 7 : 5);
    WEIR_CO_TRY(const tls::Settings checked, co_await context.tls_settings(value));
    co_return (is_file_url ? "file:" : "") + checked.trusted.file;
  }
  if (admin::is_secret_option(name) || name.contains("certificate") || name.ends_with("username") || name == "clientId" ||
      name.ends_with(".client.id"))
    co_return co_await context.resolve_secret(value);
  if (value.starts_with("${")) co_return invalid_source(fmt::format("{} cannot be a reference; give its value", name));
  co_return value;
}

Task<Result<std::string>> resolve_source_jaas(connect::Context& context, std::string text) {
  const Result<auth::JaasEntry> entry = auth::parse_jaas(text);
  if (!entry) co_return fail(entry.error().within("sasl.jaas.config"));
  std::string resolved = entry->module + " required";
  const auto add_quoted = [&](char separator, std::string_view word) {
    resolved.append({separator, '"'});
    for (const char c : word) resolved.append(c == '"' || c == '\\' ? "\\" : "").push_back(c);
    resolved += '"';
  };
  // Quotes in the name of the module would add options that were not checked.
  if (entry->module.find_first_of(" \t\r\n\"'") != std::string::npos)
    co_return invalid_source("sasl.jaas.config: invalid login module");
  for (const auto& option : entry->options) {
    WEIR_CO_TRY(const std::string value,
                co_await resolve_source_option(context, option.first, std::string(option.second.reveal())));
    add_quoted(' ', option.first);
    add_quoted('=', value);
  }
  co_return resolved + ";";
}

Result<std::shared_ptr<const auth::Identity>> source_identity(SourceConfig config) {
  const auto identity = std::make_shared<auth::Identity>();
  identity->mechanism = config["sasl.mechanism"];
  if (identity->mechanism == auth::kOauthBearer) return oauth::identity_of(config);
  if (std::ranges::count(auth::mechanisms(), identity->mechanism) == 0) {
    return invalid_source(fmt::format(
        "unsupported sasl.mechanism={}: expected PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER", identity->mechanism));
  }
  if (const Result<auth::JaasEntry> entry = auth::parse_jaas(config["sasl.jaas.config"])) {
    identity->user = entry->option("username");
    identity->password = auth::Secret(std::string(entry->option("password")));
    identity->by_token = entry->option("tokenauth") == "true";
  }
  if (identity->user.empty() || identity->password.empty())
    return invalid_source("sasl.jaas.config must contain a username and a password");
  return identity;
}

}  // namespace

Source::Source(MirrorDefinition definition, std::unique_ptr<runtime::Network> network, const runtime::Environment& env,
               client::ClientOptions options)
    : definition_(std::move(definition)),
      network_(std::move(network)),
      cluster_({env.executor, env.clock, env.random, *network_, env.disk, env.offload, env.log}, std::move(options)) {}

bool Source::is_for(const MirrorDefinition& definition) const {
  return definition.bootstrap == definition_.bootstrap && definition.source_config == definition_.source_config;
}

Result<void> Source::check_cluster_id() const {
  if (definition_.source_cluster_id.empty() || definition_.source_cluster_id == cluster_.cluster_id()) return {};
  return fail(ErrorCode::kInconsistentClusterId,
              fmt::format("the cluster ID of the source is {}, but the mirror copies the cluster {}", cluster_.cluster_id(),
                          definition_.source_cluster_id));
}

Task<Result<std::set<std::string>>> Source::find_absent_topics(std::vector<std::string> names, rpc::Patience patience) {
  std::set<std::string> absent;
  if (names.empty()) co_return absent;
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  for (std::string& name : names) request.topics->push_back({.name = std::move(name)});
  WEIR_CO_TRY(const auto response, co_await cluster_.call_any(std::move(request), patience));
  if (response.cluster_id.value_or("") != definition_.source_cluster_id) co_return absent;
  for (const auto& topic : response.topics) {
    if (topic.error_code == ErrorCode::kUnknownTopicOrPartition) absent.insert(topic.name.value_or(""));
  }
  co_return absent;
}

Task<Result<SourceConfig>> SourceFactory::registry_options(MirrorDefinition definition) {
  SourceConfig config;
  for (const auto& option : definition.source_config) {
    if (!option.first.starts_with(admin::kRegistryOptionPrefix)) continue;
    const std::string name = option.first.substr(admin::kRegistryOptionPrefix.size());
    if (!admin::is_registry_option(name)) co_return invalid_source(fmt::format("{} is not supported for a registry", name));
    WEIR_CO_TRY(config[name], co_await resolve_source_option(context_, name, option.second));
  }
  co_return config;
}

Task<Result<std::unique_ptr<Source>>> SourceFactory::open(MirrorDefinition definition, std::vector<runtime::Endpoint> brokers) {
  SourceConfig config;
  for (const auto& option : definition.source_config) {
    const std::string& name = option.first;
    if (name.starts_with(admin::kRegistryOptionPrefix)) continue;
    if (!admin::is_source_option(name)) co_return invalid_source(fmt::format("{} is not supported for a source", name));
    if (name != "client.id" && !definition.source_config.contains("security.protocol"))
      co_return invalid_source(fmt::format("{} has no effect without security.protocol", name));
    WEIR_CO_TRY(config[name], co_await resolve_source_option(context_, name, option.second));
    if (name != "sasl.jaas.config") continue;
    WEIR_CO_TRY(config[name], co_await resolve_source_jaas(context_, config[name]));
  }
  auth::adopt_librdkafka_options(config);
  const std::string security = config.try_emplace("security.protocol", "PLAINTEXT").first->second;
  if (security != "PLAINTEXT" && security != "SSL" && security != "SASL_PLAINTEXT" && security != "SASL_SSL")
    co_return invalid_source(
        fmt::format("invalid security.protocol={}: expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL", security));

  client::ClientOptions options;
  WEIR_CO_TRY(options.bootstrap, client::parse_bootstrap(definition.bootstrap));
  if (options.bootstrap.empty()) co_return invalid_source("the source has no address");
  // A lost broker costs a timeout, so the next client must not try them in the same order.
  const uint64_t first = brokers.empty() ? 0 : context_.env().random.word() % brokers.size();
  for (size_t i = 0; i < brokers.size(); ++i) {
    const runtime::Endpoint& address = brokers[(first + i) % brokers.size()];
    if (std::ranges::count(options.bootstrap, address) == 0) options.bootstrap.push_back(address);
  }
  options.client_id = config.try_emplace("client.id", "weir-mirror-" + definition.name).first->second;
  if (security.starts_with("SASL_")) {
    WEIR_CO_TRY(const auto identity, source_identity(config));
    options.identity = auth::bind_identity(context_.env(), identity);
  }
  auto network = std::make_unique<SourceNetwork>(context_.env(), shards_);
  if (security.ends_with("SSL")) {
    WEIR_CO_TRY(tls::Settings settings, tls::settings_of(config));
    WEIR_CO_CHECK(co_await network->dialer().secure(std::move(settings)));
  }
  co_return std::make_unique<Source>(std::move(definition), std::move(network), context_.env(), std::move(options));
}

}  // namespace weir::mirror
