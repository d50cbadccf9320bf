#include "weir/tls/rotation.h"

#include <string>
#include <utility>

#include "weir/tls/fixture_test.h"
#include "weir/tls/material.h"
#include "weir/tls/options.h"

namespace weir::tls {
namespace {

// The error message of a rotation between inline stores, or "" if it is allowed.
std::string rotation_error(const Settings& from, const Settings& to, RotationRules rules) {
  const auto material = [](const Settings& one) {
    return Material{.certificate = to_bytes(one.certificate.text), .trusted = to_bytes(one.trusted.text)};
  };
  const Result<void> checked = check_rotation(from, material(from), to, material(to), rules, 10 * kTestDayMs);
  return checked ? "" : checked.error().message();
}

// Property: a certificate keeps its subject and host names unless the rules allow a change, or it has expired. Fails if a
// rotation can change the broker's principal or break host name verification.
TEST(Rotation, keeps_the_subject_and_names) {
  const TestCa ca;
  const auto issued = [&](std::string subject, std::vector<std::string> names, int64_t not_after = TestCa::kFarMs) {
    const Request request{.common_name = std::move(subject), .names = std::move(names), .not_before = 0, .not_after = not_after};
    return Settings{.certificate = {.text = ca.identity(request)}};
  };
  const Settings old = issued("a", {"h1"});
  EXPECT_EQ(rotation_error(old, issued("a", {"h2", "h1"}), {}), "");
  EXPECT_THAT(rotation_error(old, issued("b", {"h1"}), {}), testing::HasSubstr("ssl.allow.dn.changes"));
  EXPECT_THAT(rotation_error(old, issued("a", {"h2"}), {}), testing::HasSubstr("ssl.allow.san.changes"));
  EXPECT_EQ(rotation_error(old, issued("b", {"h2"}), {.allows_subject_change = true, .allows_name_removal = true}), "");
  EXPECT_THAT(rotation_error(old, issued("a", {"h1"}, kTestDayMs), {}), testing::HasSubstr("expired"));
  EXPECT_EQ(rotation_error(issued("a", {"h1"}, kTestDayMs), issued("b", {"h2"}), {}), "");
}

// Property: nodes can move to another CA only in the order trust both, replace the certificate, trust one. Fails if a single
// update can disconnect a node from the others.
TEST(Rotation, keeps_the_trust_between_nodes) {
  const TestCa first("first");
  const TestCa second("second");
  const auto node = [](const TestCa& issuer, std::string trusted) {
    return Settings{.certificate = issuer.server().certificate, .trusted = {.text = std::move(trusted)}};
  };
  const RotationRules rules{.is_between_nodes = true};
  const std::string both = first.pem() + second.pem();
  EXPECT_THAT(rotation_error(node(first, first.pem()), node(second, both), rules), testing::HasSubstr("would not trust"));
  EXPECT_THAT(rotation_error(node(first, both), node(second, second.pem()), rules), testing::HasSubstr("does not trust"));
  EXPECT_EQ(rotation_error(node(first, first.pem()), node(first, both), rules), "");
  EXPECT_EQ(rotation_error(node(first, both), node(second, both), rules), "");
  EXPECT_EQ(rotation_error(node(second, both), node(second, second.pem()), rules), "");
  EXPECT_EQ(rotation_error(node(first, first.pem()), node(second, second.pem()), {}), "");
}

// Property: dynamic options replace only what they name, and a store cannot have two sources. Fails if a rotation resets client
// authentication, or an inline certificate is ignored because a file is set.
TEST(Rotation, options_replace_only_what_they_name) {
  const Settings configured{.certificate = {.file = "/old", .password = "p"}, .client_certificate = ClientCertificate::kRequired};
  const Result<Settings> changed =
      with_options(configured, {{"ssl.keystore.location", "/new"}, {"ssl.enabled.protocols", "TLSv1.3"}});
  ASSERT_TRUE(changed.has_value());
  EXPECT_EQ(changed->certificate.file, "/new");
  EXPECT_EQ(changed->certificate.password, "p");
  EXPECT_EQ(changed->min_version, Version::k13);
  EXPECT_EQ(changed->client_certificate, ClientCertificate::kRequired);
  EXPECT_FALSE(with_options(configured, {{"ssl.keystore.certificate.chain", "x"}}).has_value());
}

}  // namespace
}  // namespace weir::tls
