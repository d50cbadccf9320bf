#include "weir/shell/table_text.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "weir/command/text_width.h"

namespace weir::shell {
namespace {

constexpr int32_t kText = 25;
constexpr int32_t kBigint = 20;

std::string table(const std::vector<Column>& columns, const std::vector<std::vector<Cell>>& rows, TableStyle style = {}) {
  TableText text(columns, style);
  std::string out;
  for (const std::vector<Cell>& row : rows) out += text.add(row);
  return out + text.end();
}

// Property: columns fit their values, numbers are right-aligned, NULL differs from the empty string, and control characters are
// escaped.
TEST(TableText, columns_fit_their_values) {
  EXPECT_EQ(table({{"name", kText}, {"n", kBigint}}, {{"a\x1b[2J", "7"}, {"", "1234"}, {std::nullopt, std::nullopt}}),
            " name     |    n\n"
            "----------+------\n"
            " a\\x1b[2J |    7\n"
            "          | 1234\n"
            " NULL     | NULL\n"
            "(3 rows)\n");
}

// Property: wide characters take two columns. Fails if bytes or code points are counted.
TEST(TableText, wide_characters) {
  EXPECT_EQ(table({{"a", kText}, {"b", kText}}, {{"日本", "x"}, {"zażółć", "y"}}),
            " a      | b\n"
            "--------+---\n"
            " 日本   | x\n"
            " zażółć | y\n"
            "(2 rows)\n");
}

// Property: no line is wider than the terminal. The widest text is truncated; numbers and short columns are not.
TEST(TableText, fits_the_terminal) {
  const std::string text = table({{"id", kBigint}, {"short", kText}, {"long", kText}},
                                 {{"1234567890123", "abc", std::string(300, 'x')}}, {.width = 50});
  EXPECT_NE(text.find("1234567890123 | abc   | xxx"), std::string::npos) << text;
  EXPECT_NE(text.find("xxx...\n"), std::string::npos) << text;
  for (size_t begin = 0, end = 0; (end = text.find('\n', begin)) != std::string::npos; begin = end + 1)
    EXPECT_LE(command::columns_of(text.substr(begin, end - begin)), 50u) << text;
}

// Property: if even truncated columns do not fit, each value is printed in full on its own line.
TEST(TableText, expands_when_too_narrow) {
  const std::string value(30, 'v');
  EXPECT_EQ(table({{"first", kText}, {"second", kText}, {"third", kText}}, {{value, value, std::nullopt}}, {.width = 25}),
            fmt::format("-[ RECORD 1 ]--\n"
                        "first  | {0}\n"
                        "second | {0}\n"
                        "third  | NULL\n"
                        "(1 row)\n",
                        value));
}

// Property: a single column, such as a query plan, is never truncated.
TEST(TableText, single_column_is_not_truncated) {
  EXPECT_NE(table({{"QUERY PLAN", kText}}, {{std::string(300, 'x')}}, {.width = 40}).find(std::string(300, 'x')),
            std::string::npos);
}

// Property: a long result starts printing before it ends, and all its rows are counted.
TEST(TableText, streams_long_results) {
  TableText text({{"n", kBigint}}, {});
  size_t shown = 0;
  for (size_t i = 1; i <= 3 * TableText::kRowsMeasured; ++i) {
    const Cell cells[] = {"7"};
    shown += text.add(cells).empty() ? 0 : 1;
  }
  EXPECT_EQ(shown, 2 * TableText::kRowsMeasured + 1);
  EXPECT_EQ(text.end(), "(3000 rows)\n");
}

}  // namespace
}  // namespace weir::shell
