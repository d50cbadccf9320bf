#include "weir/metadata/dynamic_options.h"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/metadata/reserved_keys.h"

namespace weir::metadata {
namespace {

constexpr std::string_view kListenerKeyPrefix = "listener.name.";

constexpr std::string_view kDynamicTlsOptions[] = {
    "ssl.cipher.suites",       "ssl.enabled.protocols",       "ssl.key.password",        "ssl.keystore.certificate.chain",
    "ssl.keystore.key",        "ssl.keystore.location",       "ssl.keystore.password",   "ssl.keystore.type",
    "ssl.truststore.location", "ssl.truststore.certificates", "ssl.truststore.password", "ssl.truststore.type",
};

// Options with a fixed or different behavior in Weir that an operator may rely on.
constexpr std::string_view kBehaviorOptions[] = {"controlled.shutdown.enable", "controller.quorum.auto.join.enable",
                                                 "group.share.assignors", "log.dir.failure.timeout.ms"};

std::unexpected<Error> not_dynamic(std::string message) { return fail(ErrorCode::kInvalidRequest, std::move(message)); }

std::unexpected<Error> needs_restart(std::string_view key) {
  return not_dynamic(
      fmt::format("{} cannot be updated dynamically; set it in the configuration file and restart the broker", key));
}

std::unexpected<Error> needs_broker_id(std::string_view key) {
  return not_dynamic(fmt::format("{} cannot be set as a cluster-wide default; specify a broker ID", key));
}

Result<void> check_known_key(const ConfigOption& option, bool is_cluster_wide) {
  if (std::ranges::find(kDynamicTlsOptions, option.name) != std::end(kDynamicTlsOptions)) {
    return not_dynamic(
        fmt::format("{0} can be updated dynamically only for one listener; set {1}NAME.{0}", option.name, kListenerKeyPrefix));
  }
  // Kafka can open and close listeners while it runs; Weir cannot.
  const bool defines_listeners = option.name == "listeners" || option.name == "listener.security.protocol.map";
  if (option.update == ConfigUpdate::kRestart || defines_listeners) return needs_restart(option.name);
  if (option.update == ConfigUpdate::kPerBroker && is_cluster_wide) return needs_broker_id(option.name);
  return {};
}

Result<void> check_listener_key(std::string_view key, bool is_cluster_wide) {
  if (!dynamic_tls_key(key)) {
    return not_dynamic(fmt::format(
        "{} cannot be updated dynamically; a running listener can change only its key store, trust store, cipher suites and TLS "
        "versions",
        key));
  }
  if (key != ascii_lower(key)) return not_dynamic(fmt::format("{} must be in lowercase; set {}", key, ascii_lower(key)));
  if (is_cluster_wide) return needs_broker_id(key);
  return {};
}

// Kafka stores any other key for its plugins, and tools use that. A mistake for a real option must not be stored.
Result<void> check_unknown_key(std::string_view key) {
  if (reserved_key(key).is_known) return {};
  if (const auto synonyms = broker_synonyms(key); !synonyms.empty()) {
    return not_dynamic(
        fmt::format("{} is a topic option; set the default for all topics with {}", key, synonyms.front().broker_option));
  }
  if (find_option(ConfigScope::kTopic, key) != nullptr)
    return not_dynamic(fmt::format("{} is a topic option; set it on a topic", key));
  if (find_option(ConfigScope::kGroup, key) != nullptr)
    return not_dynamic(fmt::format("{} is a group option; set it on a group", key));
  const std::string lowercase = ascii_lower(key);
  if (const std::string_view nearest = nearest_option(ConfigScope::kBroker, lowercase); !nearest.empty())
    return not_dynamic(fmt::format("unknown broker option \"{}\"; did you mean {}?", key, nearest));
  const bool is_reserved = lowercase.starts_with("weir.") || lowercase.starts_with("listener.") || lowercase.contains("ssl.") ||
                           lowercase.contains("sasl.");
  if (is_reserved) return not_dynamic(fmt::format("unknown broker option \"{}\"; see weir doc configuration", key));
  return {};
}

}  // namespace

std::optional<ListenerKey> dynamic_tls_key(std::string_view key) {
  if (!key.starts_with(kListenerKeyPrefix)) return std::nullopt;
  key.remove_prefix(kListenerKeyPrefix.size());
  const size_t dot = key.find('.');
  if (dot == 0 || dot == std::string_view::npos) return std::nullopt;
  const std::string_view option = key.substr(dot + 1);
  if (std::ranges::find(kDynamicTlsOptions, option) == std::end(kDynamicTlsOptions)) return std::nullopt;
  return ListenerKey{key.substr(0, dot), option};
}

Result<void> check_dynamic_key(std::string_view key, bool is_cluster_wide) {
  if (const ConfigOption* option = find_option(ConfigScope::kBroker, key)) return check_known_key(*option, is_cluster_wide);
  if (key.starts_with(kListenerKeyPrefix)) return check_listener_key(key, is_cluster_wide);
  return check_unknown_key(key);
}

bool is_harmless_to_ignore(const ConfigOption& option) {
  switch (option.effect) {
    case ConfigEffect::kNoTiering:
    case ConfigEffect::kOwnThreads:
    case ConfigEffect::kNoPreallocation:
    case ConfigEffect::kNoPurgatory:
    case ConfigEffect::kMetadataRolls:
    case ConfigEffect::kRequestsByBytes: return true;
    case ConfigEffect::kJvmOnly: return option.name.contains("metric");
    case ConfigEffect::kFixed:
    case ConfigEffect::kDoneOtherwise: return std::ranges::find(kBehaviorOptions, option.name) == std::end(kBehaviorOptions);
    default: return false;
  }
}

}  // namespace weir::metadata
