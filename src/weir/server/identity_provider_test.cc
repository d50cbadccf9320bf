// Simulated identity providers that rotate their keys, send oversized responses or do not respond.
#include "weir/server/identity_provider.h"

#include <string>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "weir/auth/digest.h"
#include "weir/base/text.h"
#include "weir/runtime/sim/world.h"
#include "weir/runtime/task_group.h"

namespace weir::server {
namespace {

std::string url_text(std::string_view bytes) { return base64url_encode(as_bytes(bytes)); }

// A key set with a public key for which no private key is known.
std::string key_set(std::string_view name) {
  return fmt::format(R"({{"keys":[{{"kty":"RSA","kid":"{}","n":"{}","e":"AQAB"}}]}})", name, url_text(std::string(256, '\xc5')));
}

// A token whose header names the key `name`, with an invalid signature.
std::string token_by(std::string_view name) {
  return url_text(fmt::format(R"({{"alg":"RS256","kid":"{}"}})", name)) + "." + url_text("{}") + "." + url_text("signature");
}

struct Script {
  std::string body;
  bool is_silent = false;
  int requests = 0;
};

Task<void> serve_one(std::shared_ptr<runtime::Stream> stream, Script* script) {
  std::byte buffer[4096];
  (void)co_await stream->read_some(buffer);
  ++script->requests;
  if (script->is_silent) {
    (void)co_await stream->read_some(buffer);  // until the client disconnects
    co_return;
  }
  const std::string response = fmt::format("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{}", script->body.size(), script->body);
  const ByteView parts[] = {as_bytes(response)};
  (void)co_await stream->write_all(parts);
}

Task<void> run_provider(runtime::Environment environment, Script* script) {
  const auto listener = co_await environment.network.listen({"", 80});
  runtime::TaskGroup connections(environment.executor);
  for (;;) {
    auto stream = co_await (*listener)->accept();
    if (!stream) co_return;
    connections.spawn(&serve_one, std::shared_ptr<runtime::Stream>(std::move(*stream)), script);
  }
}

runtime::SimOptions quiet() {
  runtime::SimOptions options;
  options.log_level = LogLevel::kError;
  return options;
}

struct ProviderWorld {
  ProviderWorld() : world(1, quiet()), peer(world.add_node("id")), broker(world.add_node("us")) {
    const auto rules = std::make_shared<auth::BearerRules>();
    rules->keys_url = "http://id/keys";
    provider = std::make_unique<IdentityProvider>(broker.environment(), rules);
    peer.spawn(&run_provider, peer.environment(), &script);
    EXPECT_TRUE(world.run(broker, provider->open()).has_value());
  }
  void refresh() { world.run(broker, provider->refresh_keys()); }
  // The token is always rejected; kNotFound means that its key is unknown.
  ErrorCode rejection(std::string_view key) const { return provider->check(token_by(key)).error().code(); }

  Script script;
  runtime::SimWorld world;
  runtime::SimNode& peer;
  runtime::SimNode& broker;
  std::unique_ptr<IdentityProvider> provider;
};

// Property: a new key is fetched when a token first names it, and unknown keys trigger at most one fetch every ten seconds. Fails
// if key rotation locks out all users, or unauthenticated clients can make the broker flood the provider.
TEST(IdentityProvider, refetches_for_unknown_keys) {
  ProviderWorld w;
  w.script.body = key_set("first");
  w.refresh();
  EXPECT_EQ(w.rejection("first"), ErrorCode::kSaslAuthenticationFailed);
  EXPECT_EQ(w.rejection("second"), ErrorCode::kNotFound);
  w.script.body = key_set("second");
  for (int i = 0; i < 100; ++i) w.refresh();
  EXPECT_EQ(w.script.requests, 1);
  w.world.run_for(IdentityProvider::kRefetchIntervalMin);
  w.refresh();
  EXPECT_EQ(w.script.requests, 2);
  EXPECT_EQ(w.rejection("second"), ErrorCode::kSaslAuthenticationFailed);
}

// Property: an invalid, oversized or missing response ends the fetch within seconds and keeps the cached keys. Fails if an
// unavailable or compromised provider blocks all authentication or exhausts memory.
TEST(IdentityProvider, keeps_cached_keys_when_a_fetch_fails) {
  ProviderWorld w;
  w.script.body = key_set("first");
  w.refresh();
  for (const std::string& body :
       {std::string("<html>"), std::string(R"({"keys":[]})"), std::string(3 << 20, ' ') + key_set("other")}) {
    w.world.run_for(IdentityProvider::kRefetchIntervalMin);
    w.script.body = body;
    w.refresh();
    EXPECT_EQ(w.rejection("first"), ErrorCode::kSaslAuthenticationFailed);
    EXPECT_EQ(w.rejection("other"), ErrorCode::kNotFound);
  }
  w.world.run_for(IdentityProvider::kRefetchIntervalMin);
  w.script.is_silent = true;
  const MonoTime before = w.broker.executor().now();
  w.refresh();
  EXPECT_LE(w.broker.executor().now() - before, 2 * IdentityProvider::kFetchTimeout);
  EXPECT_EQ(w.rejection("first"), ErrorCode::kSaslAuthenticationFailed);
}

// Property: if the provider is down when the node starts, authentication works soon after it recovers. Fails if the first client
// has to wait for the full refetch interval.
TEST(IdentityProvider, retries_quickly_while_it_has_no_keys) {
  ProviderWorld w;
  w.script.body = "<html>";
  w.refresh();
  EXPECT_EQ(w.rejection("first"), ErrorCode::kNotFound);
  w.script.body = key_set("first");
  w.world.run_for(IdentityProvider::kInitialRetryInterval);
  w.refresh();
  EXPECT_EQ(w.rejection("first"), ErrorCode::kSaslAuthenticationFailed);
}

}  // namespace
}  // namespace weir::server
