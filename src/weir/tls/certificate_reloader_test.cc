#include "weir/tls/certificate_reloader.h"

#include "weir/tls/fixture_test.h"

namespace weir::tls {
namespace {

using runtime::SimNode;
using runtime::SimWorld;
using runtime::TaskGroup;
using testing::ElementsAre;
using testing::HasSubstr;

Task<void> put_file(runtime::Environment env, std::string path, std::string content) {
  const Result<void> written = co_await runtime::write_file_atomically(env.disk, std::move(path), to_bytes(content));
  EXPECT_TRUE(written);
}

// Property: mismatched files are rejected with one warning, and matching files are loaded together with the trusted CAs. Fails if
// a partial update, the key before the certificate, disables TLS or floods the log.
TEST(CertificateReloader, loads_only_valid_changes) {
  SimWorld world(1);
  SimNode& node = world.add_node("localhost");
  const auto body = [](runtime::Environment env) -> Task<void> {
    LinesSink sink;
    env.log = Logger(sink, "test");
    const TestCa ca;
    const Issued old = ca.sign({.common_name = "old", .names = {"localhost"}, .not_before = 0, .not_after = TestCa::kFarMs});
    const Issued renewed = ca.sign(
        {.common_name = "new", .names = {"localhost"}, .not_before = 0, .not_after = env.clock.wall_ms() + 90 * kTestDayMs});
    co_await put_file(env, "/node.key", key_pem(old.key.get()));
    co_await put_file(env, "/node.crt", certificate_pem(old.certificate.get()));
    const auto reloader = co_await CertificateReloader::open(
        env, Side::kServer, {.certificate = {.file = "/node.crt"}, .key = {.file = "/node.key"}});
    EXPECT_TRUE(reloader) << reloader.error().describe();
    const ContextRef first = (*reloader)->context();
    runtime::StopSource stop;
    TaskGroup group(env.executor);
    group.spawn([](CertificateReloader* reloader, runtime::StopToken stop) -> Task<void> { co_await reloader->watch(stop); },
                reloader->get(), stop.token());

    co_await put_file(env, "/node.key", key_pem(renewed.key.get()));
    (void)co_await runtime::sleep_until(env.executor, env.executor.now() + 5 * CertificateReloader::kCheckInterval);
    EXPECT_EQ((*reloader)->context(), first);
    EXPECT_EQ((*reloader)->rejections(), 1u);
    EXPECT_THAT(sink.lines, ElementsAre(HasSubstr("the private key in /node.key does not match the certificate in /node.crt")));

    co_await put_file(env, "/node.crt", certificate_pem(renewed.certificate.get()));
    (void)co_await runtime::sleep_until(env.executor, env.executor.now() + 2 * CertificateReloader::kCheckInterval);
    EXPECT_NE((*reloader)->context(), first);
    EXPECT_EQ((*reloader)->reloads(), 1u);
    EXPECT_EQ((*reloader)->days_left(), 89);

    (void)co_await env.disk.remove("/node.crt");
    (void)co_await runtime::sleep_until(env.executor, env.executor.now() + 5 * CertificateReloader::kCheckInterval);
    EXPECT_EQ((*reloader)->rejections(), 2u);
    EXPECT_EQ(sink.lines.size(), 3u);
    stop.request_stop();
    (void)co_await group.join();
  };
  world.run(node, body(node.environment()));
}

struct Load {
  Network* network;
  runtime::Endpoint at;
  bool done = false;
  int greetings = 0;
};

Task<void> echo_one(std::unique_ptr<runtime::Stream> stream) {
  Bytes buffer(100);
  for (;;) {
    const Result<size_t> count = co_await stream->read_some(buffer);
    EXPECT_TRUE(count) << count.error().describe();
    if (!count || *count == 0) co_return;
    const ByteView part(buffer.data(), *count);
    const Result<void> sent = co_await stream->write_all({&part, 1});
    EXPECT_TRUE(sent) << sent.error().describe();
  }
}

Task<void> serve_echo(runtime::Listener* listener, TaskGroup* connections) {
  for (;;) {
    auto stream = co_await listener->accept();
    if (!stream) co_return;
    connections->spawn(echo_one, std::move(*stream));
  }
}

// Exchanges `rounds` greetings on each connection and reconnects, until the load ends.
Task<void> greet_on(Load* load, int rounds) {
  while (!load->done) {
    const auto stream = co_await load->network->connect(load->at, Deadline::never());
    EXPECT_TRUE(stream) << stream.error().describe();
    if (!stream) co_return;
    for (int i = 0; i < rounds && (i == 0 || !load->done); ++i) {
      const Result<void> sent = co_await send_text(stream->get(), "hello");
      EXPECT_TRUE(sent) << sent.error().describe();
      const std::string heard = co_await read_text(stream->get());
      EXPECT_EQ(heard, "hello");
      if (heard != "hello") co_return;
      ++load->greetings;
    }
    (*stream)->close();
  }
}

// Property: a hundred certificate changes under load, one in ten of them invalid, fail no existing or new connection. Fails if an
// invalid pair is loaded, or open connections lose their certificate.
TEST(CertificateReloader, a_hundred_changes_under_load) {
  SimWorld world(1);
  SimNode& node = world.add_node("localhost");
  const auto body = [](runtime::Environment env) -> Task<void> {
    const TestCa ca;
    co_await put_file(env, "/node.pem", ca.identity_for({"localhost"}));
    TestTlsNode place = co_await make_place(env, {.certificate = {.file = "/node.pem"}}, ca.client());
    const auto listener = co_await place.network->listen({"localhost", 0});
    TaskGroup connections(env.executor);
    TaskGroup clients(env.executor);
    connections.spawn(serve_echo, listener->get(), &connections);
    Load load{place.network.get(), (*listener)->local()};
    for (const int rounds : {1, 3, 1'000'000}) clients.spawn(greet_on, &load, rounds);
    for (int change = 1; change <= 100; ++change) {
      const std::string good = ca.identity_for({"localhost"});
      co_await put_file(env, "/node.pem", change % 10 == 0 ? good.substr(0, good.size() / 3) : good);
      co_await place.server->check();
      const int before = load.greetings;
      while (load.greetings < before + 3 && !testing::Test::HasFailure()) {
        (void)co_await runtime::sleep_until(env.executor, env.executor.now() + 1ms);
      }
    }
    EXPECT_EQ(place.server->reloads(), 90u);
    EXPECT_EQ(place.server->rejections(), 10u);
    load.done = true;
    (void)co_await clients.join();
    (*listener)->close();
    (void)co_await connections.join();
  };
  world.run(node, body(node.environment()));
}

}  // namespace
}  // namespace weir::tls
