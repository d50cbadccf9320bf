#include "weir/shell/statement_scan.h"

#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::shell {
namespace {

using Stop = StatementScan::Stop;

// Feeds `text` line by line and returns its statements. The last element is the unterminated remainder.
std::vector<std::string> cut(const std::string& text) {
  std::vector<std::string> statements;
  std::string typed;
  StatementScan scan;
  for (size_t at = 0; at < text.size();) {
    const size_t end = std::min(text.find('\n', at), text.size() - 1) + 1;
    typed += text.substr(at, end - at);
    at = end;
    while (scan.advance(typed) == Stop::kSemicolon) {
      statements.push_back(typed.substr(0, scan.position()));
      typed.erase(0, scan.position() + 1);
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

// Property: a semicolon ends a statement only outside quotes and comments, by PostgreSQL's rules. Fails if a quoting style is
// unsupported or ends too early.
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

// Property: text that only resembles a quote opens nothing. Fails if $1 or an identifier with a dollar sign is taken for a tag,
// or a trailing e for E'...'.
TEST(StatementScan, quote_lookalikes_open_nothing) {
  for (const std::string statement : {"SELECT $1, a$b$c", "SELECT 5 - -3 / 2 * 1", "SELECT date'2026-01-01\\'"})
    EXPECT_THAT(cut(statement + ";"), testing::ElementsAre(statement, "")) << statement;
}

// Property: the scanner reports the open quote and whether a statement has begun, for the prompt.
TEST(StatementScan, reports_the_open_quote) {
  const std::pair<std::string, char> cases[] = {{"SELECT 1\n", '-'},     {"SELECT 'a\n", '\''},  {"SELECT \"a\n", '"'},
                                                {"SELECT $a$ x\n", '$'}, {"/* /* x */ \n", '*'}, {"-- 'x\n", '-'}};
  for (const auto& [text, open] : cases) {
    StatementScan scan;
    EXPECT_EQ(scan.advance(text), Stop::kText) << text;
    EXPECT_EQ(scan.open_delimiter(), open) << text;
    EXPECT_EQ(scan.has_content(), text.starts_with("SELECT")) << text;
  }
}

// Property: a backslash starts a command only outside quotes.
TEST(StatementScan, backslashes) {
  StatementScan scan;
  EXPECT_EQ(scan.advance("SELECT '\\d'\n\\x\n"), Stop::kBackslash);
  EXPECT_EQ(scan.position(), 12u);
}

// Property: the first word is found after comments, in any case.
TEST(StatementScan, first_word) {
  EXPECT_EQ(first_word("-- a view\n/* or; two */ Create VIEW v"), "create");
  EXPECT_EQ(first_word("(SELECT 1)"), "");
  EXPECT_EQ(first_word(" \n"), "");
}

}  // namespace
}  // namespace weir::shell
