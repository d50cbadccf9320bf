#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/node/config.h"

namespace weir::node {
namespace {

std::expected<Configuration, Problems> configure_services(std::string properties) {
  ConfigInput input;
  input.file = ConfigFile{"server.properties", std::move(properties)};
  input.default_data_dir = "/data";
  input.working_dir = "/";
  input.host_name = "box";
  return configure(input);
}

// Property: the proxy options are applied, and risky combinations get a warning. Fails if a node is published without
// authentication or client addresses in silence, or a plain listener behind a trusted proxy is reported as unusable.
TEST(ServiceListeners, proxy_options_are_applied) {
  const auto warns = [](const char* text) { return testing::Contains(testing::HasSubstr(text)); };
  const std::string secure = "listeners=SASL_SSL://10.0.0.1:9092\nweir.http.public.url=https://tools.example/weir\n";
  const Configuration proxied =
      configure_services(secure + "weir.http.listener=http://10.0.0.1:8080\nweir.http.trusted.proxies=10.1.0.0/16, ::1\n")
          .value();
  const http::ProxyOptions proxy = proxied.options.http.value_or(HttpOptions()).proxy;
  EXPECT_EQ(proxy.url.value_or(http::PublicUrl()).path, "/weir");
  EXPECT_EQ(proxy.trusted.size(), 2u);
  EXPECT_THAT(proxied.warnings, testing::Not(warns("without TLS")));
  EXPECT_THAT(configure_services(secure).value().warnings, warns("set weir.http.trusted.proxies"));
  const std::string published = "weir.http.public.url=http://a\n";
  const DoorSecurity doors = configure_services(published).value().options.doors;
  EXPECT_TRUE(doors.requires_token && doors.is_reachable && !doors.token.rules.exempts_other_accounts);
  EXPECT_THAT(configure_services(published + "weir.access.token.required=false\n").value().warnings,
              warns("does not require authentication"));
}

// Property: an unusable proxy option prevents startup. Fails if a mistyped range or a base path that hides the node's own paths
// is accepted.
TEST(ServiceListeners, invalid_proxy_options_are_rejected) {
  const auto problem = [](const char* properties) {
    const auto configuration = configure_services(properties);
    return configuration ? "accepted" : configuration.error().front();
  };
  EXPECT_THAT(problem("weir.http.public.url=http://a/sql\n"), testing::HasSubstr("one of the node's own paths"));
  EXPECT_THAT(problem("weir.http.public.url=/weir\n"), testing::HasSubstr("expected http[s]://"));
  EXPECT_THAT(problem("weir.http.trusted.proxies=10.0.0.0/33\n"), testing::HasSubstr("CIDR range"));
}

// Property: the registry listener is off by default, uses TLS when it needs logins from other machines, and requires the HTTP
// listener. Fails if it would accept passwords in clear text, or is ignored in silence.
TEST(ServiceListeners, registry_listener_is_optional_and_secured) {
  EXPECT_FALSE(configure_services("").value().options.registry);
  const std::string listener = "weir.registry.listener=10.0.0.1:8081\n";
  const Configuration secure = configure_services("listeners=SASL_SSL://10.0.0.1:9092\n" + listener).value();
  EXPECT_TRUE(secure.options.registry.value().is_encrypted);
  EXPECT_TRUE(secure.options.doors.tls);
  EXPECT_THAT(configure_services(listener).value().warnings, testing::Contains(testing::HasSubstr("schema registry")));
  EXPECT_FALSE(configure_services("weir.http.listener=\n" + listener));
}

}  // namespace
}  // namespace weir::node
