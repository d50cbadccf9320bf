#include "weir/auth/scram.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "weir/base/prng.h"
#include "weir/base/text.h"

namespace weir::auth {
namespace {

// The exchange of RFC 7677.
constexpr std::string_view kClientNonce = "rOprNGfwEbeRWgbNEkqO";
constexpr std::string_view kServerNonce = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
constexpr std::string_view kSalt = "W22ZaJ0SNY7soEsUEjb6gQ==";
constexpr std::string_view kFinal =
    "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";
constexpr std::string_view kSignature = "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=";

ScramKeys keys_of(const char* password) { return make_scram_keys(Hash::kSha256, Secret(password), *base64_decode(kSalt), 4096); }

// Property: both sides produce the RFC's example byte for byte. Fails if a key, the signed message or its order differs.
TEST(Scram, matches_the_rfc_example) {
  ScramClient client(Hash::kSha256, "user", Secret("pencil"), std::string(kClientNonce));
  ScramServer server(Hash::kSha256, {}, std::string(kServerNonce));
  const std::string first = client.begin();
  EXPECT_EQ(first, "n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
  const auto asking = server.begin(first);
  ASSERT_TRUE(asking.has_value());
  EXPECT_EQ(asking->user, "user");
  EXPECT_FALSE(asking->by_token);
  const std::string challenge = server.challenge(keys_of("pencil"));
  EXPECT_EQ(challenge, "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096");
  const auto final = client.respond(challenge);
  ASSERT_TRUE(final.has_value());
  EXPECT_EQ(*final, kFinal);
  const auto signature = server.finish(*final);
  ASSERT_TRUE(signature.has_value());
  EXPECT_EQ(*signature, kSignature);
  EXPECT_TRUE(client.check(*signature).has_value());
  EXPECT_FALSE(client.check("v=7rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=").has_value());
  EXPECT_FALSE(client.check("e=other-error").has_value());
}

// Property: user names and passwords of any characters work with either hash, and fail with one character changed. Fails if names
// are not escaped, or a proof is only partly compared.
TEST(Scram, only_the_correct_password_authenticates) {
  Prng draw(7);
  const auto text = [&] {
    std::string result;
    for (int64_t i = draw.between(1, 20); i > 0; --i) result += static_cast<char>(draw.between(1, 255));
    return result;
  };
  for (int round = 0; round < 20; ++round) {
    const Hash hash = draw.chance(50) ? Hash::kSha256 : Hash::kSha512;
    const std::string user = text() + ",=";
    const std::string password = text();
    std::string typed = password;
    const bool is_right = draw.chance(50);
    if (!is_right) typed.back() = static_cast<char>(typed.back() ^ 1);
    ScramClient client(hash, user, Secret(typed), "abc");
    ScramServer server(hash, {}, "def");
    const auto asking = server.begin(client.begin());
    ASSERT_TRUE(asking.has_value());
    EXPECT_EQ(asking->user, user);
    const ScramKeys keys = make_scram_keys(hash, Secret(password), to_bytes("salt"), 10);
    EXPECT_EQ(verify_password(hash, keys, Secret(typed)), is_right);
    const auto final = client.respond(server.challenge(keys));
    ASSERT_TRUE(final.has_value());
    EXPECT_EQ(server.finish(*final).has_value(), is_right);
  }
}

// Property: a proof is valid only for its own exchange and channel. Fails if the nonce or `c=` is not checked, which would allow
// replay attacks.
TEST(Scram, replayed_proofs_are_rejected) {
  ScramServer server(Hash::kSha256, {}, "other");
  ASSERT_TRUE(server.begin("n,,n=user,r=rOprNGfwEbeRWgbNEkqO").has_value());
  (void)server.challenge(keys_of("pencil"));
  EXPECT_FALSE(server.finish(kFinal).has_value());
  std::string rebound(kFinal);
  rebound.replace(rebound.find("biws"), 4, "eSws");  // "y,,"
  ScramServer same(Hash::kSha256, {}, std::string(kServerNonce));
  ASSERT_TRUE(same.begin("n,,n=user,r=rOprNGfwEbeRWgbNEkqO").has_value());
  (void)same.challenge(keys_of("pencil"));
  EXPECT_FALSE(same.finish(rebound).has_value());
}

// Property: the repeated client nonce of old librdkafka versions has its own error code, and no other wrong nonce has it. Fails
// if those clients are told that their password is wrong, or are authenticated.
TEST(Scram, a_repeated_client_nonce_is_recognized) {
  ScramServer server(Hash::kSha256, {}, "server");
  ASSERT_TRUE(server.begin("n,,n=user,r=client").has_value());
  (void)server.challenge(keys_of("pencil"));
  EXPECT_EQ(server.finish("c=biws,r=clientclientserver,p=AAAA").error().code(), ErrorCode::kUnsupportedVersion);
  EXPECT_EQ(server.finish("c=biws,r=otherclientserver,p=AAAA").error().code(), ErrorCode::kSaslAuthenticationFailed);
}

// Property: if the server offers channel binding, a client that claims it was not offered is rejected, and a client that uses it
// must bind to the server's certificate. Fails if a man in the middle can downgrade the exchange.
TEST(Scram, channel_binding_cannot_be_downgraded) {
  const ChannelBinding offered{.is_required = false, .end_point = to_bytes("hash of the certificate")};
  const ChannelBinding chosen{.is_required = true, .end_point = offered.end_point};
  EXPECT_FALSE(ScramServer(Hash::kSha256, offered, "x").begin("y,,n=,r=abc").has_value());
  EXPECT_TRUE(ScramServer(Hash::kSha256, offered, "x").begin("n,,n=,r=abc").has_value());
  EXPECT_TRUE(ScramServer(Hash::kSha256, {}, "x").begin("y,,n=,r=abc").has_value());
  EXPECT_FALSE(ScramServer(Hash::kSha256, {}, "x").begin("p=tls-server-end-point,,n=,r=abc").has_value());
  EXPECT_FALSE(ScramServer(Hash::kSha256, chosen, "x").begin("n,,n=,r=abc").has_value());
  for (const char* certificate : {"hash of the certificate", "hash of another one"}) {
    ScramServer server(Hash::kSha256, chosen, "x");
    const std::string header = "p=tls-server-end-point,,";
    const std::string bare = "n=,r=abc";
    ASSERT_TRUE(server.begin(header + bare).has_value());
    const std::string challenge = server.challenge(keys_of("pencil"));
    const std::string last = "c=" + base64_encode(as_bytes(header + certificate)) + ",r=abcx";
    const std::string message = fmt::format("{},{},{}", bare, challenge, last);
    const Bytes client_key =
        hmac(Hash::kSha256, salted_password(Hash::kSha256, "pencil", *base64_decode(kSalt), 4096), as_bytes("Client Key"));
    Bytes proof = hmac(Hash::kSha256, digest(Hash::kSha256, client_key), as_bytes(message));
    for (size_t i = 0; i < proof.size(); ++i) proof[i] ^= client_key[i];
    const bool is_ours = std::string_view(certificate) == as_text(*offered.end_point);
    EXPECT_EQ(server.finish(last + ",p=" + base64_encode(proof)).has_value(), is_ours) << certificate;
  }
}

// Property: malformed messages are rejected. Fails if a missing attribute is read as an empty one.
TEST(Scram, malformed_messages_are_rejected) {
  for (const char* first :
       {"", "n", "n,,", "n,,n=user", "n,,n=user,r=", "n,x,n=user,r=a", "n,,n=us=er,r=a", "n,,m=e,n=user,r=a", "x,,n=u,r=a"}) {
    EXPECT_FALSE(ScramServer(Hash::kSha256, {}, "x").begin(first).has_value()) << first;
  }
  for (const char* challenge : {"", "r=abc", "r=abcx,s=!,i=4096", "r=abcx,s=c2FsdA==,i=0", "r=abcx,s=c2FsdA==,i=2000000000",
                                "r=xabc,s=c2FsdA==,i=1", "r=abc,s=c2FsdA==,i=1"}) {
    ScramClient client(Hash::kSha256, "u", Secret("p"), "abc");
    (void)client.begin();
    EXPECT_FALSE(client.respond(challenge).has_value()) << challenge;
  }
  ScramServer server(Hash::kSha256, {}, "x");
  ASSERT_TRUE(server.begin("n,,n=user,r=abc").has_value());
  (void)server.challenge(keys_of("pencil"));
  for (const char* last : {"", "c=biws,r=abcx", "c=biws,r=abcx,p=", "c=biws,r=abcx,p=AAAA", "r=abcx,p=AAAA", ",p="}) {
    EXPECT_FALSE(server.finish(last).has_value()) << last;
  }
}

// Property: a nonexistent user always gets the same salt, which differs from other users'. Fails if the challenge reveals which
// users exist.
TEST(Scram, unknown_users_get_stable_mock_keys) {
  const Bytes secret = to_bytes("secret of the cluster");
  const ScramKeys one = make_mock_keys(Hash::kSha256, secret, "one");
  EXPECT_TRUE(equal(one.salt, make_mock_keys(Hash::kSha256, secret, "one").salt));
  EXPECT_FALSE(equal(one.salt, make_mock_keys(Hash::kSha256, secret, "two").salt));
  EXPECT_EQ(one.salt.size(), kSaltBytes);
  EXPECT_FALSE(verify_password(Hash::kSha256, one, Secret("")));

  ScramKeys of_kafka;
  of_kafka.salt = to_bytes("1k2xr0pj5h9c3m8vq7d6w4zabc");
  of_kafka.iterations = 8192;
  const ScramKeys alike = make_mock_keys(Hash::kSha256, secret, "one", parameters_of(of_kafka));
  EXPECT_EQ(alike.salt.size(), of_kafka.salt.size());
  EXPECT_EQ(alike.iterations, 8192);
  EXPECT_TRUE(parameters_of(alike).has_text_salt);
  EXPECT_FALSE(parameters_of(one).has_text_salt);
  EXPECT_EQ(make_mock_keys(Hash::kSha256, secret, "one", {.salt_bytes = 100}).salt.size(), 100U);
}

}  // namespace
}  // namespace weir::auth
