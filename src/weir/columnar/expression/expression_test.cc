#include "weir/columnar/expression/expression.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/columnar/expression/expression_fixture_test.h"

namespace weir::columnar::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using enum TypeKind;

const ExpressionPtr kEvent = make_column(0, {kText}, "event");
const ExpressionPtr kQuantity = make_column(1, {kInteger}, "quantity");
const ExpressionPtr kPrice = make_column(2, {kNumeric, 10, 2}, "price");
const ExpressionPtr kUser = make_column(3, {kBigint}, "user_id");

Batch shop() {
  return batch_of({column_of({kText}, {"view", "cart", "remove", nullptr, "purchase"}),
                   column_of({kInteger}, {"1", "2", nullptr, "4", "0"}),
                   column_of({kNumeric, 10, 2}, {"9.99", "0.50", "1.00", nullptr, "100.00"}),
                   column_of({kBigint}, {"7", "9223372036854775807", "8", "9", "10"})});
}

// Property: a call has the type that PostgreSQL gives it. Fails when a wider or narrower function is chosen.
TEST(Expression, chooses_types_as_postgresql_does) {
  const auto type = [](const ExpressionPtr& e) { return name_of(e->type()); };
  const ExpressionPtr small = make_column(4, {kSmallint}, "s");
  const ExpressionPtr real = make_column(5, {kFloat8}, "f");
  EXPECT_EQ(type(call("+", {small, small})), "smallint");
  EXPECT_EQ(type(call("+", {small, kQuantity})), "integer");
  EXPECT_EQ(type(call("/", {kQuantity, integer(2)})), "integer");
  EXPECT_EQ(type(call("*", {kQuantity, kUser})), "bigint");
  EXPECT_EQ(type(call("*", {kQuantity, kPrice})), "numeric");
  EXPECT_EQ(type(call("-", {kPrice, real})), "double precision");
  EXPECT_EQ(type(call("+", {kQuantity, quoted("5")})), "integer");
  EXPECT_EQ(type(call("coalesce", {kQuantity, decimal("0.5")})), "numeric");
  EXPECT_EQ(type(call("coalesce", {kPrice, kPrice})), "numeric(10,2)");
  EXPECT_EQ(type(call("coalesce", {kPrice, null()})), "numeric");
  EXPECT_EQ(type(call("nullif", {kPrice, integer(5)})), "numeric(10,2)");
  EXPECT_EQ(type(call("||", {kEvent, kQuantity})), "text");
  EXPECT_EQ(type(call("=", {small, kUser})), "boolean");
}

// Property: equivalent expressions have the same text. Fails if spelling or order shows in it, or if different expressions share
// a text.
TEST(Expression, text_is_canonical) {
  const ExpressionPtr a = call("=", {kEvent, quoted("view")});
  const ExpressionPtr b = call(">", {kQuantity, integer(1)});
  const ExpressionPtr c = call("is null", {kPrice});
  EXPECT_EQ(a->text(), "(event = 'view')");
  EXPECT_EQ(call("and", {a, call("and", {b, c})})->text(), "((event = 'view') AND (quantity > 1) AND (price IS NULL))");
  EXPECT_EQ(call("and", {call("and", {a, b}), c})->text(), call("and", {a, b, c})->text());
  EXPECT_EQ(call("=", {kUser, integer(5)})->text(), call("=", {kUser, typed(kBigint, "5")})->text());
  EXPECT_EQ(call("in", {kEvent, quoted("view"), quoted("cart"), quoted("view")})->text(), "(event IN ('cart', 'view'))");
  EXPECT_EQ(call("*", {kQuantity, kPrice})->text(), "(quantity::numeric * price)");
  EXPECT_NE(typed(kBigint, "5")->text(), typed(kInteger, "5")->text());
  EXPECT_EQ(call("+", {integer(2), call("*", {integer(3), integer(4)})})->text(), "14");
  EXPECT_EQ(typed(kText, "it's")->text(), "'it''s'");
}

// Property: errors use PostgreSQL's wording. Fails if a message names types other than those in the query.
TEST(Expression, errors_match_postgresql) {
  EXPECT_EQ(error_of("+", {kEvent, kQuantity}), "operator does not exist: text + integer");
  EXPECT_EQ(error_of("=", {kEvent, kQuantity}), "operator does not exist: text = integer");
  EXPECT_EQ(error_of("+", {kQuantity, quoted("x")}), "invalid input syntax for type integer: \"x\"");
  EXPECT_EQ(error_of("and", {kEvent, kQuantity}), "argument of AND must be type boolean, not type text");
  EXPECT_EQ(error_of("coalesce", {kEvent, kQuantity}), "COALESCE types text and integer cannot be matched");
  EXPECT_EQ(error_of("lenght", {kEvent}), "function lenght(text) does not exist; did you mean \"length(text)\"?");
  EXPECT_EQ(error_of("coalesc", {kEvent}), "function coalesc(text) does not exist; did you mean \"coalesce(...)\"?");
  EXPECT_EQ(error_of("round", {typed(kFloat8, "2.5"), kQuantity}),
            "function round(double precision, integer) does not exist; did you mean \"round(numeric, integer)\"?");
  EXPECT_EQ(error_of("ifnull", {kEvent, kEvent}), "function ifnull(text, text) does not exist; use coalesce");
  EXPECT_EQ(error_of("foo", {kEvent}), "function foo(text) does not exist");
  EXPECT_THAT(error_of("now", {}), HasSubstr("is not allowed in views"));
  EXPECT_EQ(error_of("=", {kEvent, call("is null", {kEvent})}), "operator does not exist: text = boolean");
}

