#include "weir/node/ignored_settings.h"

#include <algorithm>
#include <chrono>
#include <string_view>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/metadata/membership.h"
#include "weir/node/settings.h"

namespace weir::node {
namespace {

// Why `name`, which overrides `option` for a listener, is never read. Empty if it is read.
std::string why_override_is_unused(std::string_view name, std::string_view option, const NodeOptions& options) {
  if (name != ascii_lower(name)) return fmt::format("the prefix must be in lowercase; set {}", ascii_lower(name));
  constexpr std::string_view kPrefix = "listener.name.";
  const std::string_view scope = name.substr(kPrefix.size(), name.size() - kPrefix.size() - option.size() - 1);
  const std::string_view listener = scope.substr(0, scope.find('.'));
  const bool is_tls = option.starts_with("ssl.");
  if (option.starts_with("ssl.allow.")) return fmt::format("it applies to all listeners; set {}", option);
  if (is_tls && listener == "http") return {};
  const auto found = std::ranges::find_if(
      options.server.listeners, [&](const server::ListenerOptions& one) { return equals_ignore_case(one.name, listener); });
  if (found == options.server.listeners.end()) {
    const bool is_remote = equals_ignore_case(options.to_controllers.listener, listener);
    return is_remote ? std::string() : fmt::format("there is no listener {}; check listeners", ascii_upper(listener));
  }
  if (is_tls) return found->is_encrypted ? std::string() : fmt::format("listener {} does not use TLS", found->name);
  if (found->mechanisms.empty()) return fmt::format("listener {} does not use SASL", found->name);
  if (scope.size() == listener.size()) return {};
  const std::string_view mechanism = scope.substr(listener.size() + 1);
  const bool is_enabled =
      std::ranges::any_of(found->mechanisms, [&](const std::string& one) { return equals_ignore_case(one, mechanism); });
  return is_enabled ? std::string() : fmt::format("listener {} does not enable {}", found->name, ascii_upper(mechanism));
}

}  // namespace

Duration choose_heartbeat_interval(const Settings& settings, std::vector<std::string>& warnings) {
  constexpr std::string_view kInterval = "broker.heartbeat.interval.ms";
  constexpr int64_t kDefaultMs = metadata::Membership::kHeartbeatInterval / 1ms;
  const int64_t session_ms = number_of(settings, "broker.session.timeout.ms");
  const int64_t fallback_ms = std::clamp<int64_t>(session_ms / 4, 1, kDefaultMs);
  if (!settings.contains(kInterval)) return std::chrono::milliseconds(fallback_ms);
  const int64_t configured_ms = number_of(settings, kInterval);
  if (configured_ms >= 1 && configured_ms <= session_ms / 2) return std::chrono::milliseconds(configured_ms);
  warnings.push_back(
      problem_at(where_set(settings, kInterval), fmt::format("{} = {} is ignored, and {} is used; set it between 1 and half of "
                                                             "broker.session.timeout.ms ({})",
                                                             kInterval, configured_ms, fallback_ms, session_ms)));
  return std::chrono::milliseconds(fallback_ms);
}

void warn_of_ignored_settings(const Settings& settings, const NodeOptions& options, std::vector<std::string>& warnings) {
  const auto warn = [&](std::string_view name, std::string_view why) {
    warnings.push_back(problem_at(where_set(settings, name), fmt::format("{} is ignored: {}", name, why)));
  };
  for (const auto& [name, setting] : settings) {
    const std::string_view option = option_behind(name);
    if (option == name) continue;
    if (const std::string why = why_override_is_unused(name, option, options); !why.empty()) warn(name, why);
  }
  constexpr std::string_view kProtocol = "security.inter.broker.protocol";
  if (options.is_broker && settings.contains(kProtocol) && text_of(settings, kProtocol) != options.to_brokers.listener) {
    warn(kProtocol, fmt::format("brokers connect to each other through listener {}; choose it with inter.broker.listener.name",
                                options.to_brokers.listener));
  }
  for (const std::string_view name : {"delete.topic.enable", "unclean.leader.election.enable"}) {
    if (is_broker_only(settings) && number_of(settings, name) != number_of(Settings(), name))
      warn(name, "only controllers apply it; set it on them");
  }
  if (number_of(settings, "log.cleaner.threads") == 0)
    warn("log.cleaner.threads", "the cleaner runs; stop it with log.cleaner.enable=false");
}

}  // namespace weir::node
