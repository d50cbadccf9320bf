#include "weir/shell/printer.h"

#include <gtest/gtest.h>

namespace weir::shell {
namespace {

const std::vector<Column> kColumns = {{"t", 25}, {"n", 1700}, {"b", 16}, {"j", 3802}};

// Property: each format distinguishes NULL from the empty string and escapes its delimiters. Fails if a tab, quote or newline is
// written unescaped.
TEST(Printer, machine_readable_formats) {
  const Cell hard[] = {"a\t\"b\",\n\\", "2.50", "t", "{\"x\": 1}"};
  const Cell none[] = {"", std::nullopt, std::nullopt, std::nullopt};
  EXPECT_EQ(row_text(Format::kTabs, kColumns, hard), "a\\t\"b\",\\n\\\\\t2.50\tt\t{\"x\": 1}\n");
  EXPECT_EQ(row_text(Format::kTabs, kColumns, none), "\t\\N\t\\N\t\\N\n");
  EXPECT_EQ(heading_text(Format::kCsv, kColumns), "t,n,b,j\n");
  EXPECT_EQ(row_text(Format::kCsv, kColumns, hard), "\"a\t\"\"b\"\",\n\\\",2.50,t,\"{\"\"x\"\": 1}\"\n");
  EXPECT_EQ(row_text(Format::kCsv, kColumns, none), "\"\",,,\n");
  EXPECT_EQ(row_text(Format::kJson, kColumns, hard),
            "{\"t\":\"a\\t\\\"b\\\",\\n\\\\\",\"n\":2.50,\"b\":true,\"j\":{\"x\": 1}}\n");
  EXPECT_EQ(row_text(Format::kJson, kColumns, none), "{\"t\":\"\",\"n\":null,\"b\":null,\"j\":null}\n");
}

// Property: numbers that JSON cannot represent are written as strings.
TEST(Printer, non_finite_numbers_are_json_strings) {
  const Cell cells[] = {"x", "Infinity", "f", std::nullopt};
  EXPECT_EQ(row_text(Format::kJson, kColumns, cells), "{\"t\":\"x\",\"n\":\"Infinity\",\"b\":false,\"j\":null}\n");
}

// Property: an error position is shown as a line and a caret, counted in characters and not in bytes.
TEST(Printer, error_position) {
  const ServerMessage message{
      .severity = "ERROR", .code = "42703", .text = "column \"x\" does not exist", .detail = "", .hint = "look", .position = 17};
  EXPECT_EQ(format_message(message, "SELECT 'zażó',\n x"),
            "column \"x\" does not exist (42703)\n"
            "line 2:  x\n"
            "         ^\n"
            "look");
}

}  // namespace
}  // namespace weir::shell
