// Tests the engine's options as values. Nothing listens.
#include <string>
#include <string_view>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/connect/owner_access.h"
#include "weir/node/config.h"

namespace weir::node {
namespace {

connect::AccessOptions connector_access_with(std::string_view properties) {
  ConfigInput input;
  input.file = ConfigFile{"server.properties", std::string(properties)};
  input.default_data_dir = "/data";
  input.working_dir = "/work";
  input.host_name = "box";
  input.is_insecure = true;
  const auto configuration = configure(input);
  EXPECT_TRUE(configuration.has_value()) << (configuration ? "" : configuration.error().front());
  return configuration ? configuration->options.engine.connector_access : connect::AccessOptions();
}

// Property: the owner may name any path and variable only while no listener is open to other machines, and a list always
// applies. Fails if a listener is overlooked.
TEST(EngineConfig, connector_access) {
  EXPECT_THAT(connector_access_with("").data_paths, testing::ElementsAre(connect::kOwnersChoice));
  EXPECT_THAT(connector_access_with("weir.connectors.paths=logs,/srv").data_paths, testing::ElementsAre("/work/logs", "/srv"));
  for (const std::string_view listener : {"weir.http.listener=0.0.0.0:8080", "weir.postgres.listener=0.0.0.0:5433"}) {
    const connect::AccessOptions access = connector_access_with(listener);
    EXPECT_TRUE(access.data_paths.empty() && access.secret_paths.empty() && access.secret_variables.empty()) << listener;
  }
}

}  // namespace
}  // namespace weir::node
