#include "weir/pgwire/login.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/base/writer.h"
#include "weir/pgwire/login_throttle.h"

namespace weir::pgwire {
namespace {

using testing::ElementsAre;

// One user, alice, whose password can be changed.
class OneUser final : public auth::Credentials {
 public:
  std::optional<auth::ScramKeys> scram_keys(auth::Hash hash, std::string_view user) const override {
    if (user != "alice" || hash != auth::Hash::kSha256) return std::nullopt;
    return auth::make_scram_keys(hash, auth::Secret(password), to_bytes("twenty bytes of salt"), auth::kIterationsMin);
  }
  std::optional<auth::Secret> plain_password(std::string_view) const override { return std::nullopt; }
  Bytes server_secret() const override { return to_bytes("secret"); }

  const char* password = "pencil";
};

Bytes initial(std::string_view mechanism, std::string_view message) {
  Writer out;
  out.bytes(as_bytes(mechanism));
  out.i8(0);
  out.i32(static_cast<int32_t>(message.size()));
  out.bytes(as_bytes(message));
  return std::move(out).take();
}

struct Outcome {
  ErrorCode error = ErrorCode::kNone;
  size_t challenge_bytes = 0;
};

// Logs in without TLS. Like real clients, it leaves the SCRAM user name empty.
Outcome log_in(std::string user, const char* password) {
  const OneUser credentials;
  Login login(credentials, std::move(user), {}, "server");
  auth::ScramClient client(auth::Hash::kSha256, "", auth::Secret(password), "client");
  const auto challenge = login.handle_message(initial("SCRAM-SHA-256", client.begin()));
  if (!challenge) return {challenge.error().code()};
  const auto proof = client.respond(challenge->reply);
  EXPECT_TRUE(proof) << proof.error().message();
  const auto end = login.handle_message(as_bytes(*proof));
  if (end) EXPECT_TRUE(end->is_complete && client.check(end->reply));
  return {end ? ErrorCode::kNone : end.error().code(), challenge->reply.size()};
}

// Property: only the password of the startup message's user is accepted, and an unknown user gets the same number and length of
// messages. Fails if a client can discover user names or log in as another user.
TEST(Login, accepts_only_the_correct_password) {
  EXPECT_EQ(log_in("alice", "pencil").error, ErrorCode::kNone);
  const Outcome wrong = log_in("alice", "pen");
  const Outcome unknown = log_in("bob", "pencil");
  EXPECT_EQ(wrong.error, ErrorCode::kSaslAuthenticationFailed);
  EXPECT_EQ(unknown.error, ErrorCode::kSaslAuthenticationFailed);
  EXPECT_EQ(wrong.challenge_bytes, unknown.challenge_bytes);
}

// Property: a password change fails a login in progress and invalidates a completed one. Fails if the old password still gives
// access.
TEST(Login, password_change_invalidates_the_login) {
  OneUser credentials;
  for (const bool is_changed_before_the_end : {true, false}) {
    credentials.password = "pencil";
    Login login(credentials, "alice", {}, "server");
    auth::ScramClient client(auth::Hash::kSha256, "", auth::Secret("pencil"), "client");
    const auto proof = client.respond(login.handle_message(initial("SCRAM-SHA-256", client.begin()))->reply);
    if (is_changed_before_the_end) credentials.password = "pen";
    EXPECT_EQ(login.handle_message(as_bytes(*proof)).has_value(), !is_changed_before_the_end);
    credentials.password = "pen";
    EXPECT_FALSE(login.credential().is_still_valid(credentials));
  }
}

// Property: over TLS, channel binding is offered first, and a client that believes it was not offered is rejected. Fails if a man
// in the middle can remove it from the list.
TEST(Login, enforces_channel_binding) {
  const OneUser credentials;
  const Bytes channel = to_bytes("hash of the certificate");
  EXPECT_THAT(Login(credentials, "alice", {}, "n").mechanisms(), ElementsAre("SCRAM-SHA-256"));
  EXPECT_THAT(Login(credentials, "alice", channel, "n").mechanisms(), ElementsAre("SCRAM-SHA-256-PLUS", "SCRAM-SHA-256"));
  EXPECT_FALSE(Login(credentials, "alice", channel, "n").handle_message(initial("SCRAM-SHA-256", "y,,n=,r=abc")));
  EXPECT_TRUE(Login(credentials, "alice", channel, "n").handle_message(initial("SCRAM-SHA-256", "n,,n=,r=abc")));
  EXPECT_TRUE(Login(credentials, "alice", channel, "n")
                  .handle_message(initial("SCRAM-SHA-256-PLUS", "p=tls-server-end-point,,n=,r=abc")));
  EXPECT_FALSE(
      Login(credentials, "alice", {}, "n").handle_message(initial("SCRAM-SHA-256-PLUS", "p=tls-server-end-point,,n=,r=abc")));
}

// Property: malformed messages are rejected, whatever lengths they declare. Fails if a read goes past the end of the message.
TEST(Login, rejects_malformed_messages) {
  const OneUser credentials;
  Bytes cut = initial("SCRAM-SHA-256", "n,,n=,r=abc");
  cut.pop_back();
  Bytes bare = to_bytes("SCRAM-SHA-256");
  for (const Bytes& message : {Bytes(), cut, bare, initial("PLAIN", "a"), initial("SCRAM-SHA-256", "")}) {
    const auto step = Login(credentials, "alice", {}, "n").handle_message(message);
    ASSERT_FALSE(step);
    EXPECT_EQ(step.error().code(), ErrorCode::kInvalidRequest);
  }
}

// Property: the delay grows with each failure, up to a limit, separately for each user and address. Fails if guessing stays cheap
// or locks out other users.
TEST(LoginThrottle, delay_grows_with_each_failure) {
  LoginThrottle throttle;
  MonoTime now{1};
  Duration before{};
  for (int i = 0; i < 20; ++i) {
    const Duration pause = throttle.record_failure("10.0.0.1", "alice", now);
    EXPECT_TRUE(pause > before || pause == LoginThrottle::kDelayMax);
    before = pause;
    EXPECT_EQ(throttle.next_attempt_at("10.0.0.1", "alice"), now + pause);  // also after a reconnect
    now = now + pause;
  }
  EXPECT_EQ(before, LoginThrottle::kDelayMax);
  EXPECT_EQ(throttle.record_failure("10.0.0.1", "bob", now), LoginThrottle::kDelayMin);
  EXPECT_EQ(throttle.record_failure("10.0.0.2", "alice", now), LoginThrottle::kDelayMin);
  throttle.record_success("10.0.0.1", "alice");
  EXPECT_EQ(throttle.record_failure("10.0.0.1", "alice", now), LoginThrottle::kDelayMin);
}

}  // namespace
}  // namespace weir::pgwire
