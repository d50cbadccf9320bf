#include "weir/http/text.h"

#include <gtest/gtest.h>

#include "weir/codec/percent.h"

namespace weir::http {
namespace {

// Property: browser-encoded text is decoded, and an incomplete escape is rejected. Fails if "%" passes unchanged, which would
// give one name two spellings.
TEST(HttpText, percent_encoding) {
  EXPECT_EQ(codec::percent_encoded("aZ9-._~ /%\u00e9"), "aZ9-._~%20%2F%25%C3%A9");
  EXPECT_EQ(codec::percent_encoded("a/~", "/"), "a/%7E");
  EXPECT_EQ(codec::percent_decoded("a%20b%2Fc+d%c3%A9"), "a b/c+d\u00e9");
  EXPECT_EQ(codec::percent_decoded("a+b", true), "a b");
  for (const char* wrong : {"%", "%2", "%zz", "%-1", "a%2", "%+1"}) EXPECT_FALSE(codec::percent_decoded(wrong)) << wrong;
}

// Property: invalid UTF-8 is replaced and valid UTF-8 is preserved. Fails if a truncated character passes, which makes the
// client's parser reject the whole response.
TEST(HttpText, utf8) {
  EXPECT_EQ(sanitize_utf8("a\u00e9\u20ac\U0001f98a"), "a\u00e9\u20ac\U0001f98a");
  for (const char* wrong : {"\x80", "\xc0\xaf", "\xe0\x80\x80", "\xed\xa0\x80", "\xf5\x80\x80\x80", "\xe2\x82", "\xc3"}) {
    EXPECT_EQ(utf8_bytes(wrong), 0u) << wrong;
    EXPECT_EQ(sanitize_utf8(std::string(wrong) + "b").substr(0, 3), "\xef\xbf\xbd");
  }
}

// Property: query parameters are returned in order, with or without values.
TEST(HttpText, queries) {
  const auto fields = parse_query("order=-views&limit=2&&note=a%26b=c&flag");
  ASSERT_TRUE(fields);
  std::string text;
  for (const Field& field : *fields) text += "[" + field.name + "|" + field.value + "]";
  EXPECT_EQ(text, "[order|-views][limit|2][note|a&b=c][flag|]");
  EXPECT_FALSE(parse_query("a=%"));
}

// Property: the most specific media range determines the quality. Fails if a browser, which prefers HTML but accepts anything,
// gets plain text, or curl, which accepts anything, gets HTML.
TEST(HttpText, accept_qualities) {
  constexpr std::string_view kBrowser = "text/html,application/xhtml+xml,application/xml;q=0.9,image/avif,*/*;q=0.8";
  EXPECT_GT(accept_quality(kBrowser, "text/html"), accept_quality(kBrowser, "text/plain"));
  EXPECT_EQ(accept_quality("*/*", "text/html"), accept_quality("*/*", "text/plain"));
  EXPECT_EQ(accept_quality("text/*;q=0.5, text/html;level=1;q=0.25", "text/html"), 250);
  EXPECT_EQ(accept_quality("gzip, deflate;q=0.5, br;q=0", "br"), 0);
  EXPECT_EQ(accept_quality("gzip, deflate;q=0.5, br;q=0", "gzip"), 1000);
  EXPECT_EQ(accept_quality("", "text/html"), 0);
}

}  // namespace
}  // namespace weir::http
