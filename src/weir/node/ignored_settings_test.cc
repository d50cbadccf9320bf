// An audit of the options in a configuration file: what has no effect starts the node and is reported.
#include "weir/node/ignored_settings.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/metadata/dynamic_options.h"

namespace weir::node {
namespace {

Configuration audited_file(std::string text) {
  ConfigInput input;
  input.file = ConfigFile{"server.properties", std::move(text)};
  input.default_data_dir = "/data";
  input.working_dir = "/";
  auto configuration = configure(input);
  EXPECT_TRUE(configuration.has_value()) << (configuration ? "" : configuration.error().front());
  return configuration ? std::move(*configuration) : Configuration();
}

// A valid value that differs from the default; empty if none is found.
std::string other_value_of(const metadata::ConfigOption& option) {
  for (const std::string_view value : {"7", "1", "8388608", "0.25", "true", "false", "ES256", "requested"}) {
    if (value != option.default_value && metadata::parse_value(option, value)) return std::string(value);
  }
  return {};
}

// Property: each option without effect is logged, and those about security are warnings. Fails if such an option stops the node,
// is dropped silently, or is classified as tuning.
TEST(IgnoredSettings, reports_each_option_without_effect) {
  for (const metadata::ConfigOption& option : metadata::options_of(metadata::ConfigScope::kBroker)) {
    if (metadata::status_of(option.effect) != metadata::ConfigStatus::kAccepted) continue;
    const std::string value = other_value_of(option);
    ASSERT_NE(value, "") << option.name;
    const Configuration chosen = audited_file(fmt::format("{}={}\n", option.name, value));
    const bool is_harmless = metadata::is_harmless_to_ignore(option);
    EXPECT_THAT(is_harmless ? chosen.notes : chosen.warnings, testing::Contains(testing::HasSubstr(option.name)));
    const bool is_security = option.name.starts_with("ssl.") || option.name.starts_with("sasl.") || option.name.contains("secur");
    EXPECT_FALSE(is_security && is_harmless) << option.name;
  }
}

// Property: any option for a listener that does not exist, or that has neither TLS nor SASL, causes a warning. Fails if a
// misspelled prefix silently leaves a listener without client authentication.
TEST(IgnoredSettings, reports_each_option_for_the_wrong_listener) {
  for (const metadata::ConfigOption& option : metadata::options_of(metadata::ConfigScope::kBroker)) {
    for (const std::string_view listener : {"nosuch", "plaintext", "PLAINTEXT", "plaintext.plain"}) {
      const std::string key = fmt::format("listener.name.{}.{}", listener, option.name);
      const Configuration chosen = audited_file(fmt::format("{}={}\n", key, other_value_of(option)));
      EXPECT_THAT(chosen.warnings, testing::Contains(testing::HasSubstr(key)));
    }
  }
}

// Property: the overrides that a listener uses cause no warning and are applied. Fails if the clock skew is read only globally.
TEST(IgnoredSettings, applies_the_overrides_of_a_listener) {
  const std::string base =
      "listeners=SASL_SSL://localhost:9092\nsasl.enabled.mechanisms=OAUTHBEARER\nsasl.oauthbearer.jwks.endpoint.url=https://id/"
      "keys\nsasl.oauthbearer.expected.issuer=https://id\nsasl.oauthbearer.expected.audience=kafka\n";
  const Configuration chosen = audited_file(base +
                                            "listener.name.sasl_ssl.oauthbearer.sasl.oauthbearer.clock.skew.seconds=5\n"
                                            "listener.name.sasl_ssl.ssl.enabled.protocols=TLSv1.3\n");
  EXPECT_THAT(chosen.warnings, testing::Not(testing::Contains(testing::HasSubstr("is ignored"))));
  EXPECT_EQ(chosen.options.server.listeners.at(0).bearer_rules->clock_skew, 5s);
  EXPECT_THAT(audited_file(base + "listener.name.sasl_ssl.plain.connections.max.reauth.ms=5\n").warnings,
              testing::Contains(testing::HasSubstr("does not enable PLAIN")));
  EXPECT_THAT(
      audited_file("process.roles=broker\ncontroller.quorum.bootstrap.servers=c:9093\ndelete.topic.enable=false\n").warnings,
      testing::Contains(testing::HasSubstr("only controllers apply it")));
  EXPECT_THAT(audited_file("security.inter.broker.protocol=SSL\n").warnings,
              testing::Contains(testing::HasSubstr("through listener PLAINTEXT")));
}

// Property: the heartbeat interval is applied and always fits the session. Fails if a short session fences a healthy broker.
TEST(IgnoredSettings, heartbeats_fit_the_session) {
  EXPECT_EQ(audited_file("\n").options.heartbeat_interval, 500ms);
  EXPECT_EQ(audited_file("broker.heartbeat.interval.ms=2000\n").options.heartbeat_interval, 2s);
  EXPECT_EQ(audited_file("broker.heartbeat.interval.ms=60\nbroker.session.timeout.ms=300\n").options.heartbeat_interval, 60ms);
  EXPECT_EQ(audited_file("broker.session.timeout.ms=400\n").options.heartbeat_interval, 100ms);
  const Configuration too_long = audited_file("broker.heartbeat.interval.ms=10000\n");
  EXPECT_EQ(too_long.options.heartbeat_interval, 500ms);
  EXPECT_THAT(too_long.warnings, testing::ElementsAre(testing::HasSubstr("broker.session.timeout.ms")));
}

}  // namespace
}  // namespace weir::node
