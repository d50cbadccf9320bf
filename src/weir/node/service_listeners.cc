#include "weir/node/service_listeners.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/node/auth/oidc_options.h"
#include "weir/node/settings.h"
#include "weir/oauth/provider.h"

namespace weir::node {
namespace {

struct Kind {
  std::string_view option;
  int port;         // the default; 0 if the listener is off by default
  int port_offset;  // added to --port
  std::string_view warning;
  // With "s" appended, it selects TLS. PostgreSQL clients negotiate TLS after connecting, so their listener has no scheme.
  std::string_view scheme;
  bool takes_token = false;
};
constexpr Kind kHttp{"weir.http.listener", kDefaultHttpPort, 2, "http://{} is reachable from other machines", "http", true};
constexpr Kind kPostgres{
    "weir.postgres.listener", kDefaultPostgresPort, 3, "the SQL listener {} is reachable from other machines", "", true};
constexpr Kind kRegistryListener{"weir.registry.listener", 0, 0, "the schema registry {} is reachable from other machines",
                                 "http"};
constexpr Kind kMqttListener{"weir.mqtt.listener", 0, 0, "the MQTT listener {} is reachable from other machines", "mqtt"};
// It has its own authentication, and is meant to be reached.
constexpr Kind kEndpointListener{"weir.endpoints.listener", 0, 0, "", "http"};
constexpr std::string_view kAccessToken = "weir.access.token";
constexpr std::string_view kAuditRequired = "weir.audit.required";
constexpr std::string_view kPublicUrl = "weir.http.public.url";
constexpr std::string_view kTrustedProxies = "weir.http.trusted.proxies";
// The node keeps serving these at the root, so a base path that starts with one would be ambiguous.
constexpr std::string_view kOwnPathSegments[] = {"alerts", "api",        "assets",   "healthz", "inbox", "metrics", "overview",
                                                 "readyz", "rebalances", "registry", "shop",    "sql",   "topics",  "views"};

class ServiceListenerChooser {
 public:
  ServiceListenerChooser(const Settings& settings, const ConfigInput& input, const ChosenListeners& listeners, Problems& problems)
      : settings_(settings), input_(input), listeners_(listeners), problems_(problems) {}

  ServiceListeners run() {
    chosen_.security.asks = std::ranges::any_of(listeners_.listeners, &server::ListenerOptions::is_of_owner);
    if (!chosen_.security.asks && number_of(settings_, kAuditRequired) == 1) {
      problems_.push_back(
          problem_at(where_set(settings_, kAuditRequired),
                     fmt::format("{}=true requires a listener that authenticates clients; the audit log is disabled without one",
                                 kAuditRequired)));
    }
    chosen_.security.oidc = read_oidc_options(settings_, chosen_.security.asks, problems_);
    chosen_.security.requires_token = number_of(settings_, "weir.access.token.required") == 1;
    read_proxy();
    chosen_.http = choose(kHttp);
    add_proxy();
    if (chosen_.http) chosen_.http->limits = http_limits();
    chosen_.postgres = choose(kPostgres);
    chosen_.registry = choose(kRegistryListener);
    chosen_.mqtt = choose(kMqttListener);
    chosen_.endpoints = read_endpoints();
    if (chosen_.registry && text_of(settings_, kHttp.option).empty() && settings_.contains(kHttp.option))
      reject(kRegistryListener.option, text_of(settings_, kRegistryListener.option), "it requires weir.http.listener");
    const auto encrypts = [](const std::optional<HttpOptions>& listener) { return listener && listener->is_encrypted; };
    const auto reached = [](const std::optional<HttpOptions>& listener) { return listener && !is_loopback(listener->bind.host); };
    const bool wants_tls = encrypts(chosen_.http) || encrypts(chosen_.registry) || encrypts(chosen_.mqtt) ||
                           (chosen_.endpoints && chosen_.endpoints->listener.is_encrypted) ||
                           (chosen_.security.asks && reached(chosen_.postgres));
    if (wants_tls) secure();
    chosen_.security.is_reachable = reached(chosen_.http) || reached(chosen_.postgres) || (chosen_.http && is_proxied());
    chosen_.security.token = read_token(reached(chosen_.registry));
    return std::move(chosen_);
  }

 private:
  void reject(std::string_view option, std::string_view value, std::string_view reason) {
    problems_.push_back(
        problem_at(where_set(settings_, option), fmt::format("invalid value \"{}\" for {}: {}", value, option, reason)));
  }

  bool is_proxied() const { return proxy_.url || !proxy_.trusted.empty(); }

