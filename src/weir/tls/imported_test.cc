#include "weir/tls/imported.h"

#include "weir/runtime/wait_queue.h"
#include "weir/tls/certificate_authority.h"
#include "weir/tls/certificate_info.h"
#include "weir/tls/chain.h"
#include "weir/tls/fixture_test.h"

namespace weir::tls {
namespace {

using runtime::SimNode;
using runtime::SimWorld;
using runtime::TaskGroup;
using testing::HasSubstr;

Task<void> put_text(runtime::Environment env, std::string path, std::string content) {
  const Result<void> written = co_await runtime::write_file_atomically(env.disk, std::move(path), to_bytes(content));
  EXPECT_TRUE(written);
}

// The error from importing `text` for kafka1.corp, or empty on success.
Task<std::string> import_error(runtime::Environment env, std::string text) {
  co_await put_text(env, "/given.pem", std::move(text));
  const auto done = co_await prepare_import(env, {.certificate = {.file = "/given.pem"}}, "kafka1.corp");
  co_return done ? std::string() : done.error().message();
}

// Property: a certificate that clients could not use is rejected before it is installed, with the reason. Fails if a node
// presents a certificate that is for another host, lacks its key or chain, or has expired.
TEST(TlsImported, is_validated_before_import) {
  SimWorld world(1);
  SimNode& node = world.add_node("localhost");
  const auto body = [](runtime::Environment env) -> Task<void> {
    const TestCa ca;
    const Issued good = ca.sign({.common_name = "a", .names = {"kafka1.corp"}, .not_before = 0, .not_after = TestCa::kFarMs});
    const std::string key = key_pem(good.key.get());
    const std::string certificate = certificate_pem(good.certificate.get());
    const std::string whole = co_await import_error(env, key + certificate + ca.pem());
    EXPECT_EQ(whole, "");
    const std::string keyless = co_await import_error(env, certificate + ca.pem());
    EXPECT_THAT(keyless, HasSubstr("no private key"));
    const std::string alone = co_await import_error(env, key + certificate);
    EXPECT_THAT(alone, HasSubstr("does not lead to a root CA"));
    const std::string elsewhere = co_await import_error(env, ca.identity_for({"kafka2.corp"}));
    EXPECT_THAT(elsewhere, HasSubstr("is valid for kafka2.corp, but clients connect to this node as kafka1.corp"));
    const std::string ended =
        co_await import_error(env, ca.identity({.common_name = "a", .names = {"kafka1.corp"}, .not_after = 1000}));
    EXPECT_THAT(ended, HasSubstr("expired on 1970-01-01"));
  };
  world.run(node, body(node.environment()));
}

// Identifies the certificate that a server presents.
Task<std::string> signer_shown(runtime::Environment env, const CertificateReloader* server, Settings client) {
  const auto dialled = co_await CertificateReloader::open(env, Side::kClient, std::move(client));
  EXPECT_TRUE(dialled) << dialled.error().describe();
  Network network(env, server, dialled->get());
  auto listener = co_await network.listen({"localhost", 0});
  auto there = co_await network.connect({"localhost", (*listener)->local().port}, Deadline::never());
  auto here = co_await (*listener)->accept();
  TaskGroup group(env.executor);
  group.spawn([](runtime::Stream* stream) -> Task<void> { (void)co_await send_text(stream, "hello"); }, here->get());
  const std::string heard = co_await read_text(there->get());
  (*here)->close();
  (void)co_await group.join();
  if (heard != "hello") co_return heard;
  co_return certificate_info((*there)->peer_certificate())->issuer;
}

Task<void> until_looked(runtime::Environment env) {
  (void)co_await runtime::sleep_until(env.executor, env.executor.now() + 2 * CertificateReloader::kCheckInterval);
}

// Property: clients get an imported certificate as soon as it exists, also after a restart, and the node's own if it is missing
// or invalid. Nodes, including joining ones, always get the node's own. Fails if an import partitions the cluster, or an expired
// certificate prevents startup.
TEST(TlsImported, is_for_clients_and_not_for_nodes) {
  SimWorld world(1);
  SimNode& node = world.add_node("localhost");
  const auto body = [](runtime::Environment env, SimWorld* world, SimNode* node) -> Task<void> {
    const auto own = co_await CertificateAuthority::open(env, "/state", "kafka1");
    EXPECT_TRUE((co_await (*own)->renew({"localhost"})).value_or(false));
    const std::string own_name = "CN=Weir authority of kafka1";
    const TestCa corporate("Corporate");
    const std::string file = fmt::format("/state/{}", kImportedFile);
    Settings settings = (*own)->node_server();
    settings.override_certificate = file;
    const Settings any{.trusted = {.text = (*own)->certificate() + corporate.pem()}};
    const Settings joining{.pinned = std::string(as_text((*own)->digest()))};
    const auto reloader = co_await CertificateReloader::open(env, Side::kServer, settings);
    EXPECT_TRUE(reloader) << reloader.error().describe();
    runtime::StopSource stop;
    TaskGroup group(env.executor);
    group.spawn([](CertificateReloader* reloader, runtime::StopToken stop) -> Task<void> { co_await reloader->watch(stop); },
                reloader->get(), stop.token());

    const std::string before = co_await signer_shown(env, reloader->get(), any);
    EXPECT_EQ(before, own_name);
    const std::string imported = corporate.identity(
        {.common_name = "a", .names = {"localhost"}, .not_before = 0, .not_after = env.clock.wall_ms() + kTestDayMs});
    co_await put_text(env, file, imported);
    co_await until_looked(env);
    const std::string client = co_await signer_shown(env, reloader->get(), any);
    EXPECT_EQ(client, "CN=Corporate");
    const std::string other_node = co_await signer_shown(env, reloader->get(), (*own)->node());
    EXPECT_EQ(other_node, own_name);
    const std::string new_node = co_await signer_shown(env, reloader->get(), joining);
    EXPECT_EQ(new_node, own_name);
    const Result<void> written = co_await write_trusted(env.disk, "/state", (*own)->certificate());
    EXPECT_TRUE(written);
    const Result<Bytes> trusted = co_await runtime::read_file(env.disk, "/state/trusted.pem", kStoreBytesMax);
    EXPECT_EQ(as_text(*trusted), any.trusted.text);
    const auto restarted = co_await CertificateReloader::open(env, Side::kServer, settings);
    const std::string after_restart = co_await signer_shown(env, restarted->get(), any);
    EXPECT_EQ(after_restart, "CN=Corporate");

    world->jump_wall_clock(*node, 2 * 24 * 60min);
    // The node's own certificate is still renewed.
    const std::vector<std::string> more_names = {"localhost", "kafka1.corp"};
    const Result<bool> renewed = co_await (*own)->renew(more_names);
    EXPECT_TRUE(renewed.value_or(false));
    co_await until_looked(env);
    const std::string to_node = co_await signer_shown(env, reloader->get(), (*own)->node());
    EXPECT_EQ(to_node, own_name);
    EXPECT_EQ((*reloader)->days_left(), 89);
    const auto without = co_await CertificateReloader::open(env, Side::kServer, settings);
    EXPECT_TRUE(without) << without.error().describe();
    const std::string after_its_end = co_await signer_shown(env, without->get(), any);
    EXPECT_EQ(after_its_end, own_name);
    (void)co_await env.disk.remove(file);
    co_await until_looked(env);
    const std::string removed = co_await signer_shown(env, reloader->get(), any);
    EXPECT_EQ(removed, own_name);
    stop.request_stop();
    (void)co_await group.join();
  };
  world.run(node, body(node.environment(), &world, &node));
}

}  // namespace
}  // namespace weir::tls
