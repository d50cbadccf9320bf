#include "weir/auth/exchange.h"

#include <map>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "weir/auth/bearer.h"
#include "weir/auth/client_login.h"
#include "weir/auth/jaas.h"

namespace weir::auth {
namespace {

using namespace std::string_view_literals;

struct FakeCredentials final : Credentials {
  std::optional<ScramKeys> scram_keys(Hash hash, std::string_view user) const override {
    const auto found = keys.find({hash, std::string(user)});
    return found == keys.end() ? std::nullopt : std::optional(found->second);
  }
  std::optional<Secret> plain_password(std::string_view user) const override {
    return user == "config" ? std::optional(Secret("in clear")) : std::nullopt;
  }
  Bytes server_secret() const override { return to_bytes("secret"); }
  std::optional<TokenLogin> token(std::string_view id) const override {
    if (id != "token-1") return std::nullopt;
    return TokenLogin{.owner = {.name = "alice"}, .password = Secret("its hmac"), .expires_at = 5'000};
  }
  void add(Hash hash, const char* user, const char* password) {
    keys[{hash, user}] = make_scram_keys(hash, Secret(password), to_bytes("salt"), 10);
  }
  std::map<std::pair<Hash, std::string>, ScramKeys> keys;
};

Result<ExchangeStep> whole_step(Exchange& server, ByteView message) {
  Result<ExchangeStep> step = server.step(message);
  if (!step || step->wait == ExchangeStep::Wait::kNothing) return step;
  server.work();
  return server.resume();
}

// Runs both sides in turn. Returns the authenticated principal and the number of client messages.
std::pair<std::optional<std::string>, int> log_in(const FakeCredentials& credentials, const Identity& identity) {
  ClientLogin client(identity, "client");
  const std::unique_ptr<Exchange> server = begin_exchange(identity.mechanism, credentials, nullptr, "server");
  Bytes from_server;
  std::optional<std::string> who;
  for (int sent = 0;; ++sent) {
    const auto message = client.respond(from_server);
    if (!message) return {std::nullopt, sent};
    if (!*message) return {who, sent};
    const auto step = whole_step(*server, **message);
    if (!step) return {std::nullopt, sent + 1};
    if (step->principal) who = step->principal->text();
    from_server = step->reply;
  }
}

// Property: every mechanism accepts the correct password and no other, for either stored hash, and a nonexistent user fails at
// the same step as a wrong password. Fails if the number of messages reveals which users exist.
TEST(Exchange, every_mechanism_verifies_passwords) {
  FakeCredentials credentials;
  credentials.add(Hash::kSha256, "alice", "a secret");
  credentials.add(Hash::kSha512, "alice", "a secret");
  credentials.add(Hash::kSha512, "bob", "another");
  for (const std::string_view mechanism : mechanisms()) {
    const std::string name(mechanism);
    EXPECT_EQ(log_in(credentials, {name, "alice", Secret("a secret")}).first, "User:alice") << name;
    const auto mistyped = log_in(credentials, {name, "alice", Secret("a Secret")});
    const auto unknown = log_in(credentials, {name, "nobody", Secret("a secret")});
    EXPECT_EQ(mistyped.first, std::nullopt) << name;
    EXPECT_EQ(unknown, mistyped) << name;
  }
  EXPECT_EQ(log_in(credentials, {"PLAIN", "bob", Secret("another")}).first, "User:bob");
  EXPECT_EQ(log_in(credentials, {"SCRAM-SHA-256", "bob", Secret("another")}).first, std::nullopt) << "stored for SHA-512 only";
  EXPECT_EQ(log_in(credentials, {"PLAIN", "config", Secret("in clear")}).first, "User:config");
  EXPECT_EQ(log_in(credentials, {"PLAIN", "config", Secret("in Clear")}).first, std::nullopt);
  EXPECT_EQ(begin_exchange("GSSAPI", credentials, nullptr, "x"), nullptr);
}

// Property: a client cannot act as another user, and an incomplete message is rejected. Fails if the authorization ID is ignored.
TEST(Exchange, plain_rejects_incomplete_messages_and_impersonation) {
  FakeCredentials credentials;
  for (const std::string_view message :
       {""sv, "config"sv, "\0config"sv, "\0config\0"sv, "\0\0in clear"sv, "admin\0config\0in clear"sv}) {
    EXPECT_FALSE(begin_exchange("PLAIN", credentials, nullptr, "")->step(as_bytes(message)).has_value()) << message;
  }
  EXPECT_TRUE(whole_step(*begin_exchange("PLAIN", credentials, nullptr, ""), as_bytes("config\0config\0in clear"sv))
                  ->principal.has_value());
}

// Property: a delegation token authenticates its owner until it expires, and token and user credentials are not interchangeable.
// Fails if a token ID works as a user name, or the reverse.
TEST(Exchange, delegation_tokens_authenticate_their_owner) {
  FakeCredentials credentials;
  credentials.add(Hash::kSha256, "alice", "a secret");
  const auto enter = [&](const char* name, const char* password, bool by_token) {
    return log_in(credentials, {.mechanism = "SCRAM-SHA-256", .user = name, .password = Secret(password), .by_token = by_token})
        .first;
  };
  EXPECT_EQ(enter("token-1", "its hmac", true), "User:alice");
  EXPECT_EQ(enter("token-1", "its hmac", false), std::nullopt);
  EXPECT_EQ(enter("token-1", "a secret", true), std::nullopt);
  EXPECT_EQ(enter("alice", "a secret", true), std::nullopt);
  EXPECT_EQ(enter("token-2", "its hmac", true), std::nullopt);
}

// Property: a login's credential is valid for as long as it is stored unchanged. Fails if a password change leaves old logins
// valid, or invalidates a configured user.
TEST(CredentialRef, is_invalidated_by_a_password_change) {
  FakeCredentials credentials;
  credentials.add(Hash::kSha512, "alice", "a secret");
  const auto prove = [&](std::string_view user, std::string_view password) {
    const auto exchange = begin_exchange("PLAIN", credentials, nullptr, "");
    std::string message(1, '\0');
    message.append(user).append(1, '\0').append(password);
    return whole_step(*exchange, as_bytes(message))->credential;
  };
  const CredentialRef alice = prove("alice", "a secret");
  const CredentialRef configured = prove("config", "in clear");
  EXPECT_TRUE(alice.is_still_valid(credentials));
  credentials.add(Hash::kSha256, "alice", "for another hash");
  EXPECT_TRUE(alice.is_still_valid(credentials));
  credentials.add(Hash::kSha512, "alice", "a new secret");
  EXPECT_FALSE(alice.is_still_valid(credentials));
  credentials.keys.clear();
  EXPECT_FALSE(alice.is_still_valid(credentials));
  EXPECT_TRUE(configured.is_still_valid(credentials));
}

// Accepts "good" until the end of second 9, and "signed" after its keys have been refreshed.
struct ThreeTokens final : BearerTokenValidator {
  Result<Bearer> check(std::string_view token) const override {
    if (token == "good" || (token == "signed" && has_looked)) return Bearer{.user = "bob", .expires_at = 9'000};
    if (token == "signed") return fail(ErrorCode::kNotFound, "an unknown key");
    return fail(ErrorCode::kSaslAuthenticationFailed, "no use");
  }
  runtime::Task<void> refresh_keys() override {
    has_looked = true;
    co_return;
  }
  bool has_looked = false;
};

// Property: a valid token authenticates its subject. An invalid one gets the error challenge of RFC 7628, which the client
// acknowledges before the failure, as Kafka's clients expect. Fails if an invalid token ends the exchange at once, or another
// user's name is accepted.
TEST(Exchange, bearer_tokens) {
  const FakeCredentials credentials;
  ThreeTokens tokens;
  const auto begin = [&] { return begin_exchange("OAUTHBEARER", credentials, &tokens, ""); };
  const auto good =
      begin()->step(as_bytes("n,,\x01"
                             "auth=Bearer good\x01\x01"sv));
  ASSERT_TRUE(good.has_value() && good->principal.has_value());
  EXPECT_EQ(good->principal->text(), "User:bob");
  EXPECT_EQ(good->expires_at, 9'000);
  EXPECT_TRUE(begin()
                  ->step(as_bytes("n,a=bob,\x01"
                                  "auth=bearer good\x01"
                                  "x=y\x01\x01"sv))
                  .has_value());
  EXPECT_FALSE(begin()
                   ->step(as_bytes("n,a=alice,\x01"
                                   "auth=Bearer good\x01\x01"sv))
                   .has_value());

  const auto bad = begin();
  EXPECT_EQ(as_text(bad->step(as_bytes("n,,\x01"
                                       "auth=Bearer bad\x01\x01"sv))
                        ->reply),
            R"({"status":"invalid_token"})");
  EXPECT_EQ(bad->step(as_bytes("\x01"sv)).error().message(), R"({"status":"invalid_token"})");

  const auto unknown = begin();
  EXPECT_EQ(unknown
                ->step(as_bytes("n,,\x01"
                                "auth=Bearer signed\x01\x01"sv))
                ->wait,
            ExchangeStep::Wait::kKeys);
  tokens.has_looked = true;
  EXPECT_TRUE(unknown->resume()->principal.has_value());
  for (const std::string_view message : {""sv, "n,,"sv, "n,,\x01\x01"sv,
                                         "n,,\x01"
                                         "auth=Basic good\x01\x01"sv,
                                         "n,,\x01"
                                         "auth=Bearer good"sv}) {
    EXPECT_FALSE(begin()->step(as_bytes(message)).has_value()) << message;
  }
  EXPECT_EQ(begin_exchange("OAUTHBEARER", credentials, nullptr, ""), nullptr);
}

// Property: Weir's client logs in with a token, with or without extensions, and reports a rejection as an error although the
// server's first response is not one. Fails if the client treats a rejected token as a login, or waits forever.
TEST(Exchange, client_logs_in_with_bearer_tokens) {
  const FakeCredentials credentials;
  const ThreeTokens tokens;
  const auto enter = [&](const char* token) -> Result<std::string> {
    const Identity identity{
        .mechanism = "OAUTHBEARER", .user = "", .password = Secret(token), .extensions = "team=a\x01shift=night\x01"};
    ClientLogin client(identity, "");
    const auto server = begin_exchange(identity.mechanism, credentials, &tokens, "");
    WEIR_TRY(const auto first, client.respond({}));
    WEIR_TRY(const ExchangeStep step, server->step(*first));
    if (step.principal) return step.principal->text();
    WEIR_TRY(const auto acknowledged, client.respond(step.reply));
    WEIR_CHECK(server->step(acknowledged.value_or(Bytes())));
    return std::string("neither in nor out");
  };
  EXPECT_EQ(enter("good").value_or(""), "User:bob");
  EXPECT_EQ(enter("bad").error().message(), R"({"status":"invalid_token"})");
}

// Property: sasl.jaas.config is parsed as Java parses it, and formatted values parse back. Fails if quotes or backslashes in a
// password are lost.
TEST(Jaas, round_trips) {
  const auto entry = parse_jaas(
      "org.apache.kafka.common.security.plain.PlainLoginModule required\n  username=\"admin\"\n  user_bob='x' user_alice = "
      "\"a;b=c\" ;");
  ASSERT_TRUE(entry.has_value());
  EXPECT_EQ(entry->module, "org.apache.kafka.common.security.plain.PlainLoginModule");
  EXPECT_EQ(entry->option("username"), "admin");
  EXPECT_EQ(entry->option("user_alice"), "a;b=c");
  EXPECT_EQ(entry->option("user_bob"), "x");
  EXPECT_EQ(parse_jaas(R"(module required password='a"b \'+/=';)")->option("password"), "a\"b '+/=");
  EXPECT_EQ(entry->option("password"), "");
  const std::string password = "a\"b\\c;d = e";
  const auto back = parse_jaas(jaas_line("SCRAM-SHA-512", "al\"ice", password));
  ASSERT_TRUE(back.has_value());
  EXPECT_EQ(back->option("username"), "al\"ice");
  EXPECT_EQ(back->option("password"), password);
  for (const char* wrong :
       {"", "module", "module required", "module needed;", "module required a b;", "module required a=\"b;"}) {
    const auto rejected = parse_jaas(wrong);
    EXPECT_FALSE(rejected.has_value()) << wrong;
  }
}

TEST(Jaas, adopts_the_options_of_librdkafka) {
  std::map<std::string, std::string, std::less<>> options{{"security.protocol", "sasl_ssl"},
                                                          {"sasl.mechanisms", "PLAIN"},
                                                          {"sasl.username", "KEY"},
                                                          {"sasl.password", "a\"b"},
                                                          {"ssl.ca.location", "/ca.pem"}};
  adopt_librdkafka_options(options);
  const decltype(options) expected{{"security.protocol", "SASL_SSL"},
                                   {"sasl.mechanism", "PLAIN"},
                                   {"sasl.jaas.config", jaas_line("PLAIN", "KEY", "a\"b")},
                                   {"ssl.truststore.location", "/ca.pem"},
                                   {"ssl.truststore.type", "PEM"}};
  EXPECT_EQ(options, expected);
}

}  // namespace
}  // namespace weir::auth
