// SASL logins from a client's point of view: rejection, session expiry and credential revocation.
#include <algorithm>

#include <gtest/gtest.h>

#include "weir/base/text.h"
#include "weir/node/auth/broker_access_control.h"
#include "weir/node/broker_fixture_test.h"
#include "weir/oauth/token_request.h"
#include "weir/protocol/alter_user_scram_credentials.h"
#include "weir/protocol/create_delegation_token.h"
#include "weir/protocol/expire_delegation_token.h"
#include "weir/protocol/heartbeat.h"
#include "weir/protocol/list_groups.h"
#include "weir/protocol/sasl_authenticate.h"
#include "weir/protocol/sasl_handshake.h"
#include "weir/rpc/network_connection.h"

namespace weir::node {
namespace {

using namespace std::chrono_literals;

constexpr uint16_t kPlaintextControllerPort = 9093;  // the controller listener does not authenticate

struct SaslBroker : SimBroker {
  explicit SaslBroker(Duration session = 0ms, size_t connections_max = 100)
      : SimBroker(1, quiet(), [=](NodeOptions& options) {
          options.server.max_connections = connections_max;
          server::ListenerOptions& clients = options.server.listeners.front();
          clients.mechanisms = {"PLAIN", "SCRAM-SHA-256"};
          if (session > 0ms) clients.session_max = {{"PLAIN", session}, {"SCRAM-SHA-256", session}};
          options.static_config["delegation.token.secret.key"] = "a secret of the cluster";
        }) {}

