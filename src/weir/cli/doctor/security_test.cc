#include "weir/cli/doctor/security.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/cli/doctor/served_certificate.h"

namespace weir::cli {
namespace {

using testing::HasSubstr;

std::vector<std::string> warnings_of(const Findings& findings) {
  std::vector<std::string> texts;
  for (const Finding& one : findings) {
    if (one.severity == Severity::kWarning) texts.push_back(one.what);
  }
  return texts;
}

std::vector<std::string> warnings_about(const Options& options) {
  Findings findings;
  check_listeners("broker 1", options, findings);
  return warnings_of(findings);
}

// Property: each insecure configuration gets a warning, and a secure one gets none. Fails if unencrypted passwords go unreported,
// or a word matches inside another word.
TEST(DoctorSecurity, insecure_listeners) {
  constexpr const char* kAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
  constexpr const char* kMap = "SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT";  // the default
  const Options sound{{"listeners", "SASL_SSL://:9092"},      {"listener.security.protocol.map", kMap},
                      {"authorizer.class.name", kAuthorizer}, {"super.users", "User:admin"},
                      {"sasl.enabled.mechanisms", "PLAIN"},   {"weir.http.listener", "0.0.0.0:8080"}};
  EXPECT_THAT(warnings_about(sound), testing::IsEmpty());
  Options changed = sound;
  changed["listeners"] = "SASL_PLAINTEXT://:9092";
  EXPECT_THAT(warnings_about(changed), testing::ElementsAre(HasSubstr("sends passwords unencrypted")));
  changed["sasl.enabled.mechanisms"] = "SCRAM-SHA-256";
  EXPECT_THAT(warnings_about(changed), testing::IsEmpty());
  changed["sasl.enabled.mechanisms"] = "OAUTHBEARER";
  EXPECT_THAT(warnings_about(changed),
              testing::ElementsAre(HasSubstr("sends tokens unencrypted"), HasSubstr("no token audience")));
  changed["listeners"] = "SASL_SSL://:9092";
  changed["listener.name.sasl_ssl.oauthbearer.sasl.oauthbearer.expected.audience"] = "kafka";
  EXPECT_THAT(warnings_about(changed), testing::IsEmpty());
  changed = sound;
  changed["authorizer.class.name"] = "";
  EXPECT_THAT(warnings_about(changed), testing::ElementsAre(HasSubstr("no authorizer")));
  changed = sound;
  changed["super.users"] = "User:admin;User:ANONYMOUS";
  changed["allow.everyone.if.no.acl.found"] = "true";
  EXPECT_THAT(warnings_about(changed), testing::ElementsAre(HasSubstr("ANONYMOUS"), HasSubstr("all users can access")));
  EXPECT_THAT(warnings_about({{"listeners", "PLAINTEXT://localhost:9092"},
                              {"listener.security.protocol.map", kMap},
                              {"weir.http.listener", "0.0.0.0:8080"}}),
              testing::ElementsAre(HasSubstr("weir.http.listener")));
  EXPECT_THAT(warnings_about({{"listeners", "PLAINTEXT://localhost:9092"},
                              {"listener.security.protocol.map", kMap},
                              {"weir.http.public.url", "https://tools.example"}}),
              testing::ElementsAre(HasSubstr("a reverse proxy publishes")));
}

// Property: an expiring certificate is reported while there is time to replace it. Fails if it is reported as OK.
TEST(DoctorSecurity, certificates) {
  constexpr TimestampMs kDay = 86'400'000;
  Findings findings;
  check_certificate("broker 1", 31 * kDay, kDay, findings);
  EXPECT_THAT(warnings_of(findings), testing::IsEmpty());
  check_certificate("broker 1", 30 * kDay, kDay, findings);
  EXPECT_THAT(warnings_of(findings), testing::ElementsAre(HasSubstr("expires in 29 days")));
}

// Property: a broker that requires the audit log gets an error exactly while that log is unwritable. Fails if the doctor does not
// explain why changes are rejected.
TEST(DoctorSecurity, required_audit_log_is_unwritable) {
  const Options options{{"weir.audit.required", "true"}, {"min.insync.replicas", "2"}};
  client::Topic log{.name = "__weir_audit"};
  log.partitions.push_back({.leader = BrokerId(1), .replicas = {BrokerId(1), BrokerId(2)}, .isr = {BrokerId(1), BrokerId(2)}});
  const auto told = [&](const client::Topic* topic, const std::set<BrokerId>& full) {
    Findings findings;
    check_audit("broker 1", options, topic, full, findings);
    return findings.front().severity == Severity::kError ? findings.front().what : "";
  };
  EXPECT_EQ(told(nullptr, {}), "");
  EXPECT_EQ(told(&log, {BrokerId(2)}), "");
  EXPECT_THAT(told(&log, {BrokerId(1)}), HasSubstr("is full"));
  log.partitions.front().isr.pop_back();
  EXPECT_THAT(told(&log, {}), HasSubstr("1 of 2 replicas"));
  log.partitions.front().leader = kNoBroker;
  EXPECT_THAT(told(&log, {}), HasSubstr("no leader"));
  Findings none;
  check_audit("broker 1", {}, &log, {}, none);
  EXPECT_TRUE(none.empty());
}

// Property: ACLs that can never match are reported. Fails if one is missed, or a valid one is reported.
TEST(DoctorSecurity, acls_that_never_match) {
  const auto rule = [](std::string principal, std::string host) {
    return client::AclBinding{2, "orders", 3, std::move(principal), std::move(host), 3, 3};
  };
  Findings findings;
  check_acls({rule("User:alice", "*"), rule("User:*", "10.0.0.1"), rule("User:alice", "0:0:0:0:0:0:0:1")}, findings);
  EXPECT_THAT(warnings_of(findings), testing::IsEmpty());
  check_acls({rule("user:alice", "*"), rule("Group:x", "*"), rule("User:alice", "10.0.0.0/33"), rule("User:alice", "box")},
             findings);
  EXPECT_EQ(warnings_of(findings).size(), 4u);
  check_acls({rule("User:alice", "10.0.0.0/8")}, findings);
  check_acl_ranges({rule("User:alice", "10.0.0.0/8")}, 32, findings);
  EXPECT_EQ(warnings_of(findings).size(), 4u);
  check_acl_ranges({rule("User:alice", "10.0.0.0/8")}, 31, findings);
  EXPECT_EQ(warnings_of(findings).size(), 5u);
  check_acls({rule("User:a b", " 10.0.0.1")}, findings);
  EXPECT_EQ(findings.back().advice, "weir acl remove 'a b' Read topic orders --host ' 10.0.0.1'");
}

// Property: the certificate is checked on a TLS client listener, whatever its name. Fails if the owner, who connects through a
// Unix socket, is not warned of its expiry.
TEST(DoctorSecurity, finds_the_tls_client_listener) {
  const auto address = [](std::string listeners, std::string protocols) {
    const auto found = tls_listener_address(
        {{"advertised.listeners", std::move(listeners)}, {"listener.security.protocol.map", std::move(protocols)}});
    return found ? found->text() : "none";
  };
  EXPECT_EQ(address("PLAINTEXT://a:1,OUT://b:2,OWNER:///run/owner.sock", "OUT:SASL_SSL,PLAINTEXT:PLAINTEXT"), "b:2");
  EXPECT_EQ(address("SSL://a:1", ""), "a:1");
  EXPECT_EQ(address("OUT://b:2", "ABOUT:SSL,OUT:SASL_PLAINTEXT"), "none");
  EXPECT_EQ(address("", ""), "none");
}

}  // namespace
}  // namespace weir::cli