// Property: CASE, AND and COALESCE evaluate an operand only for rows that reach it. Fails if another row reports a division by
// zero.
TEST(Expression, short_circuits_per_row) {
  const Batch batch = shop();
  const ExpressionPtr ratio = call("/", {integer(12), kQuantity});
  const ExpressionPtr is_some = call("<>", {kQuantity, integer(0)});
  EXPECT_THAT(results(ratio, batch), ElementsAre("12", "6", "-", "3", "!division by zero"));
  EXPECT_THAT(results(call("and", {is_some, call(">", {ratio, integer(5)})}), batch), ElementsAre("t", "t", "-", "f", "f"));
  const auto guarded = make_case({{is_some, ratio}}, integer(-1));
  ASSERT_TRUE(guarded.has_value());
  EXPECT_THAT(results(*guarded, batch), ElementsAre("12", "6", "-1", "3", "-1"));
  EXPECT_THAT(results(call("coalesce", {call("nullif", {kQuantity, integer(0)}), ratio}), batch),
              ElementsAre("1", "2", "-", "4", "!division by zero"));
  const std::vector<uint32_t> selected{0, 1, 3};
  RowErrors errors;
  ratio->evaluate(batch, &selected, errors);
  EXPECT_TRUE(errors.empty());
}

// Property: NULL is neither true nor false. Fails if NULL decides an AND, or overrides an operand that does.
TEST(Expression, uses_three_valued_logic) {
  const char* const values[] = {"t", "f", nullptr};
  ColumnBuilder a({kBoolean}), b({kBoolean});
  for (const char* x : values) {
    for (const char* y : values) {
      x == nullptr ? a.add_null() : a.add(*x == 't');
      y == nullptr ? b.add_null() : b.add(*y == 't');
    }
  }
  const Batch batch = batch_of({a.finish(), b.finish()});
  const ExpressionPtr x = make_column(0, {kBoolean}, "x"), y = make_column(1, {kBoolean}, "y");
  EXPECT_THAT(results(call("and", {x, y}), batch), ElementsAre("t", "f", "-", "f", "f", "f", "-", "f", "-"));
  EXPECT_THAT(results(call("or", {x, y}), batch), ElementsAre("t", "t", "t", "t", "f", "-", "t", "-", "-"));
  EXPECT_THAT(results(call("not", {x}), batch), ElementsAre("f", "f", "f", "t", "t", "t", "-", "-", "-"));
  EXPECT_THAT(results(call("is distinct from", {x, y}), batch), ElementsAre("f", "t", "t", "t", "f", "t", "t", "t", "f"));
  EXPECT_THAT(results(call("is not true", {x}), batch), ElementsAre("f", "f", "f", "t", "t", "t", "t", "t", "t"));
}

// Property: the comparison paths agree: word-sized, bytewise, linear and binary search. Fails at the thresholds between them.
TEST(Expression, comparisons_and_in_lists_agree) {
  const Batch batch = shop();
  EXPECT_THAT(results(call("=", {kEvent, quoted("view")}), batch), ElementsAre("t", "f", "f", "-", "f"));
  EXPECT_THAT(results(call("<>", {kEvent, quoted("a longer text")}), batch), ElementsAre("t", "t", "t", "-", "t"));
  EXPECT_THAT(results(call("in", {kEvent, quoted("cart"), quoted("purchase")}), batch), ElementsAre("f", "t", "f", "-", "t"));
  EXPECT_THAT(results(call("in", {kEvent, quoted("cart"), null()}), batch), ElementsAre("-", "t", "-", "-", "-"));
  std::vector<ExpressionPtr> many{kUser};
  for (int i = 8; i < 30; i += 2) many.push_back(integer(i));
  EXPECT_THAT(results(call("in", many), batch), ElementsAre("f", "f", "t", "f", "t"));
  EXPECT_THAT(results(call(">=", {kPrice, decimal("1")}), batch), ElementsAre("t", "f", "t", "-", "t"));
  EXPECT_THAT(results(call("greatest", {kQuantity, integer(2), null()}), batch), ElementsAre("2", "2", "2", "4", "2"));
}

