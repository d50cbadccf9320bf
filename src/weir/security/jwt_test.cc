#include "weir/security/jwt.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "weir/auth/digest.h"
#include "weir/base/text.h"

namespace weir::security {
namespace {

// Keys and tokens generated with the openssl command: subject alice, audiences "kafka" and "other", issuer https://id.example,
// valid from second 1000 to 2000.
constexpr std::string_view kKeySet =
    R"({"keys":[{"kty":"RSA","kid":"r1","use":"sig","n":"pVNzJu5S1x5zqAaLrLRFlqxL8WMsdWhv4GnFJObwakSaLeMhVAu1cMgJsaxO)"
    "9woerkml_90aYCMQV4bONuC7JNnyPwKn5V7Y43W5zdIZ7yvfcIlMko1hXwKTHvZXjud01i4ppYTbsmgZwezmoP9NAk9QeLW7AdUD1pd3Y_29pj"
    "Yd6OpB2ecvkeOjCoNn53a3o4W2baLmIB5ozhQ1O10zkJMtmYMPjdYJvnrcqmfHqcMs_9eJI20i8XqtnmrmRyMBF3ckOTRngx0jvyz14MMpZMuz"
    R"(ZGHgS0ZD19sTN5h3kY1VnLao4hrxq0LK6nwn5dFb4h41PtNyuxfekpbX8jwVnw","e":"AQAB"},{"kty":"EC","kid":"e1","crv":"P-25)"
    R"(6","x":"4cvVGorfkQoDianxjgqX_kviGNDB8ZQCZm7KbwzodJE","y":"shc3BIdmKP9Mq8PFO7AqDm8x5OQMIw9xGkHKwRKo1lI"},{"kty")"
    R"(:"oct","kid":"o1","k":"AAAA"}]})";
constexpr std::string_view kByRsa =
    "eyJhbGciOiJSUzI1NiIsImtpZCI6InIxIn0.eyJpc3MiOiJodHRwczovL2lkLmV4YW1wbGUiLCJhdWQiOlsia2Fma2EiLCJvdGhlciJdLCJzdW"
    "IiOiJhbGljZSIsImlhdCI6MTAwMCwiZXhwIjoyMDAwLCJzY29wZSI6InJlYWQifQ.FrZ8rzB4FlYu5mAh0INEzdE844ixudhyXJX1N7CZZRa35"
    "WlF2yqPh1CMyWiD7AfjRRVnfIFMoHPZ8hOx2YMt3mhCu4xUfjGo3kZ2RNpsG028i23av-C4g2w6G8HHQ2hbWgwZxC8I_gdpWkPzFi-TEBsx3rs"
    "036pYBkiaZIAf3yA6NYdhF3TInwim1kNxubaeoQ6yKhiKJXk3uCQFyvWqS0fTP_C3Tq61lSHhkBYuST9bWKlRIpkc09SaHHFyhXVt1isycFCLK"
    "ZG73ktxmLLkgRni9TJsG4DgjSXEJvJKkeU2ewLqZpsF65ubSo6kjn6iMsGCdFaxneZxL4LQvOt1Rg";
constexpr std::string_view kByCurve =
    "eyJhbGciOiJFUzI1NiIsImtpZCI6ImUxIn0.eyJpc3MiOiJodHRwczovL2lkLmV4YW1wbGUiLCJhdWQiOlsia2Fma2EiLCJvdGhlciJdLCJzdW"
    "IiOiJhbGljZSIsImlhdCI6MTAwMCwiZXhwIjoyMDAwLCJzY29wZSI6InJlYWQifQ.ETZOb2m_oWf2hqdyK_5HF9EZQDDciKF-hXbz1nuGW4_38"
    "iW4fYcZMG4H96KG-fs2O5YyUwIchEXVyI1Ch4PPnw";

constexpr TimestampMs kWithin = 1'500'000;

std::vector<SigningKey> keys() { return *parse_signing_keys(kKeySet); }

auth::BearerRules rules() {
  auth::BearerRules rules;
  rules.issuer = "https://id.example";
  rules.audiences = {"something", "kafka"};
  rules.clock_skew = 10s;
  return rules;
}

