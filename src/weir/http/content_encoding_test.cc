#include "weir/http/content_encoding.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/codec/compression.h"
#include "weir/http/json_response.h"
#include "weir/runtime/sim/shard_pool.h"
#include "weir/runtime/sim/world.h"

namespace weir::http {
namespace {

constexpr size_t kDecodedLimit = 300'000;

std::string gzipped(std::string_view text) {
  return std::string(as_text(codec::Codecs().compress(codec::Compression::kGzip, 6, as_bytes(text)).value()));
}

struct SlicedBody final : BodyReader {
  runtime::Task<Result<std::string>> next() override {
    const std::string piece(rest.substr(0, step));
    rest.remove_prefix(piece.size());
    co_return piece;
  }
  std::string_view rest;
  size_t step = 0;
};

struct BodyEcho final : Handler {
  BodyRule body_rule(const Request& head) const override { return {.bytes_max = kDecodedLimit}; }
  runtime::Task<Response> handle(Request request) override {
    const bool is_streamed = request.reader != nullptr;
    Response response;
    for (;;) {
      const Result<std::string> piece = co_await next_piece(request);
      if (!piece) co_return json_error(piece.error());
      if (piece->empty()) co_return response;
      if (is_streamed) EXPECT_LE(piece->size(), kDecodedPieceBytesMax);
      response.body += *piece;
    }
  }
};

// The parameter is the size of the pieces in which the body arrives; 0 means that it is not streamed.
struct ContentEncodingTest : testing::TestWithParam<size_t> {
  Response post(std::string encoding, const std::string& body) {
    SlicedBody sliced;
    sliced.rest = body;
    sliced.step = GetParam();
    Request request{.method = "POST", .target = "/", .fields = {{"content-encoding", std::move(encoding)}}, .body = {}};
    if (GetParam() == 0) {
      request.body = body;
    } else {
      request.reader = &sliced;
    }
    return world.run(node, handle_decoded(&node.environment().executor, &echo, std::move(request), &shards));
  }

  runtime::SimWorld world{1};
  runtime::SimNode& node = world.add_node("server");
  runtime::SimShardPool shards{node.executor(), 8, 1};
  BodyEcho echo;
};
INSTANTIATE_TEST_SUITE_P(Pieces, ContentEncodingTest, testing::Values(0, 1, 7, 1 << 20));

// Property: the handler reads the plain body, however the input is split. Fails if output is lost between pieces or members.
TEST_P(ContentEncodingTest, gzip_is_decoded) {
  const std::string first(2 * kDecodedPieceBytesMax, 'a');
  EXPECT_EQ(post("gzip", gzipped(first) + gzipped("") + gzipped("end")).body, first + "end");
  EXPECT_EQ(post("identity, X-Gzip", gzipped("text")).body, "text");
  EXPECT_EQ(post("identity", "text").body, "text");
}

// Property: large pieces are decompressed on other shards, with the same results, and small ones cost no message.
TEST_P(ContentEncodingTest, shards_decode_large_pieces) {
  std::string text;
  for (int i = 0; i < 3000; ++i) text += std::to_string(i) + std::string(50, ' ');
  std::string body = gzipped(text);
  EXPECT_EQ(post("gzip", body).body, text);
  EXPECT_EQ(shards.messages() > 0, GetParam() == 0 || GetParam() > body.size());
  body[body.size() - 5] ^= 1;  // the checksum
  EXPECT_EQ(post("gzip", body).status, 400);
}

// Property: the route's limit counts decompressed bytes. Fails if a small body can expand without bound.
TEST_P(ContentEncodingTest, the_limit_applies_after_decompression) {
  EXPECT_EQ(post("gzip", gzipped(std::string(kDecodedLimit, 'a'))).status, 200);
  const Response response = post("gzip", gzipped(std::string(kDecodedLimit + 1, 'a')));
  EXPECT_EQ(response.status, 413);
  EXPECT_THAT(response.body, testing::HasSubstr("decompressed request body exceeds the limit of 300000 bytes"));
}

// Property: a body that cannot be decoded is an error. Fails if a truncated or damaged body looks complete.
TEST_P(ContentEncodingTest, bad_bodies_are_rejected) {
  const std::string whole = gzipped("some text");
  for (size_t size = 1; size < whole.size(); ++size) EXPECT_EQ(post("gzip", whole.substr(0, size)).status, 400) << size;
  std::string damaged = whole;
  damaged[damaged.size() - 5] ^= 1;  // the checksum
  for (const std::string& body : {damaged, whole + "trailing", std::string("not gzip")})
    EXPECT_EQ(post("gzip", body).status, 400);
  for (const char* encoding : {"br", "deflate", "gzip, gzip"}) EXPECT_EQ(post(encoding, whole).status, 415) << encoding;
}

}  // namespace
}  // namespace weir::http
