#include "weir/pgwire/sqlstate.h"

#include <gtest/gtest.h>

#include "weir/base/sql_state.h"

namespace weir::pgwire {
namespace {

std::string_view state_of(std::string sentence) {
  return code_of(sqlstate_of(Error(ErrorCode::kInvalidArgument, std::move(sentence))));
}

// Property: drivers raise the exception that belongs to a mistake. Fails when a name that is missing counts as an error of
// syntax.
TEST(PgSqlstate, mistakes) {
  EXPECT_EQ(state_of("column \"a\" does not exist\nline 1: SELECT a"), "42703");
  EXPECT_EQ(state_of("function lower(integer) does not exist"), "42883");
  EXPECT_EQ(state_of("type \"x\" does not exist"), "42704");
  EXPECT_EQ(state_of("invalid input syntax for type date: \"x\""), "22007");
  EXPECT_EQ(state_of("the view \"a\" belongs to node 2: ask there, localhost:9195"), "42P01");
  EXPECT_EQ(state_of("there is a view \"a\" already, which belongs to node 2, localhost:9195"), "42P07");
  EXPECT_EQ(state_of("syntax error at \"1\""), "42601");
}

// Property: a name cannot be taken for the sentence, nor the line that is shown below it.
TEST(PgSqlstate, names_say_nothing) {
  EXPECT_EQ(state_of("syntax error at \"division by zero\""), "42601");
  EXPECT_EQ(state_of("syntax error\nline 1: SELECT 'out of range' 5"), "42601");
}

}  // namespace
}  // namespace weir::pgwire
