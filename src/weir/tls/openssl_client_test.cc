// Runs `openssl s_client` against Weir's TLS server over TCP.
#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>

#include "weir/runtime/real/process.h"
#include "weir/tls/fixture_test.h"

namespace weir::tls {
namespace {

using runtime::TaskGroup;
using testing::HasSubstr;

constexpr char kLetter = '~';  // the server's payload; the program's own output never contains it

// A child process with pipes for its input and its combined output.
class ClientProgram {
 public:
  explicit ClientProgram(std::vector<std::string> words) {
    int input[2];
    int output[2];
    EXPECT_EQ(::pipe2(input, O_CLOEXEC), 0);
    EXPECT_EQ(::pipe2(output, O_CLOEXEC), 0);
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, input[0], 0);
    posix_spawn_file_actions_adddup2(&actions, output[1], 1);
    posix_spawn_file_actions_adddup2(&actions, output[1], 2);
    std::vector<char*> arguments;
    for (std::string& word : words) arguments.push_back(word.data());
    arguments.push_back(nullptr);
    EXPECT_EQ(::posix_spawnp(&pid_, arguments[0], &actions, nullptr, arguments.data(), environ), 0);
    posix_spawn_file_actions_destroy(&actions);
    ::close(input[0]);
    ::close(output[1]);
    to_ = input[1];
    from_ = output[0];
  }
  ~ClientProgram() {
    ::close(to_);
    ::close(from_);
    ::waitpid(pid_, nullptr, 0);
  }
  ClientProgram(const ClientProgram&) = delete;
  ClientProgram& operator=(const ClientProgram&) = delete;

  void say(std::string_view words) { EXPECT_EQ(::write(to_, words.data(), words.size()), static_cast<ssize_t>(words.size())); }
  // Reads until the program exits. Writes `words` when `cue` appears.
  void hear(std::string_view cue, std::string_view words) {
    std::vector<char> buffer(256 << 10);
    for (;;) {
      const ssize_t count = ::read(from_, buffer.data(), buffer.size());
      if (count <= 0) return;
      const std::string_view some(buffer.data(), static_cast<size_t>(count));
      letters += static_cast<size_t>(std::count(some.begin(), some.end(), kLetter));
      std::copy_if(some.begin(), some.end(), std::back_inserter(said), [](char c) { return c != kLetter; });
      if (cue.empty() || said.find(cue) == std::string::npos) continue;
      say(words);
      cue = "";
    }
  }
  size_t letters = 0;
  std::string said;  // without the payload

 private:
  pid_t pid_ = 0;
  int to_ = -1;
  int from_ = -1;
};

std::vector<std::string> s_client(uint16_t port, std::vector<std::string> options) {
  std::vector<std::string> words = {"openssl", "s_client", "-brief", "-connect", fmt::format("127.0.0.1:{}", port)};
  words.insert(words.end(), options.begin(), options.end());
  return words;
}

// The output of a client that connects with `options`, and the server's log.
struct Attempt {
  std::string said;
  std::vector<std::string> log;
};
Attempt attempt(std::vector<std::string> options, std::string_view words = "") {
  Attempt result;
  LinesSink sink;
  runtime::RealProcess process({.log_sink = &sink});
  process.run(
      [](runtime::Environment& env, std::vector<std::string> options, std::string_view words, Attempt* result) -> Task<int> {
        const TestCa ca;
        TestTlsNode place = co_await make_place(env, ca.server(), ca.client());
        const auto listener = co_await place.network->listen({"127.0.0.1", 0});
        ClientProgram program(s_client((*listener)->local().port, std::move(options)));
        if (!words.empty()) program.say(words);
        const auto server = co_await (*listener)->accept();
        (void)co_await read_text(server->get());
        (*server)->close();
        co_await env.offload.run(env.executor, [&] {
          program.hear("", "");
          return 0;
        });
        result->said = program.said;
        co_return 0;
      },
      std::move(options), words, &result);
  result.log = sink.lines;
  return result;
}

// Property: TLS 1.1 and cipher suites without forward secrecy are rejected, and both sides report it. Fails if the limits in
// Settings do not reach OpenSSL.
TEST(TlsWithOpenssl, obsolete_protocols_and_ciphers_are_rejected) {
  const Attempt old = attempt({"-tls1_1", "-cipher", "ALL:@SECLEVEL=0"});
  EXPECT_THAT(old.said, HasSubstr("alert protocol version"));
  EXPECT_THAT(old.log, testing::Contains(HasSubstr("the peer supports none of the enabled TLS versions")));
  const Attempt weak = attempt({"-tls1_2", "-cipher", "AES128-GCM-SHA256:ECDHE-ECDSA-AES128-SHA256"});
  EXPECT_THAT(weak.said, HasSubstr("handshake failure"));
  EXPECT_THAT(weak.log, testing::Contains(HasSubstr("no cipher suite in common with the peer")));
}

// Property: renegotiation, which has enabled denial-of-service and injection attacks, is rejected with an alert. Fails if the
// alert waits for the server's next write, which would block the client.
TEST(TlsWithOpenssl, no_renegotiation) {
  const Attempt again = attempt({"-tls1_2"}, "R\n");
  EXPECT_THAT(again.said, testing::AllOf(HasSubstr("RENEGOTIATING"), HasSubstr("no renegotiation")));
}

// Sends kHalf bytes, makes the client request a key update, and sends kHalf more after the client has sent "done".
Task<void> send_letters(runtime::Stream* server, ClientProgram* program, const bool* done, size_t* sent) {
  constexpr size_t kHalf = 8 << 20;
  const std::string letters(100'000, kLetter);
  size_t end = SIZE_MAX;
  for (bool asked = false; *sent < end; *sent += letters.size()) {
    const Result<void> written = co_await send_text(server, letters);
    EXPECT_TRUE(written) << written.error().describe();
    if (!written) co_return;
    if (!asked && *sent >= kHalf) {
      program->say("K\n");
      asked = true;
    }
    if (*done && end == SIZE_MAX) end = *sent + kHalf;
  }
  server->close();
}

Task<void> await_done(runtime::Stream* server, bool* done) {
  const std::string heard = co_await read_text(server);
  EXPECT_EQ(heard, "done\n");
  *done = true;
}

// Property: a client that requests a key update during a large transfer receives the update and all data. Fails if the response,
// which a read produces, disturbs the write in progress.
TEST(TlsWithOpenssl, key_update_during_a_large_transfer) {
  runtime::RealProcess process;
  process.run([](runtime::Environment& env) -> Task<int> {
    const TestCa ca;
    TestTlsNode place = co_await make_place(env, ca.server(), ca.client());
    const auto listener = co_await place.network->listen({"127.0.0.1", 0});
    ClientProgram program(s_client((*listener)->local().port, {"-tls1_3"}));
    const auto server = co_await (*listener)->accept();
    bool done = false;
    size_t sent = 0;
    TaskGroup group(env.executor);
    group.spawn(send_letters, server->get(), &program, &done, &sent);
    group.spawn(await_done, server->get(), &done);
    co_await env.offload.run(env.executor, [&] {
      program.hear("KEYUPDATE", "done\n");
      return 0;
    });
    (void)co_await group.join();
    EXPECT_TRUE(done);
    EXPECT_EQ(program.letters, sent);
    co_return 0;
  });
}

}  // namespace
}  // namespace weir::tls
