// The limits, versions and export of functions. tests/sql/queries/user_functions.sql has their results.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/base/sql_state.h"
#include "weir/sql/flink/flink_export.h"
#include "weir/sql/function_name.h"
#include "weir/sql/prepare.h"

namespace weir::sql {
namespace {

// Property: expansion ends with an error. Without limits, the first body overflows the stack, and the others never end.
TEST(UserFunctions, expansion_is_bounded) {
  for (const std::string_view body : {"f{0}(x) + 1", "f{0}(f{0}(x))", "f{0}(x + x + x + x + x + x + x + x)"}) {
    Catalog catalog;
    auto prepared = prepare("CREATE FUNCTION f0(x int) RETURNS int RETURN x + x", catalog);
    for (int i = 0; prepared && i < 200; ++i) {
      const std::string call = fmt::format(fmt::runtime(body), i);
      prepared = prepare(fmt::format("CREATE FUNCTION f{}(x int) RETURNS int RETURN {}", i + 1, call), catalog);
    }
    ASSERT_FALSE(prepared) << body;
    EXPECT_EQ(prepared.error().sql_state(), SqlState::kStatementTooComplex) << prepared.error().message();
  }
}

// Property: an error in a quoted body points into the statement, and no prefix of a statement reaches an assertion.
TEST(UserFunctions, errors_have_positions) {
  constexpr std::string_view kText =
      "CREATE FUNCTION f(IN a int[], time with time zone) RETURNS text COST 1 LANGUAGE sql RETURN $1 || 'a'";
  Catalog catalog;
  for (size_t size = 1; size < kText.size(); ++size) EXPECT_FALSE(prepare(kText.substr(0, size), catalog));
  const auto prepared = prepare("CREATE FUNCTION f() RETURNS text LANGUAGE sql AS $$SELECT 'ż' || b$$", catalog);
  ASSERT_FALSE(prepared);
  EXPECT_EQ(prepared.error().sql_detail()->position, 66U);
}

// Property: only a signature loses its parentheses, so the ACLs of other quoted names apply as before.
TEST(UserFunctions, names_for_acls) {
  for (const char* const name : {"f", "f()", "f(...)", "f(double precision[], time without time zone)"})
    EXPECT_EQ(without_parameter_types(name), "f");
  for (const char* const name : {"sales (eu)", "f(integer", "f(integer, x)"}) EXPECT_EQ(without_parameter_types(name), name);
}

// Property: the export has the body in place of each call, and never an outdated one.
TEST(UserFunctions, are_inlined_for_flink) {
  const std::string file =
      "CREATE FUNCTION hidden(t text) RETURNS text RETURN encode(sha256(convert_to(t, 'UTF8')), 'hex');"
      "CREATE TABLE t (a text); CREATE MATERIALIZED VIEW v (h) AS SELECT hidden(a) FROM t ORDER BY 1;";
  EXPECT_THAT(export_to_flink(file, "n1:9092").value_or(""), testing::HasSubstr("SHA256("));
  EXPECT_FALSE(export_to_flink(file + "CREATE OR REPLACE FUNCTION hidden(t text) RETURNS text RETURN t", "n1:9092"));
}

}  // namespace
}  // namespace weir::sql
