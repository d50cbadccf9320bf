// Property: Weir parses a text as PostgreSQL does. print() writes Weir's tree with explicit parentheses, and PostgreSQL must
// build the same tree from that as from the original. Fails if an operator has another precedence or a keyword another role.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <pg_query.h>

#include <string>
#include <string_view>

#include <fmt/format.h>

#include "weir/base/prng.h"
#include "weir/columnar/keywords.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/parser/print.h"

namespace weir::sql {
namespace {

// PostgreSQL's tree as JSON, without positions; or "error: ..." .
std::string oracle_tree(const std::string& text) {
  const PgQueryParseResult result = pg_query_parse(text.c_str());
  std::string tree;
  if (result.error != nullptr)
    tree = fmt::format("error: {}", result.error->message);
  else
    tree = result.parse_tree;
  pg_query_free_parse_result(result);
  for (const std::string_view field : {"location", "stmt_len"}) {
    const std::string wanted = fmt::format("\"{}\":", field);
    for (size_t at = tree.find(wanted); at != std::string::npos; at = tree.find(wanted, at)) {
      size_t end = tree.find_first_not_of("-0123456789", at + wanted.size());
      if (tree[end] == ',')
        ++end;
      else if (tree[at - 1] == ',')
        --at;
      tree.erase(at, end - at);
    }
  }
  return tree;
}

std::string printed(std::string_view query) {
  const std::string text = fmt::format("CREATE VIEW v AS {}", query);
  const SourceText source(text);
  auto statement = parse_first_statement(source);
  if (!statement) return fmt::format("error: {}", statement.error().message());
  return print(std::get<CreateViewStatement>((*statement)->what).query);
}

void expect_same(const std::string& query) {
  const std::string ours = printed(query);
  EXPECT_EQ(oracle_tree(query), oracle_tree(ours)) << query << "\n" << ours;
}

// Property: operators have PostgreSQL's precedence. Fails if a level in precedence.h is wrong.
TEST(SqlOracle, operators_bind_as_in_postgresql) {
  for (const std::string_view expr : {
           "a + b * c",
           "(a + b) * c",
           "a - b - c",
           "a - (b - c)",
           "-a ^ 2",
           "- - a",
           "-a::int",
           "2 ^ -3 * 4",
           "a || b + c",
           "~ a + b",
           "~ a || b",
           "NOT a = b",
           "NOT a AND b OR c",
           "1 + NOT a = b",
           "a = b IS NULL",
           "a IS NULL = b",
           "a IS NULL IS NULL",
           "a AND b AND c",
           "a AND (b AND c)",
           "a OR b AND c OR d",
           "a BETWEEN b AND c AND d",
           "a NOT BETWEEN b + 1 AND c * 2 OR d",
           "a IN (1, 2, 3) AND b NOT IN (4)",
           "a LIKE 'x%' ESCAPE '!' AND b",
           "a || b LIKE c || d",
           "a NOT ILIKE b",
           "a IS DISTINCT FROM b = c",
           "a IS NOT DISTINCT FROM b",
           "a IS NOT TRUE",
           "a ISNULL",
           "a NOTNULL AND b",
           "CASE a WHEN 1 THEN 2 ELSE 3 END + 1",
           "CASE WHEN a THEN b WHEN c THEN d END",
           "a::text || b::numeric(10, 2)::text",
           "CAST(a + b AS double precision)",
           "a AT TIME ZONE 'UTC' + b",
           "a + b AT TIME ZONE 'UTC'",
           "INTERVAL '1 day' + a",
           "INTERVAL '5' MINUTE",
           "DATE '2026-01-01' - 1",
           "TIMESTAMP WITH TIME ZONE '2026-01-01'",
           "timestamp '2026-01-01'",
           "a -> 'b' ->> 'c' = 'd'",
           "a < b + 1",
           "a IN (1)::text = b",
           "a IS NULL::int",
           "a <= b",
           "a != b",
           "a % 2 = 0",
           "a.b + \"C d\"",
           "a @> b",
           "count(*) FILTER (WHERE a > 1)",
           "count(DISTINCT a)",
           "coalesce(a, b, 1)",
           "extract(year FROM a)",
           "extract('epoch' FROM a)",
           "substring(a FROM 2 FOR 3)",
           "substring(a, 2, 3)",
           "position('a' IN b)",
           "trim(a)",
           "trim(both 'x' from a)",
           "trim(leading from a)",
           "left(a, 2) || right(b, 3)",
           "'it''s' || E'a\\nb\\u0041' || $$x'y$$ || $t$a$$b$t$",
           "1.5 + .5 + 1e3 + 1.",
           "a+-1",
           "a--1\n",
           "a /* b /* c */ */ + 1",
           "'a'\n'b'",
           "\"a\"\"b\"",
           "a*-b",
           "a<-1",
           "a @-1",
           "NULL",
           "true AND false",
           "-5 + -1.5",
           "nullif(a, 0)",
           "a::timestamptz",
           "a::timestamp with time zone",
           "a::timestamp(3)",
           "a::character varying(20)",
           "(a)",
           "a > 1 AND a < 5 IS NOT NULL",
           "a = ANY (b) OR a <> ALL (ARRAY[1, 2])",
           "a + 1 = ANY ('{1,2}'::int[])",
           "ARRAY[a, b + 1, NULL]",
           "(a)[1] + b[2]",
           "a[1:2] || b",
           "-a[1]::int",
           "rank() OVER (PARTITION BY a, b + 1 ORDER BY c DESC NULLS LAST, d)",
           "sum(a) OVER (ORDER BY b ROWS BETWEEN 1 PRECEDING AND CURRENT ROW) + 1",
           "count(*) FILTER (WHERE a) OVER ()",
           "EXISTS (SELECT 1 FROM b) AND NOT EXISTS (SELECT 2 FROM c WHERE false)",
           "a IN (SELECT b FROM c) OR a NOT IN (SELECT b FROM c LIMIT 1)",
           "a = ANY (SELECT b FROM c) AND a <> ALL (VALUES (1), (2))",
           "(SELECT max(b) FROM c) + 1",
           "ARRAY(SELECT b FROM c ORDER BY 1)",
           "array_agg(a ORDER BY b DESC, c)",
           "string_agg(DISTINCT a, ',')",
           "percentile_cont(0.5) WITHIN GROUP (ORDER BY a DESC)",
           "(f(a)).n",
           "a ~ 'b' AND a !~* 'c' || 'd'",
       }) {
    expect_same(fmt::format("SELECT {} FROM t", expr));
  }
}

// Property: clauses are parsed as in PostgreSQL. Fails if a valid name is mistaken for the start of a clause.
TEST(SqlOracle, clauses_are_parsed_as_in_postgresql) {
  for (const std::string query : {
           "SELECT *, e.* FROM events e",
           "SELECT DISTINCT a x, b AS \"select\" FROM events AS e WHERE a GROUP BY 1, x, lower(b) HAVING count(*) > 1",
           "SELECT a FROM (SELECT b AS a FROM c) AS d",
           "SELECT window_start FROM TUMBLE(events, at, INTERVAL '1 hour') GROUP BY window_start",
           "SELECT a value, b type, c name FROM t data",
           "SELECT ALL a FROM t",
           "SELECT user, current_user FROM t",
           "SELECT a FROM t -- end",
           "SELECT a FROM b JOIN c ON b.x = c.x LEFT OUTER JOIN d USING (y, z) NATURAL JOIN e CROSS JOIN f",
           "SELECT a FROM b, c JOIN d ON true, (e FULL JOIN f ON e.x = f.x)",
           "SELECT a FROM b, LATERAL (SELECT b.x) AS c LEFT JOIN LATERAL (SELECT c.x) AS d ON true",
           "SELECT grouping(a, b) FROM t GROUP BY (), ROLLUP (a, (b, c)), GROUPING SETS (a, (), CUBE (b, c))",
           "SELECT rollup, cube FROM t GROUP BY DISTINCT rollup, cube, CUBE (a)",
           "SELECT a FROM b AS of (c, d) JOIN e ON true",
           "SELECT a FROM b AS of WHERE (c)",
           "SELECT a FROM unnest(b) AS c, generate_series(1, 3) WITH ORDINALITY AS d (e, f)",
           "SELECT a FROM (VALUES (1, 'x'), (2, NULL)) AS v (a, b)",
           "SELECT DISTINCT ON (a, b + 1) a, c FROM t ORDER BY a, b + 1, c DESC NULLS FIRST LIMIT 3 OFFSET 1",
           "SELECT a FROM b UNION SELECT c FROM d UNION ALL SELECT e FROM f ORDER BY 1",
           "SELECT a FROM b UNION SELECT c FROM d INTERSECT SELECT e FROM f EXCEPT SELECT g FROM h",
           "(SELECT a FROM b LIMIT 1) UNION (SELECT c FROM d ORDER BY c)",
           "(SELECT a FROM b LIMIT 1) ORDER BY a",
           "WITH x (y) AS (SELECT a FROM b), z AS (SELECT y FROM x) SELECT * FROM z, x",
       }) {
    expect_same(query);
  }
}

// Property: a word is a keyword exactly where it is one in PostgreSQL. Fails if keywords.cc lacks a word or has an extra one.
TEST(SqlOracle, keywords_match_postgresql) {
  for (const std::string_view word :
       {"all",     "and",     "any",       "array",   "as",       "asc",      "between",  "bigint",    "binary",    "bit",
        "both",    "case",    "cast",      "char",    "check",    "coalesce", "collate",  "column",    "create",    "cross",
        "day",     "default", "delay",     "desc",    "distinct", "do",       "else",     "end",       "except",    "exists",
        "extract", "false",   "fetch",     "filter",  "float",    "for",      "from",     "full",      "grant",     "greatest",
        "group",   "having",  "hour",      "ilike",   "in",       "inner",    "int",      "interval",  "into",      "is",
        "join",    "key",     "lateral",   "least",   "left",     "like",     "limit",    "minute",    "month",     "name",
        "natural", "none",    "not",       "null",    "nullif",   "numeric",  "offset",   "on",        "only",      "or",
        "order",   "out",     "outer",     "over",    "overlaps", "overlay",  "position", "precision", "primary",   "range",
        "real",    "right",   "row",       "second",  "select",   "similar",  "some",     "source",    "substring", "table",
        "then",    "time",    "timestamp", "to",      "trim",     "true",     "type",     "union",     "unique",    "using",
        "value",   "values",  "varchar",   "varying", "verbose",  "when",     "where",    "window",    "with",      "within",
        "without", "year",    "zone"}) {
    const auto allows = [](const std::string& query) { return !oracle_tree(query).starts_with("error"); };
    const columnar::KeywordCategory kind = columnar::keyword_category(word);
    EXPECT_EQ(allows(fmt::format("SELECT a FROM {}", word)),
              kind == columnar::KeywordCategory::kUnreserved || kind == columnar::KeywordCategory::kColumnName)
        << word;
    EXPECT_EQ(allows(fmt::format("SELECT 1 {}", word)), !columnar::requires_as_keyword(word)) << word;
    const bool is_type = kind == columnar::KeywordCategory::kUnreserved || kind == columnar::KeywordCategory::kFunctionName;
    if (kind != columnar::KeywordCategory::kColumnName)
      EXPECT_EQ(allows(fmt::format("CREATE FUNCTION {}() RETURNS int LANGUAGE sql AS ''", word)), is_type) << word;
  }
}

// Generates random expressions with parentheses at random.
class RandomExprs {
 public:
  explicit RandomExprs(uint64_t seed) : random_(seed) {}

