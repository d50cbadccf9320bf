#include "weir/oauth/options.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::oauth {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr const char* kModule = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required ";

Options with_jaas(const std::string& more, Options options = {{"sasl.oauthbearer.token.endpoint.url", "https://id.corp/token"}}) {
  options["sasl.jaas.config"] = kModule + more + ";";
  return options;
}

std::string trouble_with(const Options& options) {
  const auto identity = identity_of(options);
  return identity ? "" : std::string(identity.error().message());
}

// Property: the options of Kafka's clients are accepted, both the older login module options and the newer ones. Fails if a
// client.properties that works for Java does not work for Weir.
TEST(BearerOptions, accept_kafkas_client_options) {
  EXPECT_EQ(trouble_with(with_jaas(R"(clientId="job" clientSecret="s" scope="kafka")")), "");
  EXPECT_EQ(trouble_with({{"sasl.oauthbearer.token.endpoint.url", "http://id/token"},
                          {"sasl.oauthbearer.client.credentials.client.id", "job"},
                          {"sasl.oauthbearer.client.credentials.client.secret", "s"},
                          {"sasl.login.retry.backoff.ms", "50"}}),
            "");
  EXPECT_EQ(trouble_with({{"sasl.oauthbearer.token.endpoint.url", "file:///run/secrets/token"}}), "");
  const auto extended = identity_of(with_jaas(R"(clientId="job" clientSecret="s" extension_logicalCluster="lkc-1")"));
  ASSERT_TRUE(extended.has_value());
  EXPECT_EQ((*extended)->extensions, "logicalCluster=lkc-1\x01");
}

// Property: an unusable configuration is reported immediately, naming the option but no secret. Fails if the user has to guess,
// or a secret is printed.
TEST(BearerOptions, errors_name_the_option) {
  EXPECT_THAT(trouble_with(with_jaas("", {})), HasSubstr("sasl.oauthbearer.token.endpoint.url"));
  EXPECT_THAT(trouble_with(with_jaas("")), HasSubstr("sasl.oauthbearer.client.credentials.client.id"));
  EXPECT_THAT(trouble_with(with_jaas("clientId=job")), HasSubstr("sasl.oauthbearer.client.credentials.client.secret"));
  EXPECT_THAT(trouble_with({{"sasl.oauthbearer.token.endpoint.url", "id.corp/token"}}),
              HasSubstr("expected an https, http or file URL"));
  EXPECT_THAT(trouble_with(with_jaas("", {{"sasl.login.callback.handler.class", "software.amazon.msk.auth.iam.X"}})),
              HasSubstr("Java class software.amazon.msk.auth.iam.X is not supported"));
  for (const char* wrong : {R"(extension_auth="x")", R"(extension_a1="x")", "extension_a=\"x\x01y\"", R"(extension_a="")"}) {
    EXPECT_THAT(trouble_with(with_jaas(std::string(R"(clientId="job" clientSecret="hush" )") + wrong)),
                testing::AllOf(HasSubstr("extension_"), Not(HasSubstr("hush"))))
        << wrong;
  }
  Options slow = with_jaas(R"(clientId="job" clientSecret="hush")");
  slow["sasl.login.read.timeout.ms"] = "soon";
  EXPECT_THAT(trouble_with(slow), HasSubstr("\"soon\" for sasl.login.read.timeout.ms"));
}

}  // namespace
}  // namespace weir::oauth
