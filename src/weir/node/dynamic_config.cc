#include "weir/node/dynamic_config.h"

#include <algorithm>
#include <cstdlib>
#include <set>
#include <string_view>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/metadata/dynamic_options.h"
#include "weir/metadata/metadata_version.h"
#include "weir/metadata/topic_config.h"

namespace weir::node {

namespace {

struct CordonedPaths {
  std::set<size_t> directories;  // indexes into log.dirs
  std::vector<std::string> unknown;
};

CordonedPaths resolve_cordoned(std::string_view value, const std::vector<std::string>& log_dirs) {
  CordonedPaths resolved;
  if (trim(value) == "*") {
    for (size_t i = 0; i < log_dirs.size(); ++i) resolved.directories.insert(i);
    return resolved;
  }
  while (!value.empty()) {
    std::string_view path = trim(take_part(value, ','));
    while (path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);
    if (const auto found = std::ranges::find(log_dirs, path); found != log_dirs.end()) {
      resolved.directories.insert(static_cast<size_t>(found - log_dirs.begin()));
    } else if (!path.empty()) {
      resolved.unknown.emplace_back(path);
    }
  }
  return resolved;
}

std::string unknown_paths_message(const CordonedPaths& resolved, const std::vector<std::string>& log_dirs) {
  return fmt::format("{} contains {}, which is not in log.dirs; list some of {}, or * alone", metadata::kCordonedLogDirs,
                     fmt::join(resolved.unknown, ", "), fmt::join(log_dirs, ", "));
}

bool has_same_value(const metadata::ConfigMap& a, const metadata::ConfigMap& b, const std::string& key) {
  const std::string* const first = a.find(key);
  const std::string* const second = b.find(key);
  return first == nullptr || second == nullptr ? first == second : *first == *second;
}

// The controller sets a cluster-wide value by itself when it enables eligible leader replicas, and that overrides every file.
void warn_of_lower_min_insync(const Logger& log, const metadata::StaticConfig& fixed, const metadata::ConfigMap& before,
                              const metadata::ConfigMap& after) {
  const std::string key = "min.insync.replicas";
  const std::string* const dynamic = after.find(key);
  const auto configured = fixed.find(key);
  if (dynamic == nullptr || configured == fixed.end() || has_same_value(before, after, key)) return;
  const auto number = [](const std::string& text) { return std::strtoll(text.c_str(), nullptr, 10); };
  if (number(*dynamic) >= number(configured->second)) return;
  log.warning("{} = {} in this node's configuration is overridden by the cluster-wide value {}; raise that value to apply it",
              key, configured->second, *dynamic);
}

}  // namespace

DynamicConfig::DynamicConfig(NodeContext& context, metadata::MetadataService& metadata, storage::LogManager& logs,
                             ListenerCertificates& certificates, CordonObserver& observer)
    : context_(context),
      environment_(context.named("config")),
      metadata_(metadata),
      logs_(logs),
      certificates_(certificates),
      observer_(observer) {}

Task<void> DynamicConfig::on_metadata(const metadata::MetadataDelta& /*delta*/, metadata::ImageRef image) {
  const metadata::ConfigMap& cluster_wide = image->config({metadata::ConfigResourceType::kBroker, ""});
  if (cluster_wide != cluster_wide_) {
    warn_of_ignored_keys(cluster_wide_, cluster_wide, true);
    warn_of_lower_min_insync(environment_.log, context_.options.static_config, cluster_wide_, cluster_wide);
    cluster_wide_ = cluster_wide;
  }
  const metadata::ConfigMap& own =
      image->config({metadata::ConfigResourceType::kBroker, fmt::format("{}", context_.options.server.node_id)});
  const int16_t version = image->feature_level("metadata.version");
  if (own_ == own && version == metadata_version_) co_return;
  metadata_version_ = version;
  warn_of_ignored_keys(own_.value_or(metadata::ConfigMap()), own, false);
  apply_cordon(*image);
  co_await certificates_.apply(own);
  own_ = own;
}

// An older Weir controller or an Apache Kafka controller may have stored keys that check_dynamic_key() rejects.
void DynamicConfig::warn_of_ignored_keys(const metadata::ConfigMap& before, const metadata::ConfigMap& after,
                                         bool is_cluster_wide) const {
  for (const auto& [key, value] : after) {
    if (has_same_value(before, after, key)) continue;
    const Result<void> checked = metadata::check_dynamic_key(key, is_cluster_wide);
    if (!checked) environment_.log.warning("a stored dynamic option has no effect: {}", checked.error().message());
  }
}

void DynamicConfig::apply_cordon(const metadata::MetadataImage& image) {
  const NodeOptions& options = context_.options;
  const metadata::ConfigContext configured{image, options.static_config, options.server.node_id};
  const bool is_set = options.static_config.contains(metadata::kCordonedLogDirs) ||
                      image.config({metadata::ConfigResourceType::kBroker, fmt::format("{}", options.server.node_id)})
                          .contains(metadata::kCordonedLogDirs);
  CordonedPaths resolved =
      resolve_cordoned(metadata::effective_broker_value(configured, metadata::kCordonedLogDirs).value_or(""), options.logs.dirs);
  if (!resolved.unknown.empty()) environment_.log.warning("{}", unknown_paths_message(resolved, options.logs.dirs));
  const bool is_supported = metadata_version_ >= metadata::kLevelCordoned;
  if (!is_supported && !resolved.directories.empty()) {
    environment_.log.warning("{} has no effect before metadata.version 4.3-IV0; run weir cluster upgrade",
                             metadata::kCordonedLogDirs);
    resolved.directories.clear();
  }
  const std::vector<storage::DirectoryInfo> directories = logs_.directories();
  for (size_t i = 0; i < directories.size(); ++i) {
    const bool is_cordoned = resolved.directories.contains(i);
    if (is_cordoned == directories[i].is_cordoned) continue;
    logs_.set_cordoned(i, is_cordoned);
    environment_.log.info("log directory {} is {}", directories[i].path, is_cordoned ? "cordoned" : "uncordoned");
  }
  is_cordon_set_ = is_set && is_supported;
  was_cordon_set_ = was_cordon_set_ || is_cordon_set_;
  observer_.on_cordon_changed();
}

std::optional<std::vector<Uuid>> DynamicConfig::cordoned_directories() const {
  if (!was_cordon_set_ && !is_cordoned_by_default_) return std::nullopt;
  std::vector<Uuid> cordoned;
  for (const storage::DirectoryInfo& directory : logs_.directories()) {
    if (is_cordon_set_ ? directory.is_cordoned : is_cordoned_by_default_) cordoned.push_back(directory.id);
  }
  return cordoned;
}

Task<Result<void>> DynamicConfig::validate(metadata::ConfigMap proposed, std::vector<std::string> keys) {
  std::set<std::string> listeners;
  for (const std::string& key : keys) {
    if (const auto split = metadata::dynamic_tls_key(key)) listeners.emplace(split->listener);
    const std::string* const value = proposed.find(key);
    if (key != metadata::kCordonedLogDirs || value == nullptr) continue;
    const CordonedPaths resolved = resolve_cordoned(*value, context_.options.logs.dirs);
    if (!resolved.unknown.empty())
      co_return fail(ErrorCode::kInvalidRequest, unknown_paths_message(resolved, context_.options.logs.dirs));
  }
  for (const std::string& listener : listeners) WEIR_CO_CHECK(co_await certificates_.validate(listener, proposed));
  co_return Result<void>();
}

bool DynamicConfig::is_cordon_registered() const {
  const metadata::Broker* const self = metadata_.image()->broker(context_.options.server.node_id);
  const std::optional<std::vector<Uuid>> cordoned = cordoned_directories();
  if (self == nullptr || !cordoned) return true;
  return std::ranges::is_permutation(self->cordoned_log_dirs.value_or(std::vector<Uuid>()), *cordoned);
}

Task<void> DynamicConfig::wait_until_applied(metadata::ConfigMap proposed, std::vector<std::string> keys,
                                             runtime::StopToken stop) {
  std::erase_if(keys,
                [](const std::string& key) { return key != metadata::kCordonedLogDirs && !metadata::dynamic_tls_key(key); });
  const auto is_applied = [&](const std::string& key) {
    return own_ && has_same_value(*own_, proposed, key) && (key != metadata::kCordonedLogDirs || is_cordon_registered());
  };
  runtime::Executor& executor = environment_.executor;
  const MonoTime deadline = executor.now() + kApplyTimeout;
  while (!std::ranges::all_of(keys, is_applied) && executor.now() < deadline) {
    const Result<void> slept = co_await runtime::sleep_until(executor, executor.now() + kApplyPollInterval, stop);
    if (!slept) break;
  }
}

}  // namespace weir::node
