#include "weir/base/text_file.h"

#include <gtest/gtest.h>

namespace weir {
namespace {

std::string in_utf16(std::u16string_view text, bool is_big) {
  std::string bytes;
  for (const char16_t unit : text) {
    const char high = static_cast<char>(unit >> 8);
    const char low = static_cast<char>(unit & 0xFF);
    bytes += is_big ? high : low;
    bytes += is_big ? low : high;
  }
  return bytes;
}

// Property: every supported encoding decodes to the same text. Fails if a byte order mark from Windows corrupts the first line.
TEST(TextFile, decodes_each_encoding) {
  const std::u16string_view wide = u"log.dirs=/data\r\nname=Zoë \U0001F600\r\n";
  const std::string text = "log.dirs=/data\r\nname=Zo\xC3\xAB \xF0\x9F\x98\x80\r\n";
  EXPECT_EQ(text_of_file(text), text);
  EXPECT_EQ(text_of_file("\xEF\xBB\xBF" + text), text);
  EXPECT_EQ(text_of_file("\xFF\xFE" + in_utf16(wide, false)), text);
  EXPECT_EQ(text_of_file("\xFE\xFF" + in_utf16(wide, true)), text);
  EXPECT_EQ(text_of_file(""), "");
  EXPECT_EQ(text_of_file("\xEF\xBB\xBF"), "");
}

// Property: invalid input is rejected with a message that names the problem. Fails if corrupt data is read as text.
TEST(TextFile, rejects_invalid_text_with_a_reason) {
  using std::string_literals::operator""s;
  EXPECT_NE(text_of_file(in_utf16(u"a=b\n", false)).error().message().find("in UTF-8"), std::string::npos);
  EXPECT_NE(text_of_file("\xFF\xFE" + in_utf16(u"ab", false) + "c").error().message().find("truncated"), std::string::npos);
  EXPECT_NE(text_of_file("\xFF\xFE\x00\xD8"s).error().message().find("invalid"), std::string::npos);
  EXPECT_NE(text_of_file("ELF\0\0\0\x01"s).error().message().find("zero byte"), std::string::npos);
}

// Property: a byte order mark is removed only at the start of a stream, and UTF-16 is reported there.
TEST(TextFile, strips_the_byte_order_mark_of_a_stream) {
  using std::string_literals::operator""s;
  EXPECT_EQ(text_of_first_piece("\xEF\xBB\xBF"
                                "a"),
            "a");
  EXPECT_EQ(text_of_first_piece("a\xEF\xBB\xBF"), "a\xEF\xBB\xBF");
  EXPECT_NE(text_of_first_piece("\xFF\xFE"
                                "a\0"s)
                .error()
                .message()
                .find("iconv -f UTF-16"),
            std::string::npos);
}

}  // namespace
}  // namespace weir
