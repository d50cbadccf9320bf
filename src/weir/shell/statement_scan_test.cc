#include "weir/shell/statement_scan.h"

#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::shell {
namespace {

using Stop = StatementScan::Stop;

// The statements of a text that comes line by line, as somebody types it; the last one is what is left open.
std::vector<std::string> cut(const std::string& text) {
  std::vector<std::string> statements;
  std::string typed;
  StatementScan scan;
  for (size_t at = 0; at < text.size();) {
    const size_t end = std::min(text.find('\n', at), text.size() - 1) + 1;
    typed += text.substr(at, end - at);
    at = end;
    while (scan.advance(typed) == Stop::kSemicolon) {
      statements.push_back(typed.substr(0, scan.at()));
      typed.erase(0, scan.at() + 1);
      scan = StatementScan();
    }
  }
  statements.push_back(typed);
  return statements;
}

// Property: a comment ends at a CR too; otherwise a file with CR line ends that begins with a comment is read as empty.
TEST(StatementScan, cr_ends_a_comment) {
  EXPECT_THAT(cut("-- totals\rSELECT 1;\rSELECT 2; -- end"),
              testing::ElementsAre("-- totals\rSELECT 1", "\rSELECT 2", " -- end"));
  EXPECT_TRUE(ends_line_at("a\rb", 1));
  EXPECT_FALSE(ends_line_at("a\r\nb", 1));
}

// Property: a semicolon ends a statement only outside of quotes and comments, by PostgreSQL's rules; fails when one kind of quote
// is not known, or ends too early.
TEST(StatementScan, semicolons_in_quotes_are_text) {
  for (const std::string statement : {
           "SELECT 'a;b', 'it''s; here'",
           "SELECT \"a;b\"\"c;\"",
           "SELECT 1 -- no; end",
           "SELECT /* one; /* in; another */ still; */ 1",
           "SELECT E'it\\'s; here'",
           "SELECT $$a;'b$$, $x$ $$ ; $y$ ; $x$",
           "SELECT 'a\nb;\nc'",
           "SELECT 'ends with a backslash\\'",
       }) {
    const std::string text = statement + "\n;SELECT 2;";
    EXPECT_THAT(cut(text), testing::ElementsAre(statement + "\n", "SELECT 2", "")) << statement;
  }
}

// Property: what looks like a quote and is none opens nothing; fails when $1 or a name with a dollar is taken for a tag, or the e
// of a name for that of E'...'.
TEST(StatementScan, what_opens_nothing) {
  for (const std::string statement : {"SELECT $1, a$b$c", "SELECT 5 - -3 / 2 * 1", "SELECT date'2026-01-01\\'"})
    EXPECT_THAT(cut(statement + ";"), testing::ElementsAre(statement, "")) << statement;
}

// Property: the prompt can say what is open, and whether anything was typed yet.
TEST(StatementScan, says_what_is_open) {
  const std::pair<std::string, char> cases[] = {{"SELECT 1\n", '-'},     {"SELECT 'a\n", '\''},  {"SELECT \"a\n", '"'},
                                                {"SELECT $a$ x\n", '$'}, {"/* /* x */ \n", '*'}, {"-- 'x\n", '-'}};
  for (const auto& [text, open] : cases) {
    StatementScan scan;
    EXPECT_EQ(scan.advance(text), Stop::kText) << text;
    EXPECT_EQ(scan.open(), open) << text;
    EXPECT_EQ(scan.has_words(), text.starts_with("SELECT")) << text;
  }
}

// Property: a backslash outside of quotes is a command's, within them it is text.
TEST(StatementScan, backslashes) {
  StatementScan scan;
  EXPECT_EQ(scan.advance("SELECT '\\d'\n\\x\n"), Stop::kBackslash);
  EXPECT_EQ(scan.at(), 12u);
}

// Property: the first word is found behind comments, whatever its letters.
TEST(StatementScan, first_word) {
  EXPECT_EQ(first_word("-- a view\n/* or; two */ Create VIEW v"), "create");
  EXPECT_EQ(first_word("(SELECT 1)"), "");
  EXPECT_EQ(first_word(" \n"), "");
}

}  // namespace
}  // namespace weir::shell
