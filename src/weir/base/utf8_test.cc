#include "weir/base/utf8.h"

#include <gtest/gtest.h>

namespace weir {
namespace {

// Property: exactly the standard UTF-8 sequences are accepted. Fails if an overlong form or a surrogate passes, which would make
// JSON parsers reject our output.
TEST(Utf8, accepts_only_valid_sequences) {
  for (const char* good : {"", "a", "\xc3\xa4", "\xe6\x97\xa5", "\xf0\x9f\x98\x80", "\xf4\x8f\xbf\xbf"})
    EXPECT_TRUE(is_utf8(good)) << good;
  for (const char* wrong : {"\x80", "\xc0\xaf", "\xc3", "\xe0\x80\xaf", "\xed\xa0\x80", "\xf0\x80\x80\xaf", "\xf4\x90\x80\x80",
                            "\xff", "a\xe6\x97"}) {
    EXPECT_FALSE(is_utf8(wrong));
  }
}

}  // namespace
}  // namespace weir
