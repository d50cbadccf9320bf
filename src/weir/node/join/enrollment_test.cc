// Enrollment of new nodes in a cluster that uses node certificates, on the simulator.
#include "weir/node/join/enrollment.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/node/node_run_test.h"
#include "weir/tls/certificate_authority.h"

namespace weir::node {
namespace {

using runtime::SimNode;
using runtime::SimWorld;
using testing::HasSubstr;

constexpr auto kDay = std::chrono::hours(24);
constexpr TimestampMs kDayMs = 86'400'000;

class LogCapture final : public LogSink {
 public:
  void write(LogLevel, std::string_view, std::string_view line) override { text += std::string(line) + "\n"; }
  std::string text;
};

// The client listener is plaintext, and the controller listener requires certificates.
NodeOptions secure_node(const std::string& host) {
  NodeOptions options = simulated_node(host);
  options.quorum.wants_vote = true;
  options.server.listeners.back().is_encrypted = true;
  options.tls["CONTROLLER"] = {{}, "DEFAULT", {host}};
  options.to_controllers.tls.emplace();
  options.state_dir = "/state";
  return options;
}

Task<auth::Secret> invite_to(runtime::Environment environment, TimestampMs lasts_ms) {
  const auto authority = co_await tls::CertificateAuthority::open(environment, "/state", "n1");
  EXPECT_TRUE(authority) << authority.error().describe();
  const TimestampMs until = environment.clock.wall_ms() + lasts_ms;
  co_return auth::invite((*authority)->secret_for(auth::kJoinMechanism), (*authority)->digest(), until).text();
}

struct TwoMachines {
  TwoMachines() : first(world.add_node("n1")), second(world.add_node("n2")) {
    EXPECT_TRUE(start_node(world, first, secure_node("n1"), first_run)) << first_run.why();
  }
  auth::Secret invitation(TimestampMs lasts_ms = kDayMs) { return world.run(first, invite_to(first.environment(), lasts_ms)); }
  // The second node's log until it is ready, exits, or 30 seconds pass.
  std::string join(const auth::Secret& secret, NodeRun& run) {
    NodeOptions options = secure_node("n2");
    options.join = {{"n1", 9093}};
    options.join_secret = secret;
    runtime::Environment environment = second.environment();
    environment.log = Logger(lines, "");
    second.spawn(&detail::run_node, environment, std::move(options), &run);
    world.run_until_true([&] { return run.ready || run.ended; }, 30s);
    return std::exchange(lines.text, "");
  }

  LogCapture lines;
  NodeRun first_run;
  SimWorld world{1};
  SimNode& first;
  SimNode& second;
};

// Property: a node with an invitation enrolls and needs none to restart. A missing, expired or wrong invitation causes an error.
// Fails if a restart depends on an expired secret, or a node without one starts serving.
TEST(Enrollment, requires_an_invitation_once) {
  TwoMachines two;
  NodeRun nobody;
  two.join({}, nobody);
  EXPECT_THAT(nobody.why(), HasSubstr("needs a secret to join"));
  NodeRun late;
  const auth::Secret old = two.invitation(1000);
  two.world.run_for(2s);
  two.join(old, late);
  EXPECT_THAT(late.why(), HasSubstr("the join secret has expired"));
  NodeRun guest;
  two.join(two.invitation(), guest);
  ASSERT_TRUE(guest.ready) << guest.why();
  EXPECT_EQ(guest.cluster_id, two.first_run.cluster_id);
  ASSERT_TRUE(stop_node(two.world, guest)) << guest.why();
  NodeRun again;
  two.join({}, again);
  EXPECT_TRUE(again.ready) << again.why();
  EXPECT_TRUE(stop_node(two.world, again)) << again.why();
  EXPECT_TRUE(stop_node(two.world, two.first_run)) << two.first_run.why();
}

// Property: a node whose clock is off by days reports a clock problem. Fails if it reports only a lost connection.
TEST(Enrollment, reports_clock_skew) {
  for (const auto& [off, message] :
       {std::pair(-3 * kDay, "check the clocks of both machines"), std::pair(400 * kDay, "expired on")}) {
    TwoMachines two;
    two.world.jump_wall_clock(two.second, off);
    NodeRun run;
    EXPECT_THAT(two.join(two.invitation(), run), HasSubstr(message));
    EXPECT_FALSE(run.ready);
  }
}

}  // namespace
}  // namespace weir::node