// Property: an overflow is an error of its row. Fails if the value wraps or other rows are affected.
TEST(Expression, reports_overflow_of_the_row) {
  EXPECT_THAT(results(call("+", {kUser, integer(1)}), shop()), ElementsAre("8", "!bigint out of range", "9", "10", "11"));
  EXPECT_EQ(result(call("/", {integer(1), integer(0)})), "!division by zero");
  EXPECT_EQ(result(call("*", {integer(2147483647), integer(2)})), "!integer out of range");
}

// Property: numeric rounds halves away from zero, and float8 to even. Fails if one type is converted through the other.
TEST(Expression, casts_round_as_their_type_does) {
  const auto cast = [](const ExpressionPtr& value, TypeKind kind) { return result(make_cast(value, {kind}).value_or(null())); };
  EXPECT_EQ(cast(decimal("2.5"), kInteger), "3");
  EXPECT_EQ(cast(decimal("-2.5"), kInteger), "-3");
  EXPECT_EQ(cast(typed(kFloat8, "2.5"), kInteger), "2");
  EXPECT_EQ(cast(decimal("40000"), kSmallint), "!smallint out of range");
  EXPECT_EQ(cast(typed(kText, "x1"), kInteger), "!invalid input syntax for type integer: \"x1\"");
  EXPECT_EQ(result(*make_cast(integer(5), {kNumeric, 10, 2})), "5.00");
  EXPECT_EQ(result(*make_cast(decimal("123.456"), {kNumeric, 4, 2})), "!numeric field overflow");
  EXPECT_EQ(result(*make_cast(decimal("-123.456"), {kNumeric, 1000, 2})), "-123.46");
  EXPECT_EQ(result(*make_cast(decimal("9"), {kNumeric, 38, 38})), "!numeric field overflow");
  EXPECT_FALSE(make_cast(kEvent, {kInteger}, true).has_value());
  EXPECT_TRUE(make_cast(kEvent, {kInteger}).has_value());
}

// Property: every node reports and substitutes its columns. Fails if a node misses an operand.
TEST(Expression, substitutes_and_collects_in_every_node) {
  const ExpressionPtr sum = call("+", {kQuantity, kUser});
  const auto made = make_case({{call("and", {call("=", {kEvent, quoted("a")}), call("in", {kPrice, integer(1), integer(2)})}),
                                call("coalesce", {sum, call("nullif", {kUser, integer(0)})})}},
                              call("greatest", {kQuantity, integer(1)}));
  ASSERT_TRUE(made.has_value());
  std::vector<size_t> columns;
  (*made)->collect_columns(columns);
  EXPECT_THAT(columns, ::testing::UnorderedElementsAre(0, 1, 2, 3));
  const std::vector<ExpressionPtr> by{call("concat", {quoted("x"), make_column(9, {kText}, "other")}),
                                      make_column(5, {kInteger}, "q"), decimal("1.00"), make_column(6, {kBigint}, "u")};
  const ExpressionPtr changed = (*made)->substitute(by);
  columns.clear();
  changed->collect_columns(columns);
  EXPECT_THAT(columns, ::testing::UnorderedElementsAre(9, 5, 6));
  EXPECT_THAT(changed->text(), ::testing::Not(HasSubstr("quantity")));
}

// Property: no query can exhaust the stack. Fails when depth is not counted.
TEST(Expression, rejects_excessive_nesting) {
  Result<ExpressionPtr> sum = kQuantity;
  uint32_t depth = 1;
  for (; sum && depth <= kExpressionDepthMax + 1; ++depth) sum = make_call("+", {*sum, kQuantity});
  ASSERT_FALSE(sum.has_value());
  EXPECT_THAT(sum.error().message(), HasSubstr("nested"));
}

// Property: an aggregate has the type that PostgreSQL gives it. Fails when a sum keeps the type of its argument.
TEST(Aggregate, has_postgresql_types) {
  const auto type = [](std::string_view name, ExpressionPtr argument) {
    const auto made = make_aggregate(name, std::move(argument), false, nullptr);
    return made ? name_of(made->type) : made.error().message();
  };
  EXPECT_EQ(type("sum", kQuantity), "bigint");
  EXPECT_EQ(type("sum", kUser), "numeric");
  EXPECT_EQ(type("sum", kPrice), "numeric");
  EXPECT_EQ(type("avg", kQuantity), "numeric");
  EXPECT_EQ(type("max", kEvent), "text");
  EXPECT_EQ(type("count", nullptr), "bigint");
  EXPECT_EQ(type("sum", kEvent), "function sum(text) does not exist");
  const auto none = make_aggregate("lower", kEvent, false, nullptr);
  EXPECT_EQ(none.error().code(), ErrorCode::kNotFound);
  const auto looks = make_aggregate("count", kUser, true, call("=", {kEvent, quoted("view")}));
  ASSERT_TRUE(looks.has_value());
  EXPECT_EQ(looks->text(), "count(DISTINCT user_id) FILTER (WHERE (event = 'view'))");
}

}  // namespace
}  // namespace weir::columnar::testing
