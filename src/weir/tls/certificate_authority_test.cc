#include "weir/tls/certificate_authority.h"

#include <sys/stat.h>

#include "weir/runtime/conformance_test.h"
#include "weir/tls/certificate.h"
#include "weir/tls/fixture_test.h"

namespace weir::tls {
namespace {

using runtime::SimNode;
using runtime::SimWorld;
using runtime::TaskGroup;

const std::vector<std::string> kHostNames = {"localhost", "127.0.0.1"};

class TlsCa : public runtime::Conformance {};
INSTANTIATE_TEST_SUITE_P(Seams, TlsCa, runtime::conformance_places(), runtime::conformance_name);

Task<std::string> greet(runtime::Environment env, Settings server, Settings client, std::string host) {
  TestTlsNode place = co_await make_place(env, std::move(server), std::move(client));
  TestConnection ends = co_await connect_ends(place, std::move(host));
  TaskGroup group(env.executor);
  group.spawn([](runtime::Stream* stream) -> Task<void> { (void)co_await send_text(stream, "hello"); }, ends.client.get());
  std::string heard = co_await read_text(ends.server.get());
  (void)co_await group.join();
  co_return heard;
}

// Property: a node without certificates issues its own, which clients that trust its CA accept. The files survive a restart and
// are unreadable to other users. Fails if a restart creates a new CA, which every client would have to trust again.
TEST_P(TlsCa, is_created_once_and_reused) {
  run([](runtime::Environment env, std::string dir) -> Task<void> {
    auto first = co_await CertificateAuthority::open(env, dir + "/state", "kafka1");
    EXPECT_TRUE(first) << first.error().describe();
    const Result<bool> made = co_await (*first)->renew(kHostNames);
    EXPECT_TRUE(made.value_or(false));
    const std::string heard = co_await greet(env, (*first)->server(), (*first)->client(), "127.0.0.1");
    EXPECT_EQ(heard, "hello");

    auto second = co_await CertificateAuthority::open(env, dir + "/state", "kafka1");
    EXPECT_EQ((*second)->fingerprint(), (*first)->fingerprint());
    EXPECT_EQ((*second)->fingerprint().size(), 95u);
    const Result<bool> again = co_await (*second)->renew(kHostNames);
    EXPECT_FALSE(again.value_or(true));
    if (!dir.starts_with("/conformance")) {
      for (const char* name : {"/state/authority.pem", "/state/server.pem"}) {
        struct stat about{};
        EXPECT_EQ(::stat((dir + name).c_str(), &about), 0);
        EXPECT_EQ(about.st_mode & 0777, 0600u) << name;
      }
    }
  });
}

Task<bool> renews(CertificateAuthority* ca) {
  const Result<bool> made = co_await ca->renew(kHostNames);
  EXPECT_TRUE(made) << made.error().describe();
  co_return made.value_or(false);
}

// Property: the server certificate is reissued after 60 of its 90 days, when a name is missing and when it is corrupt. A corrupt
// CA is reported and not replaced. Fails if a node's certificate expires.
TEST(TlsRenewal, renews_before_expiry_and_for_new_names) {
  SimWorld world(1);
  SimNode& node = world.add_node("localhost");
  const auto body = [](runtime::Environment env, SimWorld* world, SimNode* node) -> Task<void> {
    const auto ca = co_await CertificateAuthority::open(env, "/state", "kafka1");
    const bool at_first = co_await renews(ca->get());
    EXPECT_TRUE(at_first);
    world->jump_wall_clock(*node, 59 * 24 * 60min);
    const bool early = co_await renews(ca->get());
    EXPECT_FALSE(early);
    world->jump_wall_clock(*node, 24 * 60min);
    const bool in_time = co_await renews(ca->get());
    EXPECT_TRUE(in_time);
    const Result<bool> for_names = co_await (*ca)->renew({"localhost", "kafka1.corp"});
    EXPECT_TRUE(for_names.value_or(false));
    (void)co_await runtime::write_file_atomically(env.disk, "/state/server.pem", to_bytes("half of"));
    const bool damaged = co_await renews(ca->get());
    EXPECT_TRUE(damaged);
    (void)co_await runtime::write_file_atomically(env.disk, "/state/authority.pem", to_bytes("half of"));
    const auto reopened = co_await CertificateAuthority::open(env, "/state", "kafka1");
    EXPECT_FALSE(reopened);
    EXPECT_THAT(reopened.error().message(), testing::HasSubstr("/state/authority.pem"));
  };
  world.run(node, body(node.environment(), &world, &node));
}

// How a server classifies a client, or the error message.
Task<std::string> greet(runtime::Environment env, Settings server, Settings client) {
  TestTlsNode place = co_await make_place(env, std::move(server), std::move(client));
  TestConnection ends = co_await connect_ends(place);
  TaskGroup group(env.executor);
  group.spawn([](runtime::Stream* stream) -> Task<void> { (void)co_await send_text(stream, "hello"); }, ends.client.get());
  const std::string heard = co_await read_text(ends.server.get());
  (void)co_await group.join();
  if (heard != "hello") co_return heard;
  co_return is_node_certificate(ends.server->peer_certificate()) ? "a node" : "not a node";
}

// Property: a node with a copy of the CA issues certificates that the first node recognizes as a node's. A client with no
// certificate, a client certificate of the same CA, or a node certificate of another CA is accepted as an ordinary client. Fails
// if a name in a certificate is enough to be a node.
TEST(TlsNodes, authenticate_each_other) {
  SimWorld world(1);
  SimNode& node = world.add_node("localhost");
  const auto body = [](runtime::Environment env) -> Task<void> {
    const auto first = co_await CertificateAuthority::open(env, "/n1", "n1");
    (void)co_await (*first)->renew(kHostNames);
    const Result<Bytes> authority = co_await runtime::read_file(env.disk, "/n1/authority.pem", kStoreBytesMax);
    (void)co_await env.disk.create_directories("/n2");
    (void)co_await runtime::write_file_atomically(env.disk, "/n2/authority.pem", authority.value_or(Bytes()));
    const auto second = co_await CertificateAuthority::open(env, "/n2", "n2");
    (void)co_await (*second)->renew({"n2"});
    EXPECT_EQ((*second)->fingerprint(), (*first)->fingerprint());
    EXPECT_EQ((*second)->secret_for("a"), (*first)->secret_for("a"));
    EXPECT_NE((*second)->secret_for("b"), (*first)->secret_for("a"));
    const auto other = co_await CertificateAuthority::open(env, "/other", "n1");
    (void)co_await (*other)->renew(kHostNames);

    const Settings server = (*first)->node_server();
    const std::string as_node = co_await greet(env, server, (*second)->node());
    EXPECT_EQ(as_node, "a node");
    const std::string without = co_await greet(env, server, (*first)->client());
    EXPECT_EQ(without, "not a node");
    Settings client = (*first)->client();
    client.certificate.text = (*first)->sign("Weir node", {});
    const std::string as_client = co_await greet(env, server, client);
    EXPECT_EQ(as_client, "not a node");
    Settings stranger = (*other)->node();
    stranger.trusted = (*first)->client().trusted;
    const std::string as_stranger = co_await greet(env, server, stranger);
    EXPECT_EQ(as_stranger, "not a node");
  };
  world.run(node, body(node.environment()));
}

// Property: a client that knows only a prefix of the CA's fingerprint trusts that CA's servers and no others, whatever their
// certificates claim. Fails if a chain with another root is accepted.
TEST(TlsNodes, trust_a_ca_by_its_fingerprint) {
  SimWorld world(1);
  SimNode& node = world.add_node("localhost");
  const auto body = [](runtime::Environment env) -> Task<void> {
    const auto ours = co_await CertificateAuthority::open(env, "/n1", "n1");
    (void)co_await (*ours)->renew(kHostNames);
    const auto other = co_await CertificateAuthority::open(env, "/other", "n1");
    (void)co_await (*other)->renew(kHostNames);
    const Settings knows{.pinned = std::string(as_text((*ours)->digest()).substr(0, kPinBytes))};
    const std::string right = co_await greet(env, (*ours)->node_server(), knows);
    EXPECT_EQ(right, "not a node");
    const std::string wrong = co_await greet(env, (*other)->node_server(), knows);
    EXPECT_THAT(wrong, testing::HasSubstr("error"));
  };
  world.run(node, body(node.environment()));
}

// Property: a power failure at any moment leaves a readable CA or none, and never a different one than clients were given. Fails
// if the file is written in place.
TEST(TlsRenewal, survives_power_failures) {
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE(seed);
    SimWorld world(seed);
    SimNode& node = world.add_node("localhost");
    std::string reported;
    const auto life = [](runtime::Environment env, std::string* reported) -> Task<void> {
      const auto ca = co_await CertificateAuthority::open(env, "/state", "kafka1");
      EXPECT_TRUE(ca) << ca.error().describe();
      if (!ca) co_return;
      if (!reported->empty()) EXPECT_EQ((*ca)->fingerprint(), *reported);
      *reported = (*ca)->fingerprint();
      const Result<bool> made = co_await (*ca)->renew(kHostNames);
      EXPECT_TRUE(made) << made.error().describe();
    };
    world.at(Duration(static_cast<int64_t>(seed) * 50'000), [&] { world.power_cycle(node); });
    (void)world.try_run(node, life(node.environment(), &reported));
    world.run_for(1s);
    world.run(node, life(node.environment(), &reported));
  }
}

}  // namespace
}  // namespace weir::tls
