#include "weir/node/sql/engine_config.h"

#include <fmt/format.h>

#include "weir/connect/owner_access.h"
#include "weir/node/sql/smtp_options.h"

namespace weir::node {
namespace {

std::string absolute_path(std::string path, const ConfigInput& input) {
  return path.starts_with('/') ? path : fmt::format("{}/{}", input.working_dir, path);
}

alert::SenderOptions choose_sender(const Settings& settings, const ConfigInput& input, bool is_loopback_only,
                                   Problems& problems) {
  alert::SenderOptions sender;
  sender.ca_file = text_of(settings, "weir.alerts.truststore.location");
  if (!sender.ca_file.empty()) sender.ca_file = absolute_path(sender.ca_file, input);
  std::string allowed = text_of(settings, "weir.outbound.allow");
  if (allowed.empty()) allowed = is_loopback_only ? "public,private,loopback" : "public,private";
  Result<http::OutboundRules> rules = http::OutboundRules::parse(allowed);
  if (rules) {
    sender.outbound = std::move(*rules);
  } else {
    problems.push_back(problem_at(where_set(settings, "weir.outbound.allow"), "weir.outbound.allow: " + rules.error().message()));
  }
  const std::string exclusions = text_of(settings, http::kProxyExcludeOption);
  Result<http::OutboundProxy> proxy = http::OutboundProxy::parse(text_of(settings, http::kProxyUrlOption), exclusions);
  if (proxy) {
    sender.proxy = std::move(*proxy);
  } else {
    const std::string_view option =
        http::OutboundProxy::parse("", exclusions) ? http::kProxyUrlOption : http::kProxyExcludeOption;
    problems.push_back(problem_at(where_set(settings, option), proxy.error().message()));
  }
  read_smtp_options(settings, sender, problems);
  if (!sender.smtp_password_file.empty()) sender.smtp_password_file = absolute_path(sender.smtp_password_file, input);
  return sender;
}

// An empty list allows what the node's owner names while other machines cannot reach this node, and otherwise nothing.
connect::AccessOptions choose_connector_access(const Settings& settings, const ConfigInput& input, bool is_loopback_only) {
  connect::AccessOptions access{.data_paths = list_of(settings, "weir.connectors.paths"),
                                .secret_paths = list_of(settings, "weir.connectors.secret.paths"),
                                .secret_variables = list_of(settings, "weir.connectors.secret.variables"),
                                .credential_providers = list_of(settings, "weir.connectors.credentials")};
  for (std::vector<std::string>* const paths : {&access.data_paths, &access.secret_paths}) {
    for (std::string& path : *paths) path = absolute_path(path, input);
    if (paths->empty() && is_loopback_only) paths->emplace_back(connect::kOwnersChoice);
  }
  if (access.secret_variables.empty() && is_loopback_only) access.secret_variables.emplace_back(connect::kOwnersChoice);
  return access;
}

}  // namespace

engine::EngineOptions read_engine_options(const Settings& settings, const ConfigInput& input, const std::string& state_dir,
                                          bool is_loopback_only, Problems& problems) {
  const std::string chosen = text_of(settings, "weir.state.dir");
  const int64_t budget = number_of(settings, "weir.sql.memory.budget");
  return {
      .dir = (chosen.empty() ? state_dir : absolute_path(chosen, input)) + "/sql",
      .memory_max = static_cast<uint64_t>(number_of(settings, "weir.sql.memory.max")),
      .sender = choose_sender(settings, input, is_loopback_only, problems),
      .budget_bytes = budget < 0 ? input.memory_bytes / 2 : static_cast<uint64_t>(budget),
      .spill_max = static_cast<uint64_t>(number_of(settings, "weir.sql.spill.max")),
      .workers = {.threads = static_cast<int>(number_of(settings, "weir.sql.threads"))},
      .may_register_schemas = true,
      .connector_access = choose_connector_access(settings, input, is_loopback_only),
      .standbys = static_cast<int>(number_of(settings, "weir.sql.standbys")),
      .publisher = "cluster",
      .reloads_plans = number_of(settings, "weir.sql.debug.reload.plans") == 1,
  };
}

std::string console_url_of(const HttpOptions& http) {
  if (http.proxy.url) return http.proxy.url->origin + http.proxy.url->path;
  const std::string& host = http.bind.host;
  if (http.next_free_port || http.bind.port == 0 || host.empty() || host == "0.0.0.0" || host == "::") return {};
  return (http.is_encrypted ? "https://" : "http://") + http.bind.text();
}

}  // namespace weir::node
