#include "weir/cli/doctor/security.h"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include "weir/cli/acl/rule.h"
#include "weir/node/listeners.h"

namespace weir::cli {
namespace {

constexpr size_t kRulesNamedMax = 20;
constexpr int64_t kDayMs = 86'400'000;
constexpr int64_t kCertificateDaysMin = 30;  // a node's own is renewed earlier

std::string_view option_of(const Options& options, std::string_view name) {
  const auto found = options.find(name);
  return found == options.end() ? std::string_view() : std::string_view(found->second);
}

bool has_word(std::string_view list, std::string_view word) {
  for (size_t at = list.find(word); at != std::string_view::npos; at = list.find(word, at + 1)) {
    const auto ends = [](char c) { return c == ',' || c == ';' || c == ' ' || c == ':'; };
    const size_t behind = at + word.size();
    if ((at == 0 || ends(list[at - 1])) && (behind == list.size() || ends(list[behind]))) return true;
  }
  return false;
}

// Whether a listener of "NAME://host:port,..." speaks `protocol`: as the map "NAME:PROTOCOL,..." says, else as its name does.
bool has_listener_of(std::string_view protocol, std::string_view listeners, std::string_view map) {
  const std::string all = fmt::format(",{},", map);
  for (std::string_view rest = listeners; !rest.empty();) {
    const std::string_view one = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(one.size() + 1, rest.size()));
    const std::string_view name = one.substr(0, one.find("://"));
    const bool is_mapped = all.find(fmt::format(",{}:", name)) != std::string::npos;
    if (is_mapped ? all.find(fmt::format(",{}:{},", name, protocol)) != std::string::npos : name == protocol) return true;
  }
  return false;
}

// Logins by an identity provider.
void check_tokens(const std::string& about, const Options& options, bool has_plaintext_sasl, Findings& findings) {
  if (has_plaintext_sasl) {
    findings.push_back({Severity::kWarning, about,
                        "OAUTHBEARER over SASL_PLAINTEXT: whoever listens on the network learns the tokens",
                        "let that listener speak SASL_SSL"});
  }
  const bool has_audience = std::ranges::any_of(
      options, [](const auto& one) { return one.first.ends_with("sasl.oauthbearer.expected.audience") && !one.second.empty(); });
  if (has_audience) return;
  findings.push_back({Severity::kWarning, about,
                      "tokens that the identity provider made for other services are taken, too: no audience is expected",
                      "set sasl.oauthbearer.expected.audience"});
}

// Why nobody will ever come as whom the rule is for, or from there; empty when somebody may.
std::string why_unmatchable(const client::AclBinding& rule) {
  constexpr std::string_view kUser = "User:";
  constexpr std::string_view kRole = "Role:";
  if (!rule.principal.starts_with(kUser) && !rule.principal.starts_with(kRole)) {
    return fmt::format("\"{}\" is nobody: users are written User:NAME", rule.principal);
  }
  if (rule.host.find('/') != std::string::npos)
    return fmt::format("\"{}\" is no address, and networks are not understood", rule.host);
  const bool is_address = rule.host == "*" || rule.host.find(':') != std::string::npos ||
                          rule.host.find_first_not_of("0123456789.") == std::string::npos;
  if (!is_address) return fmt::format("\"{}\" is a name, and rules know addresses", rule.host);
  return {};
}

}  // namespace