  // Without a password, deletes the user.
  ErrorCode set_password(const std::string& user, std::optional<std::string> password) {
    protocol::AlterUserScramCredentialsRequest request;
    if (password) {
      const Bytes salt = to_bytes("salt of " + user + *password);
      const Bytes salted = auth::salted_password(auth::Hash::kSha256, *password, salt, auth::kIterationsMin);
      request.upsertions.push_back({.name = user,
                                    .mechanism = 1,
                                    .iterations = auth::kIterationsMin,
                                    .salt = SharedBytes::copy_of(salt),
                                    .salted_password = SharedBytes::copy_of(salted)});
    } else {
      request.deletions.push_back({.name = user, .mechanism = 1});
    }
    const auto answer = connect(kPlaintextControllerPort).call(request, 0);
    return answer ? answer->results.at(0).error_code : answer.error().code();
  }
};

protocol::SaslHandshakeRequest choose(const std::string& mechanism) {
  protocol::SaslHandshakeRequest request;
  request.mechanism = mechanism;
  return request;
}

protocol::SaslAuthenticateRequest sasl_message_of(std::string_view text) {
  protocol::SaslAuthenticateRequest request;
  request.auth_bytes = SharedBytes::copy_of(as_bytes(text));
  return request;
}

protocol::SaslAuthenticateRequest plain(std::string_view user, std::string_view password) {
  std::string message(1, '\0');
  message.append(user).append(1, '\0').append(password);
  return sasl_message_of(message);
}

// The response to a PLAIN login, or the connection error.
Result<protocol::SaslAuthenticateResponse> log_in(Wire& wire, std::string_view user, std::string_view password) {
  WEIR_TRY(const auto chosen, wire.call(choose("PLAIN"), 1));
  if (chosen.error_code != ErrorCode::kNone) return fail(chosen.error_code);
  return wire.call(plain(user, password), 2);
}

bool is_served(Wire& wire) { return wire.call(protocol::ListGroupsRequest(), 4).has_value(); }

// Property: a rejected client receives the reason, even if it has already sent further requests. Fails if those requests close
// the connection before the response is sent.
TEST(Logins, a_rejection_reaches_a_pipelining_client) {
  SaslBroker broker;
  ASSERT_TRUE(broker.start());
  Wire wire = broker.connect();
  wire.ask(protocol::ApiVersionsRequest(), 0);
  wire.ask(choose("PLAIN"), 1);
  wire.ask(plain("nobody", "guessed"), 2);
  for (int more = 0; more < 3; ++more) wire.ask(protocol::ListGroupsRequest(), 4);
  ASSERT_TRUE(wire.answer<protocol::ApiVersionsRequest>(0).has_value());
  ASSERT_TRUE(wire.answer<protocol::SaslHandshakeRequest>(1).has_value());
  const auto rejected = wire.answer<protocol::SaslAuthenticateRequest>(2);
  ASSERT_TRUE(rejected.has_value()) << rejected.error().describe();
  EXPECT_EQ(rejected->error_code, ErrorCode::kSaslAuthenticationFailed);
  EXPECT_EQ(wire.receive().error().code(), ErrorCode::kConnectionClosed);
}

// Property: connections are closed when their user is deleted or changes the password; other connections remain. Fails if a
// revoked user can continue on an open connection.
TEST(Logins, connections_close_when_the_password_changes) {
  SaslBroker broker;
  ASSERT_TRUE(broker.start());
  for (const char* user : {"alice", "bob", "carol"}) ASSERT_EQ(broker.set_password(user, "first"), ErrorCode::kNone);
  Wire alice = broker.connect();
  Wire bob = broker.connect();
  Wire carol = broker.connect();
  ASSERT_EQ(log_in(alice, "alice", "first")->error_code, ErrorCode::kNone);
  ASSERT_EQ(log_in(bob, "bob", "first")->error_code, ErrorCode::kNone);
  ASSERT_EQ(log_in(carol, "carol", "first")->error_code, ErrorCode::kNone);
  ASSERT_TRUE(is_served(alice) && is_served(bob) && is_served(carol));
  ASSERT_EQ(broker.set_password("alice", std::nullopt), ErrorCode::kNone);
  ASSERT_EQ(broker.set_password("bob", "second"), ErrorCode::kNone);
  EXPECT_FALSE(is_served(alice));
  EXPECT_FALSE(is_served(bob));
  EXPECT_TRUE(is_served(carol));
  Wire again = broker.connect();
  EXPECT_EQ(log_in(again, "bob", "second")->error_code, ErrorCode::kNone);
}

// Property: at the limit of unauthenticated connections, each new one evicts the oldest, and a client that logs in is served.
// Fails if silent clients can occupy all slots.
TEST(Logins, unauthenticated_connections_are_evicted) {
  SaslBroker broker(0ms, 16);
  ASSERT_TRUE(broker.start());
  ASSERT_EQ(broker.set_password("alice", "secret"), ErrorCode::kNone);
  std::vector<Wire> silent;
  for (int i = 0; i < 40; ++i) silent.push_back(broker.connect());
  Wire alice = broker.connect();
  EXPECT_EQ(log_in(alice, "alice", "secret")->error_code, ErrorCode::kNone);
  EXPECT_TRUE(is_served(alice));
  EXPECT_EQ(silent.front().receive(1s).error().code(), ErrorCode::kConnectionClosed);
  EXPECT_EQ(silent.back().receive(1s).error().code(), ErrorCode::kDeadlineExceeded);
}

// Property: beside idle, slow and guessing clients at the same address, every valid login ends within a second of simulated time.
// Fails if it waits for their frames, or for the delays of their failures.
TEST(Logins, a_crowd_does_not_delay_a_valid_login) {
  SaslBroker broker(0ms, 200);
  ASSERT_TRUE(broker.start());
  ASSERT_EQ(broker.set_password("alice", "secret"), ErrorCode::kNone);
  const Bytes incomplete_frame = {std::byte{0}, std::byte{0}, std::byte{1}, std::byte{0}, std::byte{0}, std::byte{18}};
  std::vector<Wire> crowd;
  for (int round = 0; round < 10; ++round) {
    for (int i = 0; i < 12; ++i) {
      crowd.push_back(broker.connect());
      crowd.push_back(broker.connect());
      ASSERT_TRUE(crowd.back().send(incomplete_frame).has_value());
      crowd.push_back(broker.connect());
      crowd.back().ask(choose("PLAIN"), 1);
      crowd.back().ask(plain("admin", "guessed"), 2);
    }
    const MonoTime began = broker.visitor.executor().now();
    Wire alice = broker.connect();
    const auto response = log_in(alice, "alice", "secret");
    ASSERT_TRUE(response.has_value()) << response.error().describe();
    EXPECT_EQ(response->error_code, ErrorCode::kNone);
    EXPECT_TRUE(is_served(alice));
    EXPECT_LT(broker.visitor.executor().now() - began, 1s) << "round " << round;
    alice.close();
  }
}

// Property: a login that began with the old password fails after a password change. Fails if a client with the old password can
// log in during the change and stay connected.
TEST(Logins, a_password_change_fails_a_login_in_progress) {
  SaslBroker broker;
  ASSERT_TRUE(broker.start());
  ASSERT_EQ(broker.set_password("alice", "first"), ErrorCode::kNone);
  Wire wire = broker.connect();
  auth::ScramClient client(auth::Hash::kSha256, "alice", auth::Secret("first"), "client");
  ASSERT_TRUE(wire.call(choose("SCRAM-SHA-256"), 1).has_value());
  const auto challenge = wire.call(sasl_message_of(client.begin()), 2);
  ASSERT_EQ(challenge->error_code, ErrorCode::kNone);
  const auto proof = client.respond(as_text(challenge->auth_bytes.view()));
  ASSERT_TRUE(proof.has_value());
  ASSERT_EQ(broker.set_password("alice", "second"), ErrorCode::kNone);
  EXPECT_EQ(wire.call(sasl_message_of(*proof), 2)->error_code, ErrorCode::kSaslAuthenticationFailed);
}

// Property: a node whose identity provider URL has no host fails to start, with a message. Fails if it crashes or serves without
// the provider.
TEST(Logins, a_provider_url_without_a_host_fails_startup) {
  SimBroker broker(1, SimBroker::quiet(), [](NodeOptions& options) {
    const auto rules = std::make_shared<auth::BearerRules>();
    rules->keys_url = "https://";
    options.server.listeners.front().bearer_rules = rules;
  });
  ASSERT_FALSE(broker.start());
  EXPECT_EQ(broker.outcome().error().code(), ErrorCode::kInvalidConfig);
}

struct OneUser final : auth::Credentials {
  std::optional<auth::ScramKeys> scram_keys(auth::Hash hash, std::string_view user) const override {
    if (user != "stored") return std::nullopt;
    return auth::make_scram_keys(hash, auth::Secret("in the log"), to_bytes("salt"), auth::kIterationsMin);
  }
  std::optional<auth::Secret> plain_password(std::string_view) const override { return std::nullopt; }
  Bytes server_secret() const override { return to_bytes("secret"); }
  auth::ScramParameters mock_parameters(auth::Hash, std::string_view) const override {
    return {.salt_bytes = 26, .iterations = 8192};
  }
};

// Property: a configured user can log in to SQL with the configured password and has the same challenge as a nonexistent user. A
// password stored in the cluster takes precedence. Fails if a salt reveals which users are configured.
TEST(ServiceCredentials, include_configured_users) {
  const OneUser cluster;
  const auth::PlainUsers configured{{"app", auth::Secret("in the file")}, {"stored", auth::Secret("in the file")}};
  ServiceCredentials credentials(cluster, configured);
  credentials.set_keys(derive_configured_keys(configured, credentials.configured_mock_keys()));
  const auto opens = [&](const char* user, const char* password) {
    const auto keys = credentials.scram_keys(auth::Hash::kSha256, user);
    return keys && auth::verify_password(auth::Hash::kSha256, *keys, auth::Secret(password));
  };
  EXPECT_TRUE(opens("app", "in the file"));
  EXPECT_FALSE(opens("app", "in the log"));
  EXPECT_TRUE(opens("stored", "in the log"));
  EXPECT_FALSE(opens("stored", "in the file"));
  EXPECT_FALSE(opens("nobody", "in the file"));
  const auth::ScramKeys unknown = auth::keys_or_mock(cluster, auth::Hash::kSha256, "app");
  EXPECT_EQ(credentials.scram_keys(auth::Hash::kSha256, "app")->salt, unknown.salt);
  EXPECT_EQ(credentials.scram_keys(auth::Hash::kSha256, "app")->iterations, 8192);
}

// Property: HTTP and SQL accept only signed tokens, from the provider of the Kafka client listeners. Fails if a local test
// listener that accepts unsigned tokens also opens the externally reachable HTTP and SQL listeners.
TEST(BrokerAccessControl, accepts_only_signed_tokens) {
  struct NoTokens final : auth::BearerTokenValidator {
    Result<auth::Bearer> check(std::string_view) const override { return fail(ErrorCode::kSaslAuthenticationFailed); }
    Task<void> refresh_keys() override { co_return; }
  } tokens;
  const auto listener = [&](bool is_unsecured, bool serves_controller) {
    auth::BearerRules rules;
    rules.accepts_unsecured = is_unsecured;
    server::ListenerOptions options;
    options.serves_controller = serves_controller;
    options.bearer_rules = std::make_shared<const auth::BearerRules>(std::move(rules));
    options.bearer = &tokens;
    return options;
  };
  EXPECT_EQ(service_token_validator({listener(true, false), listener(false, true), {}}), nullptr);
  EXPECT_EQ(service_token_validator({listener(true, false), listener(false, false)}), &tokens);
}

// Property: an expired session is closed at its next request, and a client that re-authenticates in time continues, but only as
// the same user (KIP-368, as measured on Apache Kafka). Fails if an expired session is served or can change its principal.
TEST(Logins, sessions_expire_unless_reauthenticated) {
  SaslBroker broker(8s);
  ASSERT_TRUE(broker.start());
  for (const char* user : {"alice", "bob"}) ASSERT_EQ(broker.set_password(user, "secret"), ErrorCode::kNone);
  const auto enter = [&](Wire& wire) {
    const auto answer = log_in(wire, "alice", "secret");
    return answer ? answer->session_lifetime_ms : -1;
  };
  Wire stays = broker.connect();
  Wire leaves = broker.connect();
  Wire changes = broker.connect();
  for (Wire* wire : {&stays, &leaves, &changes}) EXPECT_EQ(enter(*wire), 8'000);
  broker.world.run_for(7s);
  ASSERT_TRUE(is_served(leaves) && is_served(stays));
  EXPECT_EQ(enter(stays), 8'000);
  EXPECT_EQ(stays.call(choose("PLAIN"), 1)->error_code, ErrorCode::kIllegalSaslState) << "within a second";
  broker.world.run_for(2s);
  EXPECT_TRUE(is_served(stays));
  EXPECT_FALSE(is_served(leaves));
  EXPECT_EQ(log_in(changes, "bob", "secret")->error_code, ErrorCode::kSaslAuthenticationFailed);
  EXPECT_FALSE(is_served(changes));

  Wire late = broker.connect();
  EXPECT_EQ(enter(late), 8'000);
  broker.world.run_for(20s);
  EXPECT_EQ(enter(late), 8'000) << "a login after the session expired";
  EXPECT_TRUE(is_served(late));
  broker.world.run_for(2s);
  EXPECT_EQ(late.call(choose("SCRAM-SHA-256"), 1)->error_code, ErrorCode::kNone);
  EXPECT_FALSE(is_served(late)) << "the mechanism changed";
}

// Property: a request sent between two SASL messages gets an error response and closes the connection (KIP-368, as measured on
// Apache Kafka). Fails if it is served, or the client gets no reason for the disconnect.
TEST(Logins, requests_during_a_sasl_exchange_are_rejected) {
  SaslBroker broker(8s);
  ASSERT_TRUE(broker.start());
  ASSERT_EQ(broker.set_password("alice", "secret"), ErrorCode::kNone);
  Wire first = broker.connect();
  Wire again = broker.connect();
  ASSERT_EQ(log_in(again, "alice", "secret")->error_code, ErrorCode::kNone);
  for (Wire* wire : {&first, &again}) {
    ASSERT_EQ(wire->call(choose("PLAIN"), 1)->error_code, ErrorCode::kNone);
    const auto answer = wire->call(protocol::ListGroupsRequest(), 4);
    ASSERT_TRUE(answer.has_value());
    EXPECT_EQ(answer->error_code, ErrorCode::kIllegalSaslState);
    EXPECT_EQ(wire->receive().error().code(), ErrorCode::kConnectionClosed);
  }
}

struct Load {
  int answered = 0;
  std::vector<std::string> errors;
};

Task<void> ask_on(rpc::ConnectionPtr connection, runtime::Executor* executor, MonoTime until, Load* load) {
  while (executor->now() < until) {
    const auto answer = co_await connection->call(protocol::ListGroupsRequest(), {Deadline::at(executor->now() + 10s), {}});
    if (answer)
      ++load->answered;
    else
      co_return load->errors.push_back(answer.error().describe());
    (void)co_await runtime::sleep_until(*executor, executor->now() + 5ms);
  }
}

Task<Result<void>> load_connection(runtime::Environment environment, std::shared_ptr<const auth::Identity> identity, Load* load) {
  runtime::TaskGroup group(environment.executor);
  const MonoTime until = environment.executor.now() + 60s;
  WEIR_CO_TRY(const rpc::ConnectionPtr connection,
              co_await rpc::NetworkConnection::open(environment, group, {"broker", 9092}, {.identity = identity}, {}));
  runtime::TaskGroup askers(environment.executor);
  for (int i = 0; i < 8; ++i) askers.spawn(&ask_on, connection, &environment.executor, until, load);
  (void)co_await askers.join();
  connection->close();
  (void)co_await group.join();
  co_return Result<void>();
}

// Property: Weir's client connections outlive their sessions while many calls share them. Fails if a request is sent during
// re-authentication, or the session expires first.
TEST(Logins, clients_reauthenticate_under_load) {
  SaslBroker broker(2s);
  ASSERT_TRUE(broker.start());
  ASSERT_EQ(broker.set_password("alice", "secret"), ErrorCode::kNone);
  const auto identity = std::make_shared<auth::Identity>(auth::Identity{"SCRAM-SHA-256", "alice", auth::Secret("secret")});
  Load load;
  const Result<void> done = broker.world.run(broker.visitor, load_connection(broker.visitor.environment(), identity, &load));
  ASSERT_TRUE(done.has_value()) << done.error().describe();
  EXPECT_TRUE(load.errors.empty()) << load.errors.front();
  EXPECT_GT(load.answered, 10'000);
}

// Issues a sequence of tokens, each valid for ten seconds.
struct ShortTokens final : auth::TokenSource {
  explicit ShortTokens(const runtime::Environment& environment) : environment(environment) {}
  std::shared_ptr<TokenSource> bind(const runtime::Environment& from) const override {
    return std::make_shared<ShortTokens>(from);
  }
  Task<Result<auth::Secret>> next(Deadline, runtime::StopToken) override {
    ++given;
    co_return oauth::unsigned_token(R"("sub":"job")", environment.clock.wall_ms(), 10s);
  }
  runtime::Environment environment;
  int given = 0;
};

// Property: Weir's client connections outlive their first tokens while many calls share them. Fails if a connection ends with its
// first token, or re-authenticates with it.
TEST(Logins, clients_renew_their_tokens_under_load) {
  SimBroker broker(1, SimBroker::quiet(), [](NodeOptions& options) {
    const auto rules = std::make_shared<auth::BearerRules>();
    rules->accepts_unsecured = true;
    rules->clock_skew = 0s;
    options.server.listeners.front().mechanisms = {"OAUTHBEARER"};
    options.server.listeners.front().bearer_rules = rules;
  });
  ASSERT_TRUE(broker.start());
  const auto tokens = std::make_shared<ShortTokens>(broker.visitor.environment());
  const auto identity = std::make_shared<auth::Identity>();
  identity->mechanism = "OAUTHBEARER";
  identity->tokens = tokens;
  Load load;
  const Result<void> done = broker.world.run(broker.visitor, load_connection(broker.visitor.environment(), identity, &load));
  ASSERT_TRUE(done.has_value()) << done.error().describe();
  EXPECT_TRUE(load.errors.empty()) << load.errors.front();
  EXPECT_GT(load.answered, 10'000);
  EXPECT_GE(tokens->given, 6);
  EXPECT_LE(tokens->given, 9);
}

// Logs in like a Java client with tokenauth=true.
Result<protocol::SaslAuthenticateResponse> log_in_with_token(Wire& wire, const protocol::CreateDelegationTokenResponse& token) {
  WEIR_TRY(const auto chosen, wire.call(choose("SCRAM-SHA-256"), 1));
  if (chosen.error_code != ErrorCode::kNone) return fail(chosen.error_code);
  const auto say = [&](std::string_view message) { return wire.call(sasl_message_of(message), 2); };
  auth::ScramClient client(auth::Hash::kSha256, token.token_id, auth::Secret(base64_encode(token.hmac.view())), "client", true);
  WEIR_TRY(const auto challenge, say(client.begin()));
  if (challenge.error_code != ErrorCode::kNone) return challenge;
  WEIR_TRY(const std::string proof, client.respond(as_text(challenge.auth_bytes.view())));
  return say(proof);
}

// Property: a delegation token authenticates its owner from creation until expiry, cannot create further tokens, and is revoked
// when its owner is deleted. Fails if a deleted user keeps access through a token.
TEST(Logins, delegation_tokens_are_revoked_with_their_owner) {
  SaslBroker broker;
  ASSERT_TRUE(broker.start());
  ASSERT_EQ(broker.set_password("alice", "secret"), ErrorCode::kNone);
  EXPECT_EQ(broker.connect(kPlaintextControllerPort).call(protocol::CreateDelegationTokenRequest(), 3)->error_code,
            ErrorCode::kDelegationTokenRequestNotAllowed);
  Wire owner = broker.connect();
  ASSERT_EQ(log_in(owner, "alice", "secret")->error_code, ErrorCode::kNone);
  protocol::CreateDelegationTokenRequest wish;
  wish.max_lifetime_ms = 60'000;
  const auto token = owner.call(wish, 3);
  const auto other = owner.call(protocol::CreateDelegationTokenRequest(), 3);
  ASSERT_TRUE(token.has_value() && other.has_value());
  ASSERT_EQ(token->error_code, ErrorCode::kNone);

  Wire program = broker.connect();
  const auto in = log_in_with_token(program, *token);
  ASSERT_TRUE(in.has_value()) << in.error().describe();
  ASSERT_EQ(in->error_code, ErrorCode::kNone) << in->error_message.value_or("");
  EXPECT_GT(in->session_lifetime_ms, 50'000);
  EXPECT_LE(in->session_lifetime_ms, 60'000);
  EXPECT_EQ(program.call(wish, 3)->error_code, ErrorCode::kDelegationTokenRequestNotAllowed);

  broker.world.run_for(61s);
  Wire late = broker.connect();
  EXPECT_EQ(log_in_with_token(late, *token)->error_code, ErrorCode::kSaslAuthenticationFailed);
  EXPECT_FALSE(is_served(program));

  Wire orphan = broker.connect();
  ASSERT_EQ(log_in_with_token(orphan, *other)->error_code, ErrorCode::kNone);
  ASSERT_EQ(broker.set_password("alice", std::nullopt), ErrorCode::kNone);
  EXPECT_FALSE(is_served(orphan));
  Wire after = broker.connect();
  EXPECT_EQ(log_in_with_token(after, *other)->error_code, ErrorCode::kSaslAuthenticationFailed);
}

}  // namespace
}  // namespace weir::node
