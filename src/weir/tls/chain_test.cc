#include "weir/tls/chain.h"

#include "weir/tls/certificate_info.h"
#include "weir/tls/fixture_test.h"

namespace weir::tls {
namespace {

using runtime::SimNode;
using runtime::SimWorld;
using runtime::Task;
using runtime::TaskGroup;
using testing::ElementsAre;
using testing::HasSubstr;

// Takes one connection, and whatever comes by it until it ends; says how much that was.
Task<void> take_one(runtime::Listener* listener, std::string* heard) {
  auto stream = co_await listener->accept();
  EXPECT_TRUE(stream);
  *heard = co_await hear_text(stream->get());
}

// Property: whoever looks at a server gets its whole chain, whoever signed it, and tells the server nothing. Fails when a look
// verifies first, so that nobody could be asked about an authority, or when something is sent behind the handshake.
TEST(TlsChain, is_shown_to_strangers) {
  SimWorld world(1);
  SimNode& node = world.add_node("localhost");
  const auto body = [](runtime::Environment env) -> Task<void> {
    const TestAuthority ca("Nobody's");
    const TestPlace place = co_await make_place(env, ca.server({"elsewhere"}), ca.client());
    auto listener = co_await place.network->listen({"localhost", 0});
    std::string heard;
    TaskGroup group(env.executor);
    group.spawn(&take_one, listener->get(), &heard);
    const auto chain =
        co_await fetch_server_chain(env, {"localhost", (*listener)->local().port}, Deadline::at(env.executor.now() + 5s));
    (void)co_await group.join();
    EXPECT_TRUE(chain) << chain.error().describe();
    if (!chain) co_return;
    EXPECT_EQ(chain->size(), 2u);
    EXPECT_THAT(certificate_info(chain->front())->names, ElementsAre("elsewhere"));
    EXPECT_EQ(certificate_info(chain->back())->subject, "CN=Nobody's");
    EXPECT_TRUE(heard.empty() || heard.starts_with("error")) << heard;

    const auto judged = verify_chain(*chain, env.clock.wall_ms());
    EXPECT_TRUE(judged);
    EXPECT_FALSE(judged->is_system_trusted);
    const auto alone = verify_chain({chain->front()}, env.clock.wall_ms());
    EXPECT_FALSE(alone);
    const auto later = verify_chain(*chain, TestAuthority::kFarMs + 1000);
    EXPECT_THAT(later.error().message(), HasSubstr("expired"));
  };
  world.run(node, body(node.environment()));
}

// Property: a port that speaks no TLS, or says nothing, is an error that comes in time. Fails when somebody who mistyped a port
// waits for ever.
TEST(TlsChain, needs_a_server_that_speaks_tls) {
  SimWorld world(1);
  SimNode& node = world.add_node("localhost");
  const auto body = [](runtime::Environment env) -> Task<void> {
    auto listener = co_await env.network.listen({"localhost", 0});
    const runtime::Endpoint at{"localhost", (*listener)->local().port};
    std::string heard;
    TaskGroup group(env.executor);
    group.spawn(&take_one, listener->get(), &heard);  // and hangs up
    const auto other = co_await fetch_server_chain(env, at, Deadline::at(env.executor.now() + 5s));
    (void)co_await group.join();
    EXPECT_EQ(other.error().code(), ErrorCode::kUnsupportedFeature);
    const auto silent = co_await fetch_server_chain(env, at, Deadline::at(env.executor.now() + 5s));
    EXPECT_EQ(silent.error().code(), ErrorCode::kDeadlineExceeded);
  };
  world.run(node, body(node.environment()));
}

}  // namespace
}  // namespace weir::tls
