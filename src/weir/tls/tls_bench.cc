// Measures the CPU time per MiB over loopback, with and without TLS. The peer is OpenSSL on a separate thread, whose time is not
// counted. Multiply by 1024 for the cost per GiB.
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <benchmark/benchmark.h>

#include "weir/runtime/real/process.h"
#include "weir/tls/fixture_test.h"

namespace weir::tls {
namespace {

constexpr size_t kPieceBytes = 1 << 20;  // size of each write or read

int connected_socket(uint16_t port) {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(port);
  to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  WEIR_ASSERT(::connect(fd, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0);
  return fd;
}

// Reads or writes until the other side closes.
void play_peer(uint16_t port, bool is_secure, bool is_sender) {
  const int fd = connected_socket(port);
  SSL_CTX* const context = SSL_CTX_new(TLS_client_method());
  SSL* const ssl = SSL_new(context);
  SSL_set_fd(ssl, fd);
  if (is_secure) WEIR_ASSERT(SSL_connect(ssl) == 1);
  std::vector<char> buffer(256 << 10);
  const int size = static_cast<int>(buffer.size());
  for (ssize_t count = 1; count > 0;) {
    if (is_sender)
      count = is_secure ? SSL_write(ssl, buffer.data(), size) : ::send(fd, buffer.data(), buffer.size(), MSG_NOSIGNAL);
    else
      count = is_secure ? SSL_read(ssl, buffer.data(), size) : ::recv(fd, buffer.data(), buffer.size(), 0);
  }
  SSL_free(ssl);
  SSL_CTX_free(context);
  ::close(fd);
}

template <typename Fn>
void with_peer(benchmark::State& state, bool peer_sends, Fn each) {
  runtime::RealProcess process;
  process.run(
      [](runtime::Environment& env, benchmark::State* state, bool peer_sends, Fn each) -> Task<int> {
        const bool is_secure = state->range(0) != 0;
        const TestCa ca;
        TestTlsNode place = co_await make_place(env, ca.server(), ca.client());
        runtime::Network& network = is_secure ? static_cast<runtime::Network&>(*place.network) : env.network;
        const auto listener = co_await network.listen({"127.0.0.1", 0});
        runtime::TaskGroup group(env.executor);
        group.spawn(
            [](runtime::Environment* env, uint16_t port, bool is_secure, bool sends) -> Task<void> {
              co_await env->offload.run(env->executor, [=] {
                play_peer(port, is_secure, sends);
                return 0;
              });
            },
            &env, (*listener)->local().port, is_secure, peer_sends);
        const auto stream = co_await (*listener)->accept();
        Bytes piece(kPieceBytes);
        for ([[maybe_unused]] const auto round : *state) co_await each(stream->get(), MutableBytes(piece));
        state->SetBytesProcessed(static_cast<int64_t>(state->iterations() * kPieceBytes));
        (*stream)->close();
        (void)co_await group.join();
        co_return 0;
      },
      &state, peer_sends, each);
}

void send_mebibyte(benchmark::State& state) {
  with_peer(state, false, [](runtime::Stream* stream, MutableBytes piece) -> Task<void> {
    const ByteView part = piece;
    const Result<void> sent = co_await stream->write_all({&part, 1}, false);
    WEIR_ASSERT(sent.has_value());
  });
}
BENCHMARK(send_mebibyte)->ArgName("tls")->Arg(0)->Arg(1);

void receive_mebibyte(benchmark::State& state) {
  with_peer(state, true, [](runtime::Stream* stream, MutableBytes piece) -> Task<void> {
    for (size_t done = 0; done < piece.size();) {
      const Result<size_t> count = co_await stream->read_some(piece.subspan(done), piece.size() - done);
      WEIR_ASSERT(count && *count > 0);
      done += *count;
    }
  });
}
BENCHMARK(receive_mebibyte)->ArgName("tls")->Arg(0)->Arg(1);

// Both sides of a connection that sends one word, on one shard and its offload pool. The handshake dominates.
void connect_and_greet(benchmark::State& state) {
  runtime::RealProcess process;
  process.run(
      [](runtime::Environment& env, benchmark::State* state) -> Task<int> {
        const TestCa ca;
        TestTlsNode place = co_await make_place(env, ca.server(), ca.client());
        for ([[maybe_unused]] const auto round : *state) {
          TestConnection ends = co_await connect_ends(place);
          runtime::TaskGroup group(env.executor);
          group.spawn([](runtime::Stream* client) -> Task<void> { (void)co_await send_text(client, "hello"); },
                      ends.client.get());
          const std::string heard = co_await read_text(ends.server.get());
          WEIR_ASSERT(heard == "hello");
          (void)co_await group.join();
        }
        co_return 0;
      },
      &state);
}
BENCHMARK(connect_and_greet)->MeasureProcessCPUTime()->UseRealTime();

}  // namespace
}  // namespace weir::tls
