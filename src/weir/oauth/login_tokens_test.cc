// A client with an identity provider that is slow, down or rejects it, on the simulator.
#include "weir/oauth/login_tokens.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/runtime/disk.h"
#include "weir/runtime/sim/world.h"
#include "weir/runtime/task_group.h"

namespace weir::oauth {
namespace {

constexpr Duration kTokenLasts = 100s;

struct TokenScript {
  int status = 200;
  bool is_silent = false;
  Duration takes{0};
  int asked = 0;
  int refuse_first = 0;  // this many requests get 503
};

Task<void> answer_token(runtime::Environment environment, std::shared_ptr<runtime::Stream> stream, TokenScript* script) {
  std::byte buffer[4096];
  (void)co_await stream->read_some(buffer);
  const int number = ++script->asked;
  if (script->is_silent) {
    (void)co_await stream->read_some(buffer);  // until the client disconnects
    co_return;
  }
  (void)co_await runtime::sleep_until(environment.executor, environment.executor.now() + script->takes);
  const int status = number <= script->refuse_first ? 503 : script->status;
  const auth::Secret token = unsigned_token(fmt::format("\"number\":{}", number), environment.clock.wall_ms(), kTokenLasts);
  const std::string body = fmt::format(R"({{"access_token":"{}"}})", token.reveal());
  const std::string response = fmt::format("HTTP/1.1 {} Said\r\nContent-Length: {}\r\n\r\n{}", status, body.size(), body);
  const ByteView parts[] = {as_bytes(response)};
  (void)co_await stream->write_all(parts);
}

Task<void> run_token_endpoint(runtime::Environment environment, TokenScript* script) {
  const auto listener = co_await environment.network.listen({"", 80});
  runtime::TaskGroup answers(environment.executor);
  for (;;) {
    auto stream = co_await (*listener)->accept();
    if (!stream) co_return;
    answers.spawn(&answer_token, environment, std::shared_ptr<runtime::Stream>(std::move(*stream)), script);
  }
}

runtime::SimOptions hushed() {
  runtime::SimOptions options;
  options.log_level = LogLevel::kError;
  return options;
}

struct TokenWorld {
  TokenWorld() : world(1, hushed()), peer(world.add_node("id")), us(world.add_node("us")) {
    const auto settings = std::make_shared<TokenSettings>();
    settings->url = "http://id/token";
    tokens = LoginTokens(settings).bind(us.environment());
    peer.spawn(&run_token_endpoint, peer.environment(), &script);
  }
  Result<auth::Secret> next(Duration patience = 60s) {
    return world.run(us, tokens->next(Deadline::at(world.now() + patience), {}));
  }
  std::string text() { return std::string(next().value_or(auth::Secret()).reveal()); }

