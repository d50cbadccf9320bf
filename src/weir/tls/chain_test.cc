#include "weir/tls/chain.h"

#include "weir/tls/certificate_info.h"
#include "weir/tls/fixture_test.h"

namespace weir::tls {
namespace {

using runtime::SimNode;
using runtime::SimWorld;
using runtime::TaskGroup;
using testing::ElementsAre;
using testing::HasSubstr;

// Accepts one connection, reads until it ends, and reports the number of bytes.
Task<void> take_one(runtime::Listener* listener, std::string* heard) {
  auto stream = co_await listener->accept();
  EXPECT_TRUE(stream);
  *heard = co_await read_text(stream->get());
}

// Property: fetching a server's chain returns all of it, whoever signed it, and sends no application data. Fails if the chain is
// verified first, so that an unknown CA could not be shown to the user, or data follows the handshake.
TEST(TlsChain, is_fetched_without_verification) {
  SimWorld world(1);
  SimNode& node = world.add_node("localhost");
  const auto body = [](runtime::Environment env) -> Task<void> {
    const TestCa ca("Nobody's");
    const TestTlsNode place = co_await make_place(env, ca.server({"elsewhere"}), ca.client());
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
    const auto later = verify_chain(*chain, TestCa::kFarMs + 1000);
    EXPECT_THAT(later.error().message(), HasSubstr("expired"));
  };
  world.run(node, body(node.environment()));
}

// Property: a port that does not use TLS, or stays silent, causes an error by the deadline. Fails if a mistyped port blocks
// forever.
TEST(TlsChain, fetching_requires_a_tls_server) {
  SimWorld world(1);
  SimNode& node = world.add_node("localhost");
  const auto body = [](runtime::Environment env) -> Task<void> {
    auto listener = co_await env.network.listen({"localhost", 0});
    const runtime::Endpoint at{"localhost", (*listener)->local().port};
    std::string heard;
    TaskGroup group(env.executor);
    group.spawn(&take_one, listener->get(), &heard);  // and closes the connection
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
