#include "weir/cli/doctor/security.h"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include "weir/cli/acl/rule.h"
#include "weir/metadata/acl_host.h"
#include "weir/metadata/metadata_version.h"
#include "weir/node/listeners.h"

namespace weir::cli {

using admin::option_of;
namespace {

constexpr size_t kRulesNamedMax = 20;
constexpr int64_t kMillisecondsPerDay = 86'400'000;
constexpr int64_t kCertificateDaysMin = 30;  // generated certificates are renewed earlier

bool has_word(std::string_view list, std::string_view word) {
  for (size_t at = list.find(word); at != std::string_view::npos; at = list.find(word, at + 1)) {
    const auto ends = [](char c) { return c == ',' || c == ';' || c == ' ' || c == ':'; };
    const size_t behind = at + word.size();
    if ((at == 0 || ends(list[at - 1])) && (behind == list.size() || ends(list[behind]))) return true;
  }
  return false;
}

bool has_listener_of(std::string_view protocol, const Options& options) {
  return std::ranges::count(admin::listeners_of(options, "listeners"), protocol, &admin::Listener::protocol) > 0;
}

// Checks the OAUTHBEARER configuration.
void check_tokens(const std::string& subject, const Options& options, bool has_plaintext_sasl, Findings& findings) {
  if (has_plaintext_sasl) {
    findings.push_back({Severity::kWarning, subject, "OAUTHBEARER over SASL_PLAINTEXT sends tokens unencrypted",
                        "use SASL_SSL on that listener"});
  }
  const bool has_audience = std::ranges::any_of(
      options, [](const auto& one) { return one.first.ends_with("sasl.oauthbearer.expected.audience") && !one.second.empty(); });
  if (has_audience) return;
  findings.push_back({Severity::kWarning, subject,
                      "no token audience is configured, so tokens issued for other services are accepted",
                      "set sasl.oauthbearer.expected.audience"});
}

}  // namespace

void check_listeners(const std::string& subject, const Options& options, Findings& findings) {
  const auto warn = [&](std::string what, std::string advice) {
    findings.push_back({Severity::kWarning, subject, std::move(what), std::move(advice)});
  };
  const bool has_plaintext_sasl = has_listener_of("SASL_PLAINTEXT", options);
  const bool takes_plain = has_word(option_of(options, "sasl.enabled.mechanisms"), "PLAIN");
  if (has_plaintext_sasl && takes_plain) {
    warn("PLAIN over SASL_PLAINTEXT sends passwords unencrypted", "use SASL_SSL on that listener, or use SCRAM");
  }
  if (has_word(option_of(options, "sasl.enabled.mechanisms"), "OAUTHBEARER"))
    check_tokens(subject, options, has_plaintext_sasl, findings);
  const bool has_rules = !option_of(options, "authorizer.class.name").empty();
  const bool authenticates = has_plaintext_sasl || has_listener_of("SASL_SSL", options);
  if (authenticates && !has_rules) {
    warn("no authorizer is configured, so every authenticated user has full access",
         "set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer and super.users");
  }
  if (has_rules && has_word(option_of(options, "super.users"), "User:ANONYMOUS")) {
    warn("super.users contains User:ANONYMOUS, so unauthenticated clients have full access",
         "remove User:ANONYMOUS and configure authentication between nodes");
  }
  if (has_rules && option_of(options, "allow.everyone.if.no.acl.found") == "true") {
    warn("allow.everyone.if.no.acl.found=true: all users can access resources that have no ACLs",
         "set it to false after creating the ACLs");
  }
  const bool has_token = option_of(options, "weir.access.token.required") == "true";
  if (const std::string_view url = option_of(options, "weir.http.public.url");
      !url.empty() && !has_rules && !authenticates && !has_token) {
    warn(fmt::format("a reverse proxy publishes the HTTP API at {} without authentication by the node", url),
         "enable authentication on the node or in the proxy; see docs/security.md");
  }
  for (const std::string_view listener :
       {"weir.http.listener", "weir.postgres.listener", "weir.registry.listener", "weir.mqtt.listener"}) {
    if (has_token && (listener == "weir.http.listener" || listener == "weir.postgres.listener")) continue;
    std::string_view address = option_of(options, listener);
    if (address.starts_with("https://") || address.empty()) continue;
    if (const size_t end = address.find("://"); end != std::string_view::npos) address.remove_prefix(end + 3);
    const std::string_view host = address.substr(0, address.rfind(':'));
    if (!has_rules && !authenticates && !node::is_loopback(host)) {
      warn(fmt::format("{}={} is reachable from other machines without authentication", listener, address),
           "bind it to localhost or enable authentication; see docs/security.md");
    }
  }
}

void check_certificate(const std::string& subject, TimestampMs expiry, TimestampMs now, Findings& findings) {
  const int64_t days = (expiry - now) / kMillisecondsPerDay;
  if (days >= kCertificateDaysMin) {
    findings.push_back({Severity::kOk, subject, fmt::format("the certificate is valid for {} more days", days), ""});
    return;
  }
  findings.push_back({Severity::kWarning, subject,
                      fmt::format("the certificate expires in {} days; clients cannot connect after that", days),
                      "replace the file in ssl.keystore.location or run weir cert import; if the node generates its certificate, "
                      "check its log for the renewal error"});
}

void check_audit(const std::string& subject, const Options& options, const client::Topic* log,
                 const std::set<BrokerId>& full_disk_brokers, Findings& findings) {
  if (option_of(options, "weir.audit.required") != "true") return;
  const auto report_rejecting = [&](std::string why, std::string advice) {
    findings.push_back({Severity::kError, subject, fmt::format("rejects changes because weir.audit.required=true and {}", why),
                        std::move(advice)});
  };
  if (log != nullptr && !log->partitions.empty()) {
    const client::Partition& only = log->partitions.front();
    const std::string min_isr(option_of(options, "min.insync.replicas"));
    if (only.leader == kNoBroker) {
      return report_rejecting("the audit log has no leader", "start the brokers that host __weir_audit");
    }
    if (full_disk_brokers.contains(only.leader)) {
      return report_rejecting(fmt::format("the disk of broker {}, the audit log's leader, is full", only.leader),
                              "free disk space on that broker");
    }
    if (only.isr.size() < std::min<size_t>(std::strtoull(min_isr.c_str(), nullptr, 10), only.replicas.size())) {
      return report_rejecting(
          fmt::format("only {} of {} replicas of the audit log are in sync", only.isr.size(), only.replicas.size()),
          "start the brokers that host __weir_audit");
    }
  }
  findings.push_back({Severity::kOk, subject, "every change is recorded in the audit log before it is applied", ""});
}

void check_acls(const std::vector<client::AclBinding>& rules, Findings& findings) {
  size_t found = 0;
  for (const client::AclBinding& rule : rules) {
    const std::string why = why_unmatchable(rule);
    if (why.empty()) continue;
    if (++found > kRulesNamedMax) continue;
    findings.push_back({Severity::kWarning, "access rules", fmt::format("\"{}\" can never match: {}", text_of(rule), why),
                        command_for("remove", rule)});
  }
  if (found > kRulesNamedMax) {
    findings.push_back(
        {Severity::kWarning, "access rules", fmt::format("{} more ACLs can never match", found - kRulesNamedMax), ""});
  }
  if (found == 0 && !rules.empty()) {
    findings.push_back({Severity::kOk, "access rules", fmt::format("all {} ACLs are well-formed", rules.size()), ""});
  }
}

void check_acl_ranges(const std::vector<client::AclBinding>& rules, int16_t metadata_version, Findings& findings) {
  const auto has_range = [](const client::AclBinding& rule) { return metadata::parse_acl_range(rule.host).has_value(); };
  const auto rule = std::ranges::find_if(rules, has_range);
  if (rule == rules.end() || metadata_version >= metadata::kLevelAclRanges) return;
  findings.push_back({Severity::kWarning, "access rules",
                      fmt::format("brokers without support for Kafka 4.4 ignore CIDR ranges, as in \"{}\"", text_of(*rule)),
                      fmt::format("upgrade every node, then run {}", metadata::kUpgradeCommand)});
}

}  // namespace weir::cli