  // The schema registry is as open as the records that it describes. A proxy on this machine connects like any other user.
  AccessTokenOptions read_token(bool is_registry_reached) {
    auth::Secret token(text_of(settings_, kAccessToken));
    if (!token.empty() && !auth::AccessToken::is_well_formed(token.reveal())) {
      problems_.push_back(problem_at(
          where_set(settings_, kAccessToken),
          fmt::format("invalid value for {}: expected {} to {} letters, digits, hyphens, periods, underscores and tildes",
                      kAccessToken, auth::AccessToken::kLengthMin, auth::AccessToken::kLengthMax)));
    }
    const bool is_kafka_reached = std::ranges::any_of(listeners_.listeners, [](const server::ListenerOptions& one) {
      return !one.serves_controller && !is_loopback(one.bind.host);
    });
    return {.configured = std::move(token),
            .rules = {.exempts_other_accounts = !is_proxied(), .exempts_registry = is_kafka_reached || is_registry_reached}};
  }

  uint64_t upload_memory_bytes() const {
    constexpr uint64_t kMemoryDivisor = 8;
    const int64_t bytes = number_of(settings_, "weir.http.max.upload.memory");
    if (bytes < 0) return std::max(http::Limits().upload_bytes, input_.memory_bytes / kMemoryDivisor);
    return bytes == 0 ? UINT64_MAX : static_cast<uint64_t>(bytes);
  }

  http::Limits http_limits() const {
    return {.connections = number_of(settings_, "weir.http.max.connections"),
            .streams = number_of(settings_, "weir.http.max.streams"),
            .requests = number_of(settings_, "weir.http.max.requests"),
            .uploads = number_of(settings_, "weir.http.max.uploads"),
            .upload_bytes = upload_memory_bytes(),
            .user_percent = number_of(settings_, "weir.http.max.user.percent")};
  }

  std::optional<EndpointOptions> read_endpoints() {
    constexpr std::string_view kOrigins = "weir.endpoints.allowed.origins";
    const std::optional<HttpOptions> listener = choose(kEndpointListener);
    if (!listener) return std::nullopt;
    EndpointOptions endpoints{.listener = *listener, .token_rules = read_endpoint_token_rules()};
    endpoints.listener.proxy.trusted = proxy_.trusted;
    endpoints.listener.limits = http_limits();
    for (const std::string& origin : list_of(settings_, kOrigins)) {
      const Result<http::PublicUrl> url = http::PublicUrl::parse(origin);
      if (origin != "*" && (!url || !url->path.empty() || origin.contains('*')))
        reject(kOrigins, origin, "expected an origin such as https://shop.example, or *");
      endpoints.origins.push_back(url ? url->origin : origin);
    }
    return endpoints;
  }

  std::shared_ptr<const auth::BearerRules> read_endpoint_token_rules() {
    constexpr std::string_view kIssuer = "weir.endpoints.token.issuer";
    constexpr std::string_view kAudience = "weir.endpoints.token.audience";
    constexpr std::string_view kKeys = "weir.endpoints.token.jwks.url";
    auth::BearerRules rules{.keys_url = text_of(settings_, kKeys),
                            .keys_refresh = std::chrono::minutes(5),
                            .audiences = list_of(settings_, kAudience),
                            .issuer = text_of(settings_, kIssuer),
                            .proxy_url = auth::Secret(text_of(settings_, http::kProxyUrlOption)),
                            .proxy_exclusions = text_of(settings_, http::kProxyExcludeOption),
                            .is_for_endpoints = true};
    if (rules.keys_url.empty() && rules.audiences.empty() && rules.issuer.empty()) return nullptr;
    if (rules.keys_url.empty() || rules.audiences.empty() || rules.issuer.empty()) {
      problems_.push_back(problem_at(where_set(settings_, kEndpointListener.option),
                                     fmt::format("tokens require all of {}, {} and {}", kIssuer, kAudience, kKeys)));
    } else if (!oauth::is_provider_url(rules.keys_url)) {
      reject(kKeys, rules.keys_url, "expected an https, http or file URL");
    }
    return std::make_shared<const auth::BearerRules>(std::move(rules));
  }