  std::string expr(int depth) {
    if (depth == 0) return pick({"a", "b.c", "1", "2.5", "'x'", "NULL", "true", "\"D\"", "f(a)", "count(*)"});
    const std::string left = expr(depth - 1);
    switch (random_.below(12)) {
      case 0: return fmt::format("({})", left);
      case 1: return fmt::format("{} {}", pick({"-", "+", "NOT", "~"}), left);
      case 2: return left + pick({" IS NULL", " IS NOT TRUE", "::int", "::text", " ISNULL"});
      case 3: return fmt::format("CASE WHEN {} THEN {} END", left, expr(depth - 1));
      case 4: {
        const auto word = pick({" IN", " NOT IN"});
        return fmt::format("{}{} ({}, 1)", left, word, expr(depth - 1));
      }
      case 5: {
        const auto word = pick({"BETWEEN", "NOT BETWEEN"});
        const std::string low = expr(0);
        return fmt::format("{} {} {} AND {}", left, word, low, expr(depth - 1));
      }
      case 6: {
        const auto word = pick({"LIKE", "NOT ILIKE", "IS DISTINCT FROM"});
        return fmt::format("{} {} {}", left, word, expr(depth - 1));
      }
      default: {
        const auto word = pick({"+", "-", "*", "/", "%", "^", "||", "->", "=", "<", ">=", "<>", "AND", "OR", "AT TIME ZONE"});
        return fmt::format("{} {} {}", left, word, expr(depth - 1));
      }
    }
  }

 private:
  std::string pick(std::initializer_list<std::string_view> from) { return std::string(from.begin()[random_.below(from.size())]); }
  Prng random_;
};

// Property: Weir parses a random expression as PostgreSQL does, and rejects it if PostgreSQL does.
TEST(SqlOracle, random_expressions_are_parsed_as_in_postgresql) {
  size_t read = 0;
  for (uint64_t seed = 0; seed < 4000; ++seed) {
    const std::string query = fmt::format("SELECT {} FROM t", RandomExprs(seed).expr(1 + static_cast<int>(seed % 4)));
    const std::string theirs = oracle_tree(query);
    const std::string ours = printed(query);
    ASSERT_EQ(theirs.starts_with("error"), ours.starts_with("error")) << "seed " << seed << "\n"
                                                                      << query << "\n"
                                                                      << theirs << "\n"
                                                                      << ours;
    if (theirs.starts_with("error")) continue;
    ++read;
    ASSERT_EQ(theirs, oracle_tree(ours)) << "seed " << seed << "\n" << query << "\n" << ours;
  }
  EXPECT_GT(read, 1000U);
}

}  // namespace
}  // namespace weir::sql
