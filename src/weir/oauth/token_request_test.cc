#include "weir/oauth/token_request.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/auth/digest.h"
#include "weir/base/text.h"

namespace weir::oauth {
namespace {

using testing::HasSubstr;
using testing::Not;

http::Response output(int status, std::string body) {
  return {.status = status, .content_type = "", .fields = {}, .body = std::move(body)};
}

// Property: the secret is sent only in the header, and a scope or an assertion cannot inject form fields. Fails if the secret can
// reach a log of request bodies, or "&" ends a value.
TEST(TokenRequest, encodes_client_credentials) {
  const ClientCredentials client{.id = "job", .secret = auth::Secret("a:b&c"), .scope = "read write&x=1"};
  const http::Request request = token_request(client, std::nullopt);
  EXPECT_EQ(*request.field("Authorization"), "Basic " + base64_encode(as_bytes("job:a:b&c")));
  EXPECT_EQ(request.body, "grant_type=client_credentials&scope=read+write%26x%3D1");
  const ClientCredentials coded{.id = "job", .secret = auth::Secret("a:b&c"), .scope = "", .url_encodes_header = true};
  EXPECT_EQ(*token_request(coded, std::nullopt).field("Authorization"), "Basic " + base64_encode(as_bytes("job:a%3Ab%26c")));

  const http::Request asserted = token_request(client, auth::Secret("x.y.z+1"));
  EXPECT_EQ(asserted.field("Authorization"), nullptr);
  EXPECT_THAT(asserted.body, HasSubstr("&client_assertion=x.y.z%2B1&client_id=job&scope="));
  const ClientCredentials user{.id = "", .secret = {}, .scope = "read", .asserts_user = true};
  EXPECT_EQ(token_request(user, auth::Secret("x.y.z")).body,
            "grant_type=urn%3Aietf%3Aparams%3Aoauth%3Agrant-type%3Ajwt-bearer&assertion=x.y.z&scope=read");
}

// Property: permanent and transient failures are distinguished, and the provider's message is reported on one line. Fails if a
// wrong secret is retried, or a provider restart is fatal for a client.
TEST(TokenRequest, parses_responses) {
  const auto rejection = [](int status, std::string body) {
    const Result<Token> token = parse_token_response(output(status, std::move(body)), 0);
    return token ? Error(ErrorCode::kNone) : token.error();
  };
  const Error wrong = rejection(401, R"({"error":"invalid_client","error_description":"Bad\nsecret"})");
  EXPECT_EQ(wrong.code(), ErrorCode::kSaslAuthenticationFailed);
  EXPECT_EQ(wrong.message(), "invalid_client: Bad secret");
  EXPECT_EQ(rejection(503, "<html>").code(), ErrorCode::kUnavailable);
  EXPECT_EQ(rejection(429, "").code(), ErrorCode::kUnavailable);
  EXPECT_EQ(rejection(302, "").code(), ErrorCode::kSaslAuthenticationFailed);
  EXPECT_EQ(rejection(200, "<html>").code(), ErrorCode::kSaslAuthenticationFailed);
  EXPECT_EQ(rejection(200, R"({"token_type":"Bearer"})").code(), ErrorCode::kSaslAuthenticationFailed);
  EXPECT_LT(rejection(400, fmt::format(R"({{"error":"{}"}})", std::string(5'000, 'x'))).message().size(), 400u);
}

// Property: the expiry comes from the JWT, or from expires_in for an opaque token. Fails if a client sends an expired token.
TEST(TokenRequest, determines_the_expiry) {
  const std::string web(unsigned_token(R"("sub":"a\"b")", 5'000, 60s).reveal());
  EXPECT_EQ(expiry_of(web), 65'000);
  EXPECT_EQ(parse_token_response(output(200, fmt::format(R"({{"access_token":"{}","expires_in":9}})", web)), 1'000)->expires_at,
            65'000);
  EXPECT_EQ(parse_token_response(output(200, R"({"access_token":"opaque","expires_in":9})"), 1'000)->expires_at, 10'000);
  EXPECT_EQ(parse_token_response(output(200, R"({"id_token":"opaque"})"), 1'000)->expires_at, std::nullopt);
  for (const char* no_token : {"", "a.b", "a.!.c", "..", "a.W10.c"}) EXPECT_EQ(expiry_of(no_token), std::nullopt) << no_token;
}

}  // namespace
}  // namespace weir::oauth
