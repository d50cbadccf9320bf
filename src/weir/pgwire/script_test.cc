#include "weir/pgwire/script.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/pgwire/positions.h"
#include "weir/sql/parser/lexer.h"

namespace weir::pgwire {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

std::vector<std::string> texts(std::string_view script) {
  std::vector<std::string> found;
  Script statements(script);
  while (const std::optional<ScriptStatement> statement = statements.next()) found.emplace_back(statement->text);
  return found;
}

// Property: a text is split at the ends of statements. Fails if a semicolon in a string or a comment splits it.
TEST(PgScript, statements) {
  EXPECT_THAT(texts("SELECT 1; SELECT 'a;b' ;-- c; d\n /* ; */ BEGIN;"), ElementsAre("SELECT 1", "SELECT 'a;b' ", "BEGIN"));
  EXPECT_THAT(texts(" ; -- ping"), IsEmpty());
  EXPECT_THAT(texts("SELECT 'no end"), ElementsAre("SELECT 'no end"));
}

// Property: the size limit applies to each statement. Fails when a long script of short statements is rejected.
TEST(PgScript, size) {
  const std::string half = "SELECT '" + std::string(sql::kTextBytesMax / 2, 'x') + "';";
  EXPECT_EQ(texts(half + half + half).size(), 3u);
  const std::vector<std::string> found = texts("SELECT 1; SELECT '" + std::string(sql::kTextBytesMax, 'x') + "'; SELECT 2");
  ASSERT_EQ(found.size(), 2u);
  EXPECT_FALSE(check_statement_size(found[1].size()));
  EXPECT_FALSE(BoundText::of("SELECT $1, $1, $1", {half}));
}

// Property: statements that concern only the session never reach the engine. Fails if SHOW SOURCES is treated as a setting.
TEST(PgScript, classifies_statements) {
  const auto kind = [](std::string_view text) { return Script(text).next().value_or(ScriptStatement{}).kind; };
  EXPECT_EQ(kind("select 1"), StatementKind::kQuery);
  EXPECT_EQ(kind("WITH a AS (SELECT 1) SELECT * FROM a"), StatementKind::kQuery);
  EXPECT_EQ(kind("SET DateStyle = 'ISO'"), StatementKind::kCommand);
  EXPECT_EQ(kind("SHOW TimeZone"), StatementKind::kCommand);
  EXPECT_EQ(kind("SHOW SOURCES"), StatementKind::kOther);
  EXPECT_EQ(kind("CREATE VIEW a AS SELECT 1 FROM b"), StatementKind::kOther);
  EXPECT_EQ(kind("EXPLAIN (COSTS off) EXECUTE p"), StatementKind::kExecute);
  EXPECT_EQ(kind("EXPLAIN SELECT execute FROM t"), StatementKind::kOther);
  EXPECT_EQ(kind("/*" + std::string(500, ' ') + "*/ DELETE FROM t"), StatementKind::kWrite);
}

// Property: a parameter is replaced at each of its references, but not in strings or comments.
TEST(PgScript, parameters) {
  EXPECT_EQ(parameter_count("SELECT $2, '$9', $1 -- $7"), 2u);
  EXPECT_EQ(parameter_count("SELECT $65535"), kParametersMax);
  for (const char* const text : {"SELECT $0", "SELECT $65536", "SELECT $99999999999999999999999"})
    EXPECT_FALSE(parameter_count(text)) << text;
  EXPECT_EQ(BoundText::of("SELECT $2, '$1', $1", {"A", "B"}).value().text(), "SELECT B, '$1', A");
  EXPECT_FALSE(BoundText::of("SELECT $3", {"A"}));
}

// Property: an error's position, in characters, points at the same token in the client's text as in the engine's; one in a
// literal points at its parameter.
TEST(PgScript, positions_with_parameters) {
  const std::string original = "SELECT 'ż', before, $1, between, $2, after";
  const BoundText bound = BoundText::of(original, {"'żółć żółć'", "7"}).value();
  const auto original_at = [&](std::string_view word) {
    const Error error = with_position(Error(SqlState::kSyntaxError, "wrong"), bound.text(), bound.text().find(word));
    return original.substr(error_offset(bound.map_error_position(error), original).value_or(0), 2);
  };
  EXPECT_EQ(original_at("before, "), "be");
  EXPECT_EQ(original_at("ć"), "$1");
  EXPECT_EQ(original_at("tween"), "tw");
  EXPECT_EQ(original_at("7"), "$2");
  EXPECT_EQ(original_at("after"), "af");
  EXPECT_EQ(with_position(Error(SqlState::kSyntaxError, "wrong"), "żż x", 5).sql_detail()->position, 4u);
}

}  // namespace
}  // namespace weir::pgwire