void check_listeners(const std::string& about, const Options& options, Findings& findings) {
  const auto warn = [&](std::string what, std::string advice) {
    findings.push_back({Severity::kWarning, about, std::move(what), std::move(advice)});
  };
  const std::string_view listeners = option_of(options, "listeners");
  const std::string_view protocols = option_of(options, "listener.security.protocol.map");
  const bool has_plaintext_sasl = has_listener_of("SASL_PLAINTEXT", listeners, protocols);
  const bool takes_plain = has_word(option_of(options, "sasl.enabled.mechanisms"), "PLAIN");
  if (has_plaintext_sasl && takes_plain) {
    warn("PLAIN over SASL_PLAINTEXT: whoever listens on the network learns the passwords",
         "let that listener speak SASL_SSL, or SCRAM");
  }
  if (has_word(option_of(options, "sasl.enabled.mechanisms"), "OAUTHBEARER"))
    check_tokens(about, options, has_plaintext_sasl, findings);
  const bool has_rules = !option_of(options, "authorizer.class.name").empty();
  const bool authenticates = has_plaintext_sasl || has_listener_of("SASL_SSL", listeners, protocols);
  if (authenticates && !has_rules) {
    warn("users log in, and each of them may everything: there is no authorizer",
         "set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer and super.users");
  }
  if (has_rules && has_word(option_of(options, "super.users"), "User:ANONYMOUS")) {
    warn("super.users has User:ANONYMOUS: who comes by a listener that asks nobody may everything",
         "take it out, and let the other nodes log in");
  }
  if (has_rules && option_of(options, "allow.everyone.if.no.acl.found") == "true") {
    warn("allow.everyone.if.no.acl.found=true: what no rule names is everybody's", "set it to false once the rules are there");
  }
  for (const std::string_view listener : {"weir.http.listener", "weir.postgres.listener"}) {
    std::string_view address = option_of(options, listener);
    if (address.starts_with("https://") || address.empty()) continue;
    if (address.starts_with("http://")) address.remove_prefix(std::string_view("http://").size());
    const std::string_view host = address.substr(0, address.rfind(':'));
    if (!has_rules && !authenticates && !node::is_loopback(host)) {
      warn(fmt::format("{}={} is reachable from other machines and asks nobody who they are", listener, address),
           "bind it to localhost, or let clients log in: docs/security.md");
    }
  }
}

void check_certificate(const std::string& about, TimestampMs expiry, TimestampMs now, Findings& findings) {
  const int64_t days = (expiry - now) / kDayMs;
  if (days >= kCertificateDaysMin) {
    findings.push_back({Severity::kOk, about, fmt::format("its certificate lasts {} days", days), ""});
    return;
  }
  findings.push_back({Severity::kWarning, about, fmt::format("its certificate ends in {} days: then nobody can connect", days),
                      "put a new one in the place of ssl.keystore.location, or weir cert import one; the log of a node that "
                      "makes its own says why it did not"});
}

void check_audit(const std::string& about, const Options& options, const client::Topic* log, const std::set<BrokerId>& full,
                 Findings& findings) {
  if (option_of(options, "weir.audit.required") != "true") return;
  const auto report_rejecting = [&](std::string why, std::string advice) {
    findings.push_back(
        {Severity::kError, about, fmt::format("refuses changes, as weir.audit.required=true says: {}", why), std::move(advice)});
  };
  if (log != nullptr && !log->partitions.empty()) {
    const client::Partition& only = log->partitions.front();
    const std::string min_isr(option_of(options, "min.insync.replicas"));
    if (only.leader == kNoBroker) {
      return report_rejecting("the audit log has no leader", "start the brokers that hold __weir_audit");
    }
    if (full.contains(only.leader)) {
      return report_rejecting(fmt::format("the disk of broker {}, which leads the audit log, takes no records", only.leader),
                              "free space there");
    }
    if (only.isr.size() < std::strtoull(min_isr.c_str(), nullptr, 10)) {
      return report_rejecting(fmt::format("{} of {} copies of the audit log are in step", only.isr.size(), only.replicas.size()),
                              "start the brokers that hold __weir_audit");
    }
  }
  findings.push_back({Severity::kOk, about, "makes no change that the audit log does not have", ""});
}

void check_acls(const std::vector<client::AclBinding>& rules, Findings& findings) {
  size_t found = 0;
  for (const client::AclBinding& rule : rules) {
    const std::string why = why_unmatchable(rule);
    if (why.empty()) continue;
    if (++found > kRulesNamedMax) continue;
    const std::string text = text_of(rule);  // begins with allow or deny
    findings.push_back({Severity::kWarning, "access rules", fmt::format("\"{}\" never holds: {}", text, why),
                        fmt::format("weir acl remove{}", text.substr(text.find(' ')))});
  }
  if (found > kRulesNamedMax) {
    findings.push_back({Severity::kWarning, "access rules", fmt::format("{} more never hold", found - kRulesNamedMax), ""});
  }
  if (found == 0 && !rules.empty()) {
    findings.push_back({Severity::kOk, "access rules", fmt::format("each of {} can hold", rules.size()), ""});
  }
}

}  // namespace weir::cli