  TokenScript script;
  runtime::SimWorld world;
  runtime::SimNode& peer;
  runtime::SimNode& us;
  std::shared_ptr<auth::TokenSource> tokens;
};

// Property: a token is reused for most of its lifetime and renewed before it expires. If renewal fails, the old token is used
// while it is valid. Fails if every connection contacts the provider, or a client sends an expired token.
TEST(LoginTokens, are_cached_and_renewed) {
  TokenWorld w;
  const std::string first = w.text();
  ASSERT_FALSE(first.empty());
  w.world.run_for(kTokenLasts * 7 / 10);
  EXPECT_EQ(w.text(), first);
  EXPECT_EQ(w.script.asked, 1);
  w.world.run_for(kTokenLasts * 15 / 100);
  w.script.status = 500;
  EXPECT_EQ(w.text(), first) << "the old token is still valid";
  w.script.status = 200;
  const std::string second = w.text();
  EXPECT_NE(second, first);
  w.script.status = 500;
  w.world.run_for(kTokenLasts * 2);
  EXPECT_EQ(w.next().error().code(), ErrorCode::kUnavailable) << "the second token has expired";
}

// Property: requests are retried while the provider restarts but not after a rejection, and a silent provider causes a bounded
// wait. Fails if a client gives up too soon, or floods the provider with a wrong secret.
TEST(LoginTokens, retries_are_bounded) {
  TokenWorld restarting;
  restarting.script.refuse_first = 3;
  EXPECT_TRUE(restarting.next().has_value());
  EXPECT_EQ(restarting.script.asked, 4);

  TokenWorld refusing;
  refusing.script.status = 401;
  EXPECT_EQ(refusing.next().error().code(), ErrorCode::kSaslAuthenticationFailed);
  EXPECT_EQ(refusing.script.asked, 1);

  TokenWorld down;
  down.script.status = 503;
  const MonoTime before = down.world.now();
  const Result<auth::Secret> none = down.next();
  EXPECT_THAT(none.error().message(),
              testing::HasSubstr("cannot obtain a token from http://id/token: the server returned HTTP status 503"));
  EXPECT_LE(down.world.now() - before, 11s);
  EXPECT_LE(down.script.asked, 10);
}

// Property: a token that arrives after the connection's deadline serves the next attempt, and a silent provider delays a client
// with a valid token by at most one second. Fails if late responses are discarded: controllers, whose connection timeout is one
// second, could never connect.
TEST(LoginTokens, a_late_token_serves_the_next_attempt) {
  TokenWorld slow;
  slow.script.takes = 3s;
  (void)slow.next(1s);
  const MonoTime before = slow.world.now();
  EXPECT_TRUE(slow.next(1s).has_value());
  EXPECT_LE(slow.world.now() - before, 100ms);

  slow.world.run_for(kTokenLasts * 85 / 100);
  slow.script.is_silent = true;
  const MonoTime began = slow.world.now();
  EXPECT_TRUE(slow.next().has_value());
  EXPECT_LE(slow.world.now() - began, LoginTokens::kRenewalMax + 100ms);
  slow.world.run_for(kTokenLasts);
  const MonoTime ended = slow.world.now();
  EXPECT_EQ(slow.next().error().code(), ErrorCode::kUnavailable);
  EXPECT_LE(slow.world.now() - ended, 11s);
}

// Property: a replaced token file is read again, and while it is empty or missing the last token is used until it expires. Fails
// if a login during the replacement fails.
TEST(LoginTokens, token_files_are_reloaded) {
  TokenWorld w;
  const auto settings = std::make_shared<TokenSettings>();
  settings->url = "file:/token";
  w.tokens = LoginTokens(settings).bind(w.us.environment());
  const auto put = [&](std::string_view text) {
    EXPECT_TRUE(w.world.run(w.us, runtime::write_file_atomically(w.us.disk(), "/token", to_bytes(text))).has_value());
  };
  EXPECT_EQ(w.next().error().code(), ErrorCode::kUnavailable);
  const std::string first(unsigned_token(R"("sub":"a")", w.us.environment().clock.wall_ms(), kTokenLasts).reveal());
  put(first + "\n");
  EXPECT_EQ(w.text(), first);
  put("");
  EXPECT_EQ(w.text(), first);
  const std::string second(unsigned_token(R"("sub":"b")", w.us.environment().clock.wall_ms(), kTokenLasts).reveal());
  put(second);
  EXPECT_EQ(w.text(), second);
  put("");
  w.world.run_for(kTokenLasts + 1s);
  EXPECT_EQ(w.next().error().code(), ErrorCode::kUnavailable);
}

Task<int> ask_together(runtime::Environment environment, auth::TokenSource* tokens, int callers) {
  int replied = 0;
  runtime::TaskGroup group(environment.executor);
  const auto ask = [](auth::TokenSource* source, int* count) -> Task<void> {
    const auto token = co_await source->next(Deadline::never(), {});
    if (token) ++*count;
  };
  for (int i = 0; i < callers; ++i) group.spawn(ask, tokens, &replied);
  (void)co_await group.join();
  co_return replied;
}

// Property: concurrent logins share one request, including a failed one. Fails if a client sends a request for each connection,
// or waits for the failures in sequence.
TEST(LoginTokens, concurrent_callers_share_a_request) {
  TokenWorld w;
  EXPECT_EQ(w.world.run(w.us, ask_together(w.us.environment(), w.tokens.get(), 50)), 50);
  EXPECT_EQ(w.script.asked, 1);
  TokenWorld refusing;
  refusing.script.status = 401;
  EXPECT_EQ(refusing.world.run(refusing.us, ask_together(refusing.us.environment(), refusing.tokens.get(), 50)), 0);
  EXPECT_EQ(refusing.script.asked, 1);
}

}  // namespace
}  // namespace weir::oauth