  void read_proxy() {
    for (const std::string& text : list_of(settings_, kTrustedProxies)) {
      if (const auto network = IpNetwork::parse(text)) {
        proxy_.trusted.push_back(*network);
      } else {
        reject(kTrustedProxies, text, "expected an IP address or a CIDR range");
      }
    }
    const std::string text = text_of(settings_, kPublicUrl);
    if (text.empty()) return;
    Result<http::PublicUrl> url = http::PublicUrl::parse(text);
    if (!url) return reject(kPublicUrl, text, url.error().message());
    for (const std::string_view segment : kOwnPathSegments) {
      if ((url->path + "/").starts_with(fmt::format("/{}/", segment)))
        return reject(kPublicUrl, text,
                      fmt::format("/{} is one of the node's own paths; choose another, such as /weir", segment));
    }
    proxy_.url = std::move(*url);
  }

  void add_proxy() {
    if (!chosen_.http) return;
    chosen_.http->proxy = proxy_;
    if (!proxy_.url) return;
    const std::string published = proxy_.url->origin + proxy_.url->path;
    const auto warn_that = [&](const std::string& text) {
      chosen_.warnings.push_back(problem_at(where_set(settings_, kPublicUrl), text));
    };
    if (!chosen_.security.asks) {
      if (chosen_.security.requires_token) return;
      warn_that(fmt::format("{} does not require authentication unless the proxy does; see docs/security.md", published));
    } else if (proxy_.trusted.empty()) {
      warn_that(fmt::format("ACLs, login throttling and the audit log see the proxy's address for all clients of {}; set {}",
                            published, kTrustedProxies));
    }
  }

  std::optional<HttpOptions> choose(const Kind& kind) {
    if (!settings_.contains(kind.option)) return kind.port == 0 ? std::nullopt : std::optional(by_default(kind));
    const std::string text = text_of(settings_, kind.option);
    if (text.empty()) return std::nullopt;
    std::string_view address = text;
    std::optional<bool> has_tls_scheme;
    for (const bool is_tls : {false, true}) {
      const std::string scheme = fmt::format("{}{}://", kind.scheme, is_tls ? "s" : "");
      if (kind.scheme.empty() || !address.starts_with(scheme)) continue;
      has_tls_scheme = is_tls;
      address.remove_prefix(scheme.size());
    }
    const auto endpoint = runtime::Endpoint::parse(address);
    if (!endpoint) {
      reject(kind.option, text, "expected host:port");
      return std::nullopt;
    }
    HttpOptions listener{.bind = *endpoint};
    listener.is_encrypted =
        !kind.scheme.empty() && has_tls_scheme.value_or(chosen_.security.asks && !is_loopback(endpoint->host));
    warn(kind, listener);
    return listener;
  }

  HttpOptions by_default(const Kind& kind) const {
    const int port = !input_.port ? kind.port : *input_.port == 0 ? 0 : *input_.port + kind.port_offset;
    HttpOptions listener{.bind = {"localhost", static_cast<uint16_t>(std::min(port, 65535))}, .next_free_port = true};
    if (!opens_securely(settings_, input_)) return listener;
    listener.bind.host.clear();
    listener.told_host = *input_.host;
    listener.is_encrypted = !kind.scheme.empty();
    return listener;
  }

  void warn(const Kind& kind, const HttpOptions& listener) {
    if (is_loopback(listener.bind.host) || kind.warning.empty()) return;
    const std::string reached = fmt::format(fmt::runtime(kind.warning), listener.bind.text());
    if (!chosen_.security.asks) {
      if (kind.takes_token && chosen_.security.requires_token) return;
      chosen_.warnings.push_back(
          problem_at(where_set(settings_, kind.option), reached + " and does not require authentication; see docs/security.md"));
    } else if (!kind.scheme.empty() && !listener.is_encrypted && (kind.scheme != "http" || proxy_.trusted.empty())) {
      chosen_.warnings.push_back(problem_at(
          where_set(settings_, kind.option),
          fmt::format("{} without TLS, so passwords from those machines are rejected; use {}s://", reached, kind.scheme)));
    }
  }

  void secure() {
    auto tls = door_tls(settings_);
    if (!tls) {
      problems_.push_back(problem_at(where_set(settings_, kHttp.option), tls.error().message()));
      return;
    }
    tls->names = listeners_.names;
    chosen_.security.tls = std::move(*tls);
  }

  const Settings& settings_;
  const ConfigInput& input_;
  const ChosenListeners& listeners_;
  Problems& problems_;
  http::ProxyOptions proxy_;
  ServiceListeners chosen_;
};

}  // namespace

ServiceListeners read_service_listeners(const Settings& settings, const ConfigInput& input, const ChosenListeners& listeners,
                                        Problems& problems) {
  return ServiceListenerChooser(settings, input, listeners, problems).run();
}

}  // namespace weir::node
