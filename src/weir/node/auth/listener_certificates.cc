#include "weir/node/auth/listener_certificates.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/metadata/dynamic_options.h"
#include "weir/metadata/topic_config.h"
#include "weir/runtime/private_file.h"
#include "weir/tls/options.h"

namespace weir::node {

ListenerCertificates::Overrides ListenerCertificates::overrides_of(const metadata::ConfigMap& config, std::string_view listener) {
  Overrides overrides;
  for (const auto& [key, value] : config) {
    const std::optional<metadata::ListenerKey> split = metadata::dynamic_tls_key(key);
    if (!split || split->listener != listener) continue;
    const bool is_verbatim = split->option.ends_with("password");
    overrides.emplace(split->option, is_verbatim ? std::string_view(value) : trim(value));
  }
  return overrides;
}

std::string ListenerCertificates::saved_file() const { return options_.state_dir + "/dynamic-tls"; }

// Each line of the file is a key, "=" and the value in base64.
Task<void> ListenerCertificates::load() {
  if (options_.state_dir.empty()) co_return;
  const Result<Bytes> content = co_await runtime::read_file(environment_.disk, saved_file(), kSavedBytesMax);
  if (!content) {
    if (content.error().code() != ErrorCode::kNotFound)
      environment_.log.warning("cannot read {}: {}", saved_file(), content.error().describe());
    co_return;
  }
  for (std::string_view rest = as_text(*content); !rest.empty();) {
    const std::string_view line = take_part(rest, '\n');
    const size_t equals = line.find('=');
    const std::optional<Bytes> value = equals == std::string_view::npos ? std::nullopt : base64_decode(line.substr(equals + 1));
    if (value) saved_.set(std::string(line.substr(0, equals)), std::string(as_text(*value)));
  }
}

Task<void> ListenerCertificates::save() {
  metadata::ConfigMap current;
  for (const Target& target : targets_) {
    for (const auto& [option, value] : target.applied)
      current.set(fmt::format("listener.name.{}.{}", target.listener, option), value);
  }
  if (current == saved_ || options_.state_dir.empty()) co_return;
  std::string text;
  for (const auto& [key, value] : current) text += fmt::format("{}={}\n", key, base64_encode(to_bytes(value)));
  Result<void> written = co_await environment_.disk.create_directories(options_.state_dir);
  if (written) written = co_await runtime::write_private_file(environment_.disk, saved_file(), to_bytes(text));
  if (written) {
    saved_ = std::move(current);
    co_return;
  }
  environment_.log.warning("cannot write {}: {}; the next start uses older certificates until it has read the metadata",
                           saved_file(), written.error().describe());
}

Task<tls::Settings> ListenerCertificates::initial_settings(std::string listener, tls::Side side, tls::Settings configured) {
  initial_.clear();
  Overrides overrides = overrides_of(saved_, ascii_lower(listener));
  if (overrides.empty()) co_return configured;
  Result<tls::Settings> settings = tls::with_options(configured, overrides);
  if (settings) {
    const auto opened = co_await tls::CertificateReloader::open(environment_, side, *settings);
    if (!opened) settings = fail(opened.error());
  }
  if (!settings) {
    environment_.log.warning("listener {}: cannot use the dynamic TLS options: {}; using those of the configuration file",
                             listener, settings.error().message());
    co_return configured;
  }
  initial_ = std::move(overrides);
  co_return std::move(*settings);
}

void ListenerCertificates::add(std::string_view listener, tls::Side side, tls::Settings configured,
                               tls::CertificateReloader& reloader) {
  targets_.push_back({ascii_lower(listener), side, std::move(configured), &reloader, std::exchange(initial_, {})});
}

tls::RotationRules ListenerCertificates::rules_for(std::string_view listener) const {
  const metadata::MetadataImage nothing;
  const metadata::ConfigContext fixed{nothing, options_.static_config, kNoBroker};
  return {.allows_subject_change = metadata::effective_broker_number(fixed, "ssl.allow.dn.changes") != 0,
          .allows_name_removal = metadata::effective_broker_number(fixed, "ssl.allow.san.changes") != 0,
          .is_between_nodes = std::ranges::any_of(
              targets_, [&](const Target& one) { return one.listener == listener && one.side == tls::Side::kClient; })};
}

Task<Result<void>> ListenerCertificates::validate(std::string listener, metadata::ConfigMap proposed) {
  const Overrides overrides = overrides_of(proposed, listener);
  if (!overrides.empty() && std::ranges::find(targets_, listener, &Target::listener) == targets_.end()) {
    co_return fail(
        ErrorCode::kInvalidRequest,
        fmt::format("broker {} has no TLS listener \"{}\" with a configured certificate; check the name, or use weir cert "
                    "import if the cluster's CA issued its certificate",
                    options_.server.node_id, listener));
  }
  for (const Target& target : targets_) {
    if (target.listener != listener) continue;
    const Result<tls::Settings> settings = tls::with_options(target.configured, overrides);
    Result<void> checked;
    if (settings) {
      checked = co_await target.reloader->validate(*settings, rules_for(listener));
    } else {
      checked = fail(settings.error());
    }
    if (!checked) co_return fail(ErrorCode::kInvalidRequest, fmt::format("listener {}: {}", listener, checked.error().message()));
  }
  co_return Result<void>();
}

Task<void> ListenerCertificates::apply(metadata::ConfigMap committed) {
  for (Target& target : targets_) {
    Overrides overrides = overrides_of(committed, target.listener);
    if (overrides == target.applied) continue;
    const Result<tls::Settings> settings = tls::with_options(target.configured, overrides);
    Result<void> changed;
    if (settings) {
      changed = co_await target.reloader->reconfigure(*settings);
    } else {
      changed = fail(settings.error());
    }
    if (!changed) {
      environment_.log.error("listener {}: cannot apply the dynamic TLS options: {}; the previous ones remain in use",
                             target.listener, changed.error().message());
      continue;
    }
    target.applied = std::move(overrides);
    if (target.side == tls::Side::kServer) environment_.log.info("listener {} uses its updated TLS options", target.listener);
  }
  for (const auto& [key, value] : committed) {
    const std::optional<metadata::ListenerKey> split = metadata::dynamic_tls_key(key);
    if (split && std::ranges::find(targets_, split->listener, &Target::listener) == targets_.end())
      environment_.log.warning("dynamic option {} has no effect: no such TLS listener has a configured certificate", key);
  }
  co_await save();
}

}  // namespace weir::node
