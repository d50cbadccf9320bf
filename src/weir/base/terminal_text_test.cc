#include "weir/base/terminal_text.h"

#include <gtest/gtest.h>

namespace weir {
namespace {

// Property: nothing that a terminal interprets is left, and everything else is unchanged. Fails when a C1 control, a bare
// carriage return or a byte that is not UTF-8 passes, or when letters, tabs or line ends are altered.
TEST(TerminalText, escapes_controls_only) {
  EXPECT_EQ(escape_controls("\x1b]0;title\a\x7f"), "\\x1b]0;title\\x07\\x7f");
  EXPECT_EQ(escape_controls("\xc2\x9b"
                            "2J \x9b"),
            "\\xc2\\x9b2J \\x9b");
  EXPECT_EQ(escape_controls(std::string_view("over\rwritten\0", 13)), "over\\x0dwritten\\x00");
  constexpr std::string_view kPlain = "zażółć\t\\ 日本\r\nnext\n";
  EXPECT_EQ(escape_controls(kPlain), kPlain);
}

// Property: JSON stays valid. Fails if an escape that JSON does not define is used.
TEST(TerminalText, json_uses_json_escapes) {
  EXPECT_EQ(escape_controls_in_json("{\"a\":\r\"\xc2\x9b\x7f\xff ż\\u001b\"}\n"),
            "{\"a\": \"\\u009b\\u007f\\ufffd ż\\u001b\"}\n");
}

}  // namespace
}  // namespace weir
