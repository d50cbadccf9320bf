#include "weir/shell/printer.h"

#include <gtest/gtest.h>

namespace weir::shell {
namespace {

const std::vector<Column> kColumns = {{"t", 25}, {"n", 1700}, {"b", 16}, {"j", 3802}};

// Property: each form says NULL apart from the empty text, and nothing in a value ends it early; fails when a tab, a quote or a
// line end goes out as it is.
TEST(Printer, forms_for_programs) {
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

// Property: numbers that JSON has none of are texts.
TEST(Printer, numbers_that_json_does_not_know) {
  const Cell cells[] = {"x", "Infinity", "f", std::nullopt};
  EXPECT_EQ(row_text(Format::kJson, kColumns, cells), "{\"t\":\"x\",\"n\":\"Infinity\",\"b\":false,\"j\":null}\n");
}

// Property: a place that the server tells as a number of characters is shown as a line and a caret, in characters and not in
// bytes.
TEST(Printer, place_of_an_error) {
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
