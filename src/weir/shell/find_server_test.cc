#include "weir/shell/find_server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::shell {
namespace {

using testing::ElementsAre;

runtime::ListeningPort port_of(pid_t pid, uint16_t port) { return {.holder = {.pid = pid, .name = "weir"}, .port = port}; }

// Property: likely SQL ports come first: a default port, then the Kafka port plus three. Fails if ports are tried in discovery
// order.
TEST(FindServer, likeliest_ports_first) {
  EXPECT_THAT(likely_ports({port_of(7, 8080), port_of(7, 9092), port_of(7, 9093), port_of(7, 5434)}),
              ElementsAre(5434, 8080, 9092, 9093, 5433));
  EXPECT_THAT(likely_ports({port_of(7, 7000), port_of(7, 7001), port_of(7, 7003), port_of(9, 5433)}),
              ElementsAre(5433, 7003, 7000, 7001));
}

// Property: the offset of three applies only to ports of the same process.
TEST(FindServer, ports_are_compared_within_a_process) {
  EXPECT_THAT(likely_ports({port_of(7, 7000), port_of(9, 7003)}), ElementsAre(7000, 7003, 5433));
}

// Property: the default port is tried if no process is visible.
TEST(FindServer, default_port) { EXPECT_THAT(likely_ports({}), ElementsAre(5433)); }

// Property: the port is optional, and an invalid address is rejected with an example.
TEST(FindServer, addresses) {
  const std::pair<const char*, runtime::Endpoint> cases[] = {
      {"db-1:7003", {"db-1", 7003}}, {"db-1", {"db-1", kSqlPort}}, {"[::1]", {"::1", kSqlPort}}, {"[::1]:7003", {"::1", 7003}}};
  for (const auto& [text, at] : cases) {
    const Result<runtime::Endpoint> parsed = parse_server(text);
    ASSERT_TRUE(parsed) << text;
    EXPECT_EQ(*parsed, at) << text;
  }
  for (const char* text : {"", ":7003", "db-1:", "db-1:x", "db-1:70000", "postgres://db-1:7003"}) {
    const Result<runtime::Endpoint> parsed = parse_server(text);
    ASSERT_FALSE(parsed) << text;
    EXPECT_EQ(parsed.error().code(), ErrorCode::kInvalidArgument);
    EXPECT_NE(parsed.error().message().find("localhost:5433"), std::string::npos);
  }
}

}  // namespace
}  // namespace weir::shell
