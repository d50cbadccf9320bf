#include "weir/tls/network.h"

#include "weir/base/prng.h"
#include "weir/runtime/real/process.h"
#include "weir/tls/fixture_test.h"
#include "weir/tls/material.h"
#include "weir/tls/seeded_random.h"

namespace weir::tls {
namespace {

using runtime::SimNode;
using runtime::SimOptions;
using runtime::SimWorld;
using runtime::TaskGroup;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

Bytes random_bytes(size_t size, uint64_t seed) {
  Prng prng(seed);
  Bytes bytes(size);
  for (std::byte& byte : bytes) byte = static_cast<std::byte>(prng.next());
  return bytes;
}

// Sends `all` in writes of random buffers with random sizes, many of them tiny or empty.
Task<void> send_in_pieces(runtime::Stream* stream, ByteView all, uint64_t seed) {
  Prng prng(seed);
  while (!all.empty()) {
    std::vector<ByteView> parts;
    for (uint64_t i = prng.below(20); i > 0; --i) {
      const size_t size = std::min(all.size(), prng.chance(80) ? prng.below(300) : prng.below(60'000));
      parts.push_back(all.first(size));
      all = all.subspan(size);
    }
    const Result<void> sent = co_await stream->write_all(parts, prng.chance(30));
    EXPECT_TRUE(sent) << sent.error().describe();
    if (!sent) co_return;
  }
}

// Receives as many bytes as `expected` has, with buffers and hints of random sizes.
Task<void> receive_in_pieces(runtime::Stream* stream, ByteView expected, uint64_t seed) {
  Prng prng(seed);
  Bytes buffer(100'000);
  while (!expected.empty()) {
    if (prng.chance(30)) {
      const Result<void> ready = co_await stream->readable();
      EXPECT_TRUE(ready);
    }
    const size_t size = std::min(expected.size(), 1 + prng.below(prng.chance(50) ? 100 : buffer.size()));
    const Result<size_t> count = co_await stream->read_some(MutableBytes(buffer).first(size), prng.chance(50) ? size : 1);
    EXPECT_TRUE(count) << count.error().describe();
    if (!count || *count == 0) break;
    EXPECT_TRUE(equal(ByteView(buffer).first(*count), expected.first(*count)));
    expected = expected.subspan(*count);
  }
  EXPECT_EQ(expected.size(), 0u);
}

Task<void> exchange_pieces(runtime::Environment env, uint64_t seed) {
  const TestCa ca;
  TestTlsNode place = co_await make_place(env, ca.server(), ca.client());
  TestConnection ends = co_await connect_ends(place);
  const Bytes up = random_bytes(400'000, seed);
  const Bytes down = random_bytes(600'000, seed + 1);
  TaskGroup group(env.executor);
  group.spawn(send_in_pieces, ends.client.get(), ByteView(up), seed);
  group.spawn(send_in_pieces, ends.server.get(), ByteView(down), seed + 1);
  group.spawn(receive_in_pieces, ends.server.get(), ByteView(up), seed + 2);
  group.spawn(receive_in_pieces, ends.client.get(), ByteView(down), seed + 3);
  const Result<void> joined = co_await group.join(Deadline::at(env.executor.now() + 60s));
  EXPECT_TRUE(joined) << "it hangs";
  ends.client->close();
  ends.server->close();
  (void)co_await group.join();
}

// Property: both directions deliver their data concurrently for any sizes of writes, reads and packets. Fails if decrypted bytes
// wait in OpenSSL while the stream waits for the network.
TEST(TlsNetwork, pieces_of_any_size) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE(seed);
    SimOptions options;
    options.network.split_percent = seed % 3 == 0 ? 90 : 10;
    options.network.window_bytes_min = 1 << 10;
    SimWorld world(seed, options);
    SimNode& node = world.add_node("localhost");
    world.run(node, exchange_pieces(node.environment(), seed));
  }
}

// Property: the same holds over TCP with a receive low-water mark. Fails if the stream waits for more ciphertext than will
// arrive, because OpenSSL holds the start of a record.
TEST(TlsNetwork, pieces_of_any_size_over_tcp) {
  runtime::RealProcess process;
  process.run([](runtime::Environment& env) -> Task<int> {
    for (uint64_t seed = 1; seed <= 30 && !testing::Test::HasFailure(); ++seed) co_await exchange_pieces(env, seed);
    co_return 0;
  });
}

Task<void> send_until_closed(runtime::Stream* stream) {
  const Bytes much(20'000);
  const ByteView parts[] = {ByteView(much).first(10), ByteView(much)};
  for (Result<void> sent; sent;) sent = co_await stream->write_all(parts);
}

Task<void> receive_until_closed(runtime::Stream* stream) {
  Bytes buffer(5'000);
  for (Result<size_t> count = 1; count && *count > 0;) count = co_await stream->read_some(buffer);
}

Task<void> talk_and_close(runtime::Environment env, const TestCa* ca, Duration until, bool client_closes) {
  TestTlsNode place = co_await make_place(env, ca->server(), ca->client());
  TestConnection ends = co_await connect_ends(place);
  TaskGroup group(env.executor);
  for (runtime::Stream* const stream : {ends.client.get(), ends.server.get()}) {
    group.spawn(send_until_closed, stream);
    group.spawn(receive_until_closed, stream);
  }
  (void)co_await runtime::sleep_until(env.executor, env.executor.now() + until);
  (client_closes ? ends.client : ends.server)->close();
  const Result<void> joined = co_await group.join(Deadline::at(env.executor.now() + 60s));
  EXPECT_TRUE(joined) << "it hangs";
}

// Property: when one side closes, during the handshake or a transfer, all pending calls on both sides end. After a power failure
// at any moment, no freed memory is touched (checked by the sanitizers). Fails if a handshake or a write outlives its stream.
TEST(TlsNetwork, can_close_at_any_moment) {
  const TestCa ca;
  for (uint64_t seed = 1; seed <= 80; ++seed) {
    SCOPED_TRACE(seed);
    SimWorld world(seed);
    SimNode& node = world.add_node("localhost");
    const Duration moment = Duration(50us) * static_cast<int64_t>(seed);
    if (seed % 4 == 0) {
      world.at(moment, [&] { world.crash(node); });
      EXPECT_FALSE(world.try_run(node, talk_and_close(node.environment(), &ca, 3600s, true)));
    } else {
      world.run(node, talk_and_close(node.environment(), &ca, moment, seed % 2 == 0));
    }
  }
}

// Property: two requests in one record are both readable without another packet. Fails if readable() checks only the network.
TEST(TlsNetwork, readable_includes_buffered_plaintext) {
  SimWorld world(1);
  SimNode& node = world.add_node("localhost");
  const auto body = [](runtime::Environment env) -> Task<void> {
    const TestCa ca;
    TestTlsNode place = co_await make_place(env, ca.server(), ca.client());
    TestConnection ends = co_await connect_ends(place);
    TaskGroup group(env.executor);
    group.spawn([](runtime::Stream* client) -> Task<void> { (void)co_await send_text(client, "onetwo"); }, ends.client.get());
    for (const std::string_view expected : {"one", "two"}) {
      const Result<void> ready = co_await ends.server->readable();
      EXPECT_TRUE(ready);
      Bytes buffer(3);
      const Result<size_t> count = co_await ends.server->read_some(buffer);
      EXPECT_EQ(count.value_or(0), 3u);
      EXPECT_EQ(as_text(buffer), expected);
    }
    (void)co_await group.join();
  };
  EXPECT_TRUE(world.try_run(node, body(node.environment())).has_value());
}

struct GreetingResult {
  std::string at_server;  // the result of the first read
  std::string at_client;
  std::vector<std::string> log;
  Bytes shown;  // the client's certificate, as seen by the server
  bool is_bound = false;
};

// Exchanges a greeting between a client and a server with these settings.
GreetingResult exchange_greetings(Settings server, Settings client, const std::string& host = "localhost") {
  SimWorld world(7);
  SimNode& node = world.add_node("localhost");
  GreetingResult result;
  const auto body = [](runtime::Environment env, Settings server, Settings client, std::string host,
                       GreetingResult* result) -> Task<void> {
    LinesSink sink;
    env.log = Logger(sink, "test");
    TestTlsNode place = co_await make_place(env, std::move(server), std::move(client));
    TestConnection ends = co_await connect_ends(place, host);
    TaskGroup group(env.executor);
    group.spawn(
        [](runtime::Stream* stream, std::string* heard) -> Task<void> {
          (void)co_await send_text(stream, "hello from the client");
          *heard = co_await read_text(stream);
        },
        ends.client.get(), &result->at_client);
    result->at_server = co_await read_text(ends.server.get());
    (void)co_await send_text(ends.server.get(), "hello from the server");
    (void)co_await group.join();
    const ByteView shown = ends.server->peer_certificate();
    result->shown.assign(shown.begin(), shown.end());
    result->is_bound =
        !ends.server->channel_binding().empty() && equal(ends.server->channel_binding(), ends.client->channel_binding());
    result->log = sink.lines;
  };
  world.run(node, body(node.environment(), std::move(server), std::move(client), host, &result));
  return result;
}

// Property: a valid server is accepted by host name and by IP address, and both sides compute the same channel binding. Fails if
// names and addresses are not matched by their type.
TEST(TlsNetwork, a_valid_server_is_accepted) {
  const TestCa ca;
  for (const std::string host : {"localhost", "127.0.0.1"}) {
    const GreetingResult result = exchange_greetings(ca.server(), ca.client(), host);
    EXPECT_EQ(result.at_server, "hello from the client");
    EXPECT_EQ(result.at_client, "hello from the server");
    EXPECT_TRUE(result.is_bound);
    EXPECT_THAT(result.shown, IsEmpty());
    EXPECT_THAT(result.log, IsEmpty());
  }
}

// Property: a server whose certificate has expired, is untrusted or is for another name receives no data, and the client reports
// the cause and the fix. Fails if any of these checks is disabled.
TEST(TlsNetwork, an_invalid_server_is_rejected) {
  const TestCa ca;
  const TestCa stranger("Untrusted CA");
  const GreetingResult foreign = exchange_greetings(stranger.server(), ca.client());
  EXPECT_THAT(foreign.at_client,
              AllOf(HasSubstr("signed by untrusted CA \"CN = Untrusted CA\""), HasSubstr("ssl.truststore.location")));
  EXPECT_THAT(foreign.at_server, HasSubstr("rejected our certificate"));
  EXPECT_THAT(foreign.log, ElementsAre(HasSubstr("rejected our certificate")));

  const GreetingResult misnamed = exchange_greetings(ca.server({"kafka1.corp", "10.1.2.3"}), ca.client());
  EXPECT_THAT(misnamed.at_client, HasSubstr("not valid for localhost, only for kafka1.corp, 10.1.2.3"));
  const GreetingResult misaddressed = exchange_greetings(ca.server({"localhost"}), ca.client(), "127.0.0.1");
  EXPECT_THAT(misaddressed.at_client, HasSubstr("not valid for 127.0.0.1, only for localhost"));
  Settings careless = ca.client();
  careless.verifies_name = false;
  EXPECT_EQ(exchange_greetings(ca.server({"kafka1.corp"}), careless).at_client, "hello from the server");
}

// Property: certificates are verified against the node's clock at the time of the handshake. Fails if OpenSSL uses the system
// clock.
TEST(TlsNetwork, an_expired_server_is_rejected) {
  SimWorld world(7);
  SimNode& node = world.add_node("localhost");
  const auto body = [](runtime::Environment env, SimWorld* world, SimNode* node) -> Task<void> {
    const TestCa ca;
    const Request brief{.common_name = "brief",
                        .names = {"localhost"},
                        .not_before = 0,
                        .not_after = env.clock.wall_ms() + 10 * kTestDayMs + kTestDayMs / 2};
    TestTlsNode place = co_await make_place(env, {.certificate = {.text = ca.identity(brief)}}, ca.client());
    EXPECT_EQ(place.server->days_left(), 10);
    world->jump_wall_clock(*node, 11 * 24 * 60min);
    EXPECT_EQ(place.server->days_left(), -1);
    TestConnection ends = co_await connect_ends(place);
    TaskGroup group(env.executor);
    group.spawn([](runtime::Stream* server) -> Task<void> { (void)co_await read_text(server); }, ends.server.get());
    const std::string heard = co_await read_text(ends.client.get());
    EXPECT_THAT(heard, HasSubstr("the peer's certificate (CN = brief) expired on 2025-12-0"));
    (void)co_await group.join();
  };
  world.run(node, body(node.environment(), &world, &node));
}

// Property: a client certificate is requested, verified and exposed unchanged; without one, the outcome depends on the setting.
// Fails if an unverified certificate reaches peer_certificate(), or a missing one is accepted although it is required.
TEST(TlsNetwork, client_certificates_are_verified) {
  const TestCa ca;
  const TestCa stranger("Untrusted CA");
  Settings server = ca.server();
  server.trusted.text = ca.pem();
  server.client_certificate = ClientCertificate::kRequired;
  Settings client = ca.client();
  client.certificate.text = ca.identity({.common_name = "carol", .not_before = 0, .not_after = TestCa::kFarMs});
  const GreetingResult known = exchange_greetings(server, client);
  EXPECT_EQ(known.at_server, "hello from the client");
  EXPECT_EQ(known.shown, to_der(identity_of(client, {.certificate = to_bytes(client.certificate.text)}, 1)->chain.front().get()));
  EXPECT_THAT(exchange_greetings(server, ca.client()).at_server, HasSubstr("sent no certificate, but ssl.client.auth=required"));
  EXPECT_THAT(exchange_greetings(server, ca.client()).at_client,
              HasSubstr("the peer requires a client certificate; set ssl.keystore.location"));

  server.client_certificate = ClientCertificate::kRequested;
  EXPECT_EQ(exchange_greetings(server, ca.client()).at_server, "hello from the client");
  client.certificate.text = stranger.identity({.common_name = "carol", .not_before = 0, .not_after = TestCa::kFarMs});
  EXPECT_THAT(exchange_greetings(server, client).at_server, HasSubstr("signed by untrusted CA \"CN = Untrusted CA\""));
  client.certificate.text = ca.identity({.common_name = "", .not_before = 0, .not_after = TestCa::kFarMs});
  EXPECT_THAT(exchange_greetings(server, client).at_server, HasSubstr("has an empty subject"));
}

// Connects to a TLS port in plaintext and sends `words`. Returns the response, the server's log and the duration of its first
// read.
struct PlaintextAttempt {
  std::vector<std::string> log;
  std::string at_server;
  std::string at_client;
  Duration took{};
};
PlaintextAttempt connect_in_plaintext(std::string_view words) {
  SimWorld world(3);
  SimNode& node = world.add_node("localhost");
  PlaintextAttempt intrusion;
  const auto body = [](runtime::Environment env, std::string_view words, PlaintextAttempt* intrusion) -> Task<void> {
    LinesSink sink;
    env.log = Logger(sink, "test");
    const TestCa ca;
    TestTlsNode place = co_await make_place(env, ca.server(), ca.client());
    const auto listener = co_await place.network->listen({"localhost", 9093});
    const auto plain = co_await env.network.connect({"localhost", 9093}, Deadline::never());
    const auto server = co_await (*listener)->accept();
    if (!words.empty()) (void)co_await send_text(plain->get(), words);
    const MonoTime before = env.executor.now();
    intrusion->at_server = co_await read_text(server->get());
    intrusion->took = env.executor.now() - before;
    intrusion->at_client = co_await read_text(plain->get());
    intrusion->log = sink.lines;
  };
  world.run(node, body(node.environment(), words, &intrusion));
  return intrusion;
}

// Property: a client that uses another protocol is rejected immediately, and the log names the protocol and the fix. Fails if the
// server waits for the rest of a supposed record.
TEST(TlsNetwork, other_protocols_are_named) {
  using namespace std::string_view_literals;
  const PlaintextAttempt kafka = connect_in_plaintext("\0\0\0\x1a\0\x12\0\3\0\0\0\0\0\7console"sv);
  EXPECT_THAT(kafka.log, ElementsAre(HasSubstr("plaintext Kafka request; set security.protocol=SSL or SASL_SSL on the client")));
  EXPECT_LT(kafka.took, Duration(1s));
  EXPECT_EQ(kafka.at_client, "");
  const PlaintextAttempt http = connect_in_plaintext("GET / HTTP/1.1\r\n\r\n");
  EXPECT_THAT(http.log, ElementsAre(HasSubstr("plaintext HTTP request")));
  EXPECT_THAT(http.at_client, HasSubstr("\r\n\r\nThis port requires TLS; use https://."));
}

// Property: a client that stalls before its first byte or during the handshake is disconnected after kHandshakeTimeout. Fails if
// handshakes have no timeout, so that such clients can exhaust the connections.
TEST(TlsNetwork, silent_clients_are_dropped) {
  for (const std::string_view words : {"", "\x16\x03\x01\x02"}) {
    const PlaintextAttempt silent = connect_in_plaintext(words);
    EXPECT_THAT(silent.at_server, HasSubstr("the handshake timed out"));
    EXPECT_GE(silent.took, kHandshakeTimeout);
    EXPECT_LT(silent.took, kHandshakeTimeout + 1s);
  }
}

// A plain OpenSSL client over a plaintext stream.
class RawClient {
 public:
  explicit RawClient(runtime::Stream& below)
      : below_(below), context_(SSL_CTX_new(TLS_client_method())), ssl_(SSL_new(context_)) {
    SSL_set_bio(ssl_, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    SSL_set_connect_state(ssl_);
  }
  ~RawClient() {
    SSL_free(ssl_);
    SSL_CTX_free(context_);
  }
  RawClient(const RawClient&) = delete;
  RawClient& operator=(const RawClient&) = delete;

  Task<void> handshake() {
    while (SSL_do_handshake(ssl_) != 1) {
      (void)co_await flush();
      Bytes buffer(4000);
      const Result<size_t> count = co_await below_.read_some(buffer);
      EXPECT_GT(count.value_or(0), 0u);
      if (count.value_or(0) == 0) co_return;
      BIO_write(SSL_get_rbio(ssl_), buffer.data(), static_cast<int>(*count));
    }
    (void)co_await flush();
  }
  Task<Result<void>> ask_for_keys(int times) {
    for (int i = 0; i < times; ++i) {
      EXPECT_EQ(SSL_key_update(ssl_, SSL_KEY_UPDATE_REQUESTED), 1);
      SSL_do_handshake(ssl_);
    }
    co_return co_await flush();
  }
  void write(std::string_view text) { EXPECT_GT(SSL_write(ssl_, text.data(), static_cast<int>(text.size())), 0); }
  Task<Result<void>> flush() {
    char* data = nullptr;
    const long size = BIO_get_mem_data(SSL_get_wbio(ssl_), &data);
    const Bytes bytes = to_bytes({data, static_cast<size_t>(size)});
    (void)BIO_reset(SSL_get_wbio(ssl_));
    const ByteView part(bytes);
    co_return co_await below_.write_all({&part, 1});
  }

 private:
  runtime::Stream& below_;
  SSL_CTX* context_;
  SSL* ssl_;
};

// Property: a client may request a limited number of key updates without reading. Fails if the responses that wait for the next
// write are unbounded, so that a client can exhaust memory.
TEST(TlsNetwork, key_updates_are_bounded) {
  for (const int times : {10, 2'000}) {
    SimWorld world(5);
    SimNode& node = world.add_node("localhost");
    const auto body = [](runtime::Environment env, int times) -> Task<void> {
      const TestCa ca;
      TestTlsNode place = co_await make_place(env, ca.server(), ca.client());
      const auto listener = co_await place.network->listen({"localhost", 0});
      const auto plain = co_await env.network.connect((*listener)->local(), Deadline::never());
      const auto server = co_await (*listener)->accept();
      TaskGroup group(env.executor);
      group.spawn(
          [](runtime::Stream* plain, int times) -> Task<void> {
            RawClient client(*plain);
            co_await client.handshake();
            (void)co_await client.ask_for_keys(times);
            client.write("hello");
            (void)co_await client.flush();
          },
          plain->get(), times);
      const std::string heard = co_await read_text(server->get());
      if (times == 10)
        EXPECT_EQ(heard, "hello");
      else
        EXPECT_THAT(heard, HasSubstr("requested too many key updates"));
      (*server)->close();
      (void)co_await group.join();
    };
    world.run(node, body(node.environment(), times));
  }
}

// Property: a closed connection is the end of the stream, with or without close_notify. Fails if a missing close_notify is an
// error: Kafka clients and load balancers omit it.
TEST(TlsNetwork, close_notify_is_optional) {
  for (const bool is_polite : {true, false}) {
    SimWorld world(5);
    SimNode& node = world.add_node("localhost");
    const auto body = [](runtime::Environment env, bool is_polite) -> Task<void> {
      const TestCa ca;
      TestTlsNode place = co_await make_place(env, ca.server(), ca.client());
      const auto listener = co_await place.network->listen({"localhost", 0});
      auto plain = co_await env.network.connect((*listener)->local(), Deadline::never());
      runtime::Stream* const below = plain->get();
      const auto client = place.network->dial(std::move(*plain), "localhost");
      const auto server = co_await (*listener)->accept();
      TaskGroup group(env.executor);
      group.spawn([](runtime::Stream* client) -> Task<void> { (void)co_await send_text(client, "last words"); }, client.get());
      const std::string heard = co_await read_text(server->get());
      EXPECT_EQ(heard, "last words");
      (void)co_await group.join();
      (is_polite ? client.get() : below)->close();
      for (int i = 0; i < 2; ++i) {
        const std::string end = co_await read_text(server->get());
        EXPECT_EQ(end, "");
      }
    };
    world.run(node, body(node.environment(), is_polite));
  }
}

// Property: two runs with one seed are identical, including TLS. Fails if OpenSSL uses its own randomness, which changes the
// lengths of signatures and packets.
TEST(TlsNetwork, simulations_are_deterministic) {
  const auto run = [](uint64_t seed) {
    const SeededRandom random(seed);
    SimWorld world(seed);
    SimNode& node = world.add_node("localhost");
    const auto body = [](runtime::Environment env) -> Task<void> {
      const TestCa ca;
      auto server = ca.server();
      TestTlsNode place = co_await make_place(env, std::move(server), ca.client());
      for (int i = 0; i < 10; ++i) {
        TestConnection ends = co_await connect_ends(place);
        TaskGroup group(env.executor);
        group.spawn([](runtime::Stream* client) -> Task<void> { (void)co_await send_text(client, "hello"); }, ends.client.get());
        const std::string heard = co_await read_text(ends.server.get());
        EXPECT_EQ(heard, "hello");
        (void)co_await group.join();
      }
    };
    world.run(node, body(node.environment()));
    return world.fingerprint();
  };
  for (uint64_t seed = 1; seed <= 5; ++seed) EXPECT_EQ(run(seed), run(seed));
}

}  // namespace
}  // namespace weir::tls
