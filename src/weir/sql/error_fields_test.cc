// The SQLSTATE and the fields of errors. The codes are those of PostgreSQL 15 for the same statements.
#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "weir/base/sql_state.h"
#include "weir/sql/parser/lexer.h"
#include "weir/sql/prepare.h"

namespace weir::sql {
namespace {

Error rejection_of(std::string_view text) {
  Catalog catalog;
  EXPECT_TRUE(prepare("CREATE TABLE t (a int PRIMARY KEY, b text NOT NULL); CREATE VIEW v AS SELECT a, b FROM t", catalog));
  const auto prepared = prepare(text, catalog);
  return prepared ? Error(SqlState::kWarning, "accepted") : prepared.error();
}

constexpr std::pair<std::string_view, std::string_view> kStatementCodes[] = {
    {"SELEC 1", "42601"},
    {"SELECT 'open", "42601"},
    {"SELECT (SELECT a, b FROM t)", "42601"},
    {"SELECT 1 UNION SELECT 1, 2", "42601"},
    {"INSERT INTO t VALUES (1, 'x', 2)", "42601"},
    {"SELECT * FROM nowhere", "42P01"},
    {"SELECT u.a FROM t", "42P01"},
    {"DROP VIEW nowhere", "42P01"},
    {"SELECT 'nowhere'::regclass", "42P01"},
    {"CREATE TABLE t (a int)", "42P07"},
    {"SELECT c FROM t", "42703"},
    {"SELECT a FROM t, v", "42702"},
    {"CREATE TABLE u (a int, a int)", "42701"},
    {"SELECT 1 FROM t, t", "42712"},
    {"SELECT 1::money2", "42704"},
    {"SELECT current_setting('nothing')", "42704"},
    {"SELECT lenght(b) FROM t", "42883"},
    {"SELECT a + b FROM t", "42883"},
    {"SELECT sum(b) FROM t", "42883"},
    {"SELECT jsonb_extract_path('{}'::jsonb, 'a', ARRAY['b'])", "42883"},
    {"SELECT '1' + '2'", "42725"},
    {"SELECT a, count(*) FROM v", "42803"},
    {"SELECT a FROM t WHERE count(*) > 1", "42803"},
    {"SELECT sum(count(*)) FROM t", "42803"},
    {"SELECT a FROM t WHERE a", "42804"},
    {"SELECT a FROM t UNION SELECT b FROM t", "42804"},
    {"INSERT INTO t VALUES (true, 'x')", "42804"},
    {"DROP VIEW t", "42809"},
    {"SELECT lower(DISTINCT b) FROM t", "42809"},
    {"SELECT a::date FROM t", "42846"},
    {"SELECT a FROM t ORDER BY 2", "42P10"},
    {"SELECT DISTINCT a FROM t ORDER BY b || 'x'", "42P10"},
    {"CREATE TABLE u (a int PRIMARY KEY, b int PRIMARY KEY)", "42P16"},
    {"SELECT a FROM t WHERE row_number() OVER () = 1", "42P20"},
    {"SELECT $1", "42P02"},
    {"DROP TABLE t", "2BP01"},
    {"INSERT INTO t VALUES (1, NULL)", "23502"},
    {"SELECT 1 / 0", "22012"},
    {"SELECT 1.5 % 0", "22012"},
    {"SELECT 2147483647 + 1", "22003"},
    {"SELECT 1000::numeric(3,1)", "22003"},
    {"SELECT 'x'::int", "22P02"},
    {"SELECT '{1,x}'::int[]", "22P02"},
    {"SELECT '{'::jsonb", "22P02"},
    {"SELECT 'x'::date", "22007"},
    {"SELECT '2026-02-30'::date", "22008"},
    {"SELECT substr('abc', 1, -1)", "22011"},
    {"SELECT 'a' ~ '('", "2201B"},
    {"SELECT ln(0)", "2201E"},
    {"SELECT sqrt(-1)", "2201F"},
    {"SELECT width_bucket(1, 1, 2, 0)", "2201G"},
    {"SELECT 1 LIMIT -1", "2201W"},
    {"SELECT 1 OFFSET -1", "2201X"},
    {"SELECT ntile(0) OVER ()", "22014"},
    {"SELECT split_part('a', ',', 0)", "22023"},
    {"SELECT date_trunc('fortnight', now())", "22023"},
    {"SELECT 'a' LIKE 'a' ESCAPE 'xy'", "22025"},
    {"SELECT E'\\xff'", "22021"},
    {"SELECT count()", "42809"},
    {"SELECT mode(a) FROM t", "42809"},
    {"SELECT row_number() FROM t", "42809"},
    {"SELECT a FROM t UNION SELECT a FROM t ORDER BY 3", "42P10"},
    {"SELECT a FROM t UNION SELECT a FROM t ORDER BY z", "42703"},
    {"SELECT a FROM t LIMIT true", "42804"},
    {"SELECT sum(a) OVER (ROWS -1 PRECEDING) FROM t", "22013"},
    {"SELECT sum(a) OVER (ROWS NULL PRECEDING) FROM t", "22004"},
    {"SELECT nullif(a,b) FROM t", "42883"},
    {"SELECT array_to_string(ARRAY[1],2)", "42883"},
    {"SELECT generate_series(1,true)", "42883"},
    {"SELECT ARRAY[a,b] FROM t", "42804"},
    {"SELECT a[1] FROM t", "42804"},
    {"SELECT a IS TRUE FROM t", "42804"},
    {"SELECT chr(0)", "54000"},
};

// Property: a client can tell the kind of an error by its code alone.
TEST(SqlErrorFields, codes_are_those_of_postgresql) {
  for (const auto& [text, code] : kStatementCodes) {
    const Error error = rejection_of(text);
    EXPECT_EQ(code_of(sql_state_of(error)), code) << text << "\n" << error.message();
  }
}

// Property: the position counts characters from the start of the text, over lines and statements.
TEST(SqlErrorFields, position_counts_characters) {
  EXPECT_EQ(rejection_of("SELECT 'ä€😀';\r\nSELECT c FROM t").sql_detail()->position, 23U);
}

// Property: an invalid literal is reported at that literal. Fails if the position depends on what the message quotes.
TEST(SqlErrorFields, position_of_an_invalid_literal) {
  const auto expect_position = [](std::string_view text, std::string_view literal) {
    EXPECT_EQ(rejection_of(text).sql_detail()->position, text.find(literal) + 1) << text;
  };
  expect_position("SELECT a IN ('1', 'x') FROM t", "'x'");
  expect_position("SELECT a = '' FROM t", "''");
  expect_position("SELECT date_trunc('fortnight', now())", "'fortnight'");
  // These messages do not quote the literal.
  expect_position("SELECT CAST('{' AS jsonb)", "'{'");
  expect_position("SELECT a = ANY ('{1,x}') FROM t", "'{1,x}'");
  // This message quotes a valid literal as well as the invalid one.
  expect_position(R"(SELECT a IN ('1', 'x"1"') FROM t)", "'x");
}

// Property: an outer column in an ON clause that cannot have one is reported as unsupported. Fails if it is reported as
// undefined, or if a name that is really undefined is reported as unsupported.
TEST(SqlErrorFields, outer_reference_in_on_is_unsupported) {
  const auto state_with = [](const std::string& from) {
    return rejection_of("SELECT 1 FROM (SELECT a AS c FROM t) o WHERE EXISTS (SELECT 1 FROM " + from + ")").sql_state();
  };
  EXPECT_EQ(state_with("t JOIN v ON v.a = o.c"), SqlState::kWarning);  // accepted
  EXPECT_EQ(state_with("t FULL JOIN v ON v.a = t.a AND v.a > c"), SqlState::kFeatureNotSupported);
  EXPECT_EQ(state_with("t JOIN generate_series(1, t.a) n ON n = o.c"), SqlState::kFeatureNotSupported);
  EXPECT_EQ(state_with("t JOIN v ON v.a = p.c"), SqlState::kUndefinedTable);
  EXPECT_EQ(state_with("t JOIN generate_series(1, t.a) n ON n = z"), SqlState::kUndefinedColumn);
  EXPECT_EQ(state_with("t JOIN v ON v.a = t.a WHERE v.a = o.c"), SqlState::kWarning);  // accepted
}

// Property: an error in a stored view has no position, which a client would apply to its own statement.
TEST(SqlErrorFields, no_position_in_another_text) {
  const Error error = rejection_of("CREATE OR REPLACE TABLE t (a int PRIMARY KEY)");
  EXPECT_EQ(error.sql_state(), SqlState::kDependentObjectsStillExist);
  EXPECT_EQ(error.sql_detail()->position, 0U);
}

// Property: a missing or duplicate relation is named in a field, and a value is never mistaken for a hint.
TEST(SqlErrorFields, object_and_hint_do_not_depend_on_wording) {
  EXPECT_EQ(rejection_of(R"(SELECT * FROM "a""b")").sql_detail()->object, "a\"b");
  EXPECT_EQ(rejection_of("CREATE VIEW v AS SELECT a FROM t").sql_detail()->object, "v");
  EXPECT_EQ(rejection_of("SELECT c FROM t").sql_detail()->object, "");
  EXPECT_EQ(rejection_of("SELECT 'x; nearest: y'::int").sql_detail()->hint, "");
}

// Property: a text over the limit is rejected without being lexed, and a script of any length can be split into statements.
TEST(SqlErrorFields, size_is_checked_before_lexing) {
  const std::string large = "SELECT " + std::string(kTextBytesMax, ',');
  EXPECT_EQ(tokens_of(large).size(), 1U);
  EXPECT_EQ(rejection_of(large).sql_state(), SqlState::kProgramLimitExceeded);
  EXPECT_FALSE(outline_of(large).has_query);
  EXPECT_TRUE(first_token(large).is_word("select"));

  const std::string first = "SELECT ';' /* ; */ -- ;\r";
  const std::string script = first + ";SELECT '" + std::string(kTextBytesMax, 'x') + "'; SELECT 1";
  EXPECT_EQ(statement_end(script, 0), first.size());
  EXPECT_EQ(statement_end(script, first.size() + 1), script.size());
}

}  // namespace
}  // namespace weir::sql
