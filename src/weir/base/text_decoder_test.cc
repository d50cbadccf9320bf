#include "weir/base/text_decoder.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <ranges>

namespace weir {
namespace {

using std::string_literals::operator""s;

std::string decoded_in_pieces(const std::string& bytes, size_t piece_bytes, Encoding encoding = Encoding::kUtf8) {
  TextDecoder decoder(encoding);
  std::string text;
  for (const auto piece : bytes | std::views::chunk(piece_bytes)) EXPECT_TRUE(decoder.add(std::string_view(piece), text));
  EXPECT_TRUE(decoder.add({}, text));
  return text;
}

// Fails if a mark or a surrogate pair is split between two pieces, or a given encoding overrides a mark.
TEST(TextDecoder, follows_the_byte_order_mark) {
  const std::string text = "é\U0001F600";
  for (const std::string& bytes : {"\xEF\xBB\xBF" + text, "\xFF\xFE\xE9\0\x3D\xD8\0\xDE"s, "\xFE\xFF\0\xE9\xD8\x3D\xDE\0"s,
                                   "\xFF\xFE\0\0\xE9\0\0\0\0\xF6\x01\0"s}) {
    for (size_t piece_bytes = 1; piece_bytes <= bytes.size(); ++piece_bytes)
      EXPECT_EQ(decoded_in_pieces(bytes, piece_bytes, Encoding::kWindows1252), text) << piece_bytes;
  }
}

TEST(TextDecoder, does_not_guess) {
  for (const std::string& bytes : {"caf\xE9"s, "a\0b\0c\0"s, ""s}) EXPECT_EQ(to_utf8(bytes), bytes);
  EXPECT_EQ(to_utf8("a\0b\0"s, Encoding::kUtf16), "ab");
}

TEST(TextDecoder, reads_every_byte_of_windows_1252) {
  EXPECT_EQ(to_utf8("\x80\x80\x81\x8D\x8F\x90\x9D\x9F\xFF", Encoding::kWindows1252), "€€\u0081\u008D\u008F\u0090\u009DŸÿ");
  EXPECT_EQ(to_utf8("\x80\xE9", Encoding::kLatin1), "\u0080é");
}

TEST(TextDecoder, returns_the_text_before_an_error) {
  TextDecoder decoder;
  std::string text;
  EXPECT_THAT(decoder.add("\xFF\xFEx\0\0\xDEy\0"s, text).error().message(), testing::HasSubstr("invalid or truncated UTF-16"));
  EXPECT_EQ(text, "x");
  EXPECT_FALSE(to_utf8("\xFF\xFEx\0y"s));
}

}  // namespace
}  // namespace weir