std::string unsecured(std::string_view header, std::string_view claims) {
  return base64url_encode(as_bytes(header)) + "." + base64url_encode(as_bytes(claims)) + ".";
}

// Property: a token signed with either key type authenticates its subject until it expires. Fails if a valid token is rejected.
TEST(Jwt, signed_tokens_identify_their_user) {
  EXPECT_EQ(keys().size(), 2U) << "the symmetric key must be skipped";
  for (const std::string_view token : {kByRsa, kByCurve}) {
    const Result<auth::Bearer> bearer = check_jwt(token, keys(), rules(), kWithin);
    ASSERT_TRUE(bearer.has_value()) << bearer.error().describe();
    EXPECT_EQ(bearer->user, "alice");
    EXPECT_EQ(bearer->expires_at, 2'000'000);
  }
}

// Property: changing any character invalidates a token. Fails if an unsigned header or claim is trusted.
TEST(Jwt, modified_tokens_are_rejected) {
  for (const std::string_view token : {kByRsa, kByCurve}) {
    for (size_t at = 0; at < token.size(); at += 7) {
      std::string changed(token);
      changed[at] = changed[at] == 'A' ? 'B' : 'A';
      // The last character of a part contains padding bits.
      const bool is_significant = at + 1 < token.size() && token[at + 1] != '.' && token[at] != '.';
      if (is_significant) EXPECT_FALSE(check_jwt(changed, keys(), rules(), kWithin).has_value()) << at;
    }
  }
}

// Property: every claim is validated, and an unknown key has its own error code so that the keys can be refetched. Fails if a
// token for another service is accepted.
TEST(Jwt, claims_are_validated) {
  const auto code = [](const auth::BearerRules& by, TimestampMs now) {
    const auto checked = check_jwt(kByCurve, keys(), by, now);
    return checked ? ErrorCode::kNone : checked.error().code();
  };
  constexpr ErrorCode kRejected = ErrorCode::kSaslAuthenticationFailed;
  EXPECT_EQ(code(rules(), kWithin), ErrorCode::kNone);
  EXPECT_EQ(code(rules(), 2'005'000), ErrorCode::kNone) << "clocks differ";
  EXPECT_EQ(code(rules(), 2'010'000), kRejected);
  auth::BearerRules other = rules();
  other.issuer = "https://evil.example";
  EXPECT_EQ(code(other, kWithin), kRejected);
  other = rules();
  other.audiences = {"payments"};
  EXPECT_EQ(code(other, kWithin), kRejected);
  other = rules();
  other.user_claim = "email";
  EXPECT_EQ(code(other, kWithin), kRejected);
  EXPECT_EQ(check_jwt(kByCurve, {}, rules(), kWithin).error().code(), ErrorCode::kNotFound);
}

// Property: unsigned tokens are accepted only where they are enabled. Fails if "none" counts as a signature.
TEST(Jwt, unsecured_tokens_must_be_enabled) {
  const std::string token = unsecured(R"({"alg":"none"})", R"({"sub":"alice","iat":1000,"exp":2000})");
  auth::BearerRules by;
  EXPECT_FALSE(check_jwt(token, keys(), by, kWithin).has_value());
  EXPECT_FALSE(check_jwt(token, {}, by, kWithin).has_value());
  by.accepts_unsecured = true;
  EXPECT_TRUE(check_jwt(token, {}, by, kWithin).has_value());
  EXPECT_FALSE(check_jwt(kByRsa, {}, by, kWithin).has_value());
  for (const char* claims :
       {"{}", "[]", R"({"sub":"alice","iat":1000})", R"({"sub":"alice","exp":2000})", R"({"sub":"*","iat":1,"exp":2000})",
        R"({"sub":"alice","iat":3000,"exp":2000})", R"({"sub":"alice","iat":1000,"exp":2000,"nbf":1900})"}) {
    EXPECT_FALSE(check_jwt(unsecured(R"({"alg":"none"})", claims), {}, by, kWithin).has_value()) << claims;
  }
  for (const char* broken : {"", ".", "..", "a.b.c", "e30.e30", "e30.e30.e30.e30"}) {
    EXPECT_FALSE(check_jwt(broken, {}, by, kWithin).has_value()) << broken;
  }
}

}  // namespace
}  // namespace weir::security
