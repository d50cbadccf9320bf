#include "weir/columnar/value_limit.h"

#include <gtest/gtest.h>

#include "weir/base/memory_charge.h"
#include "weir/columnar/expression/expression_fixture_test.h"

namespace weir::columnar {
namespace {

using testing::call;
using testing::quoted;

constexpr ValueLimit kSmallLimit{.value_bytes = 10'000, .batch_bytes = 100'000};

// Rows of (n, a string of min(n, 5000) letters).
Batch sized_rows(const std::vector<int32_t>& sizes) {
  ColumnBuilder numbers({TypeKind::kInteger});
  ColumnBuilder texts({TypeKind::kText});
  for (const int32_t size : sizes) {
    numbers.add(size);
    texts.add_text(std::string(static_cast<size_t>(std::min(size, 5000)), 'a'));
  }
  return testing::batch_of({numbers.finish(), texts.finish()});
}
ExpressionPtr size_column() { return make_column(0, {TypeKind::kInteger}, "n"); }
ExpressionPtr letters_column() { return make_column(1, {TypeKind::kText}, "t"); }

// Stands in for the memory limit of a view or query.
struct SmallAccount final : MemoryLimit {
  bool allows(uint64_t bytes) override { return bytes <= ChargeScope::kCheckEveryBytes; }
};

// Property: a function whose result outgrows its arguments fails that row with 54000 and computes the rows around it.
TEST(ValueLimit, a_large_value_fails_its_row) {
  const ExpressionPtr n = size_column();
  const ExpressionPtr t = letters_column();
  const ExpressionPtr letters = call("string_to_array", {call("left", {t, testing::integer(100)}), testing::null()});
  const std::vector<ExpressionPtr> expressions = {
      call("repeat", {quoted("*"), n}),
      call("lpad", {quoted("x"), n}),
      call("rpad", {quoted("x"), n, quoted("äö")}),
      call("replace", {t, quoted("a"), t}),
      call("regexp_replace", {t, quoted("a"), t, quoted("g")}),
      call("regexp_replace", {t, quoted("a+"), quoted(R"(\&\&\&)")}),
      call("regexp_match", {t, quoted("(((a+)))")}),
      call("regexp_matches", {t, quoted("(((a)))"), quoted("g")}),
      call("||", {call("||", {t, t}), t}),
      call("concat", {t, t, t}),
      call("concat_ws", {t, quoted("a"), quoted("b"), quoted("c"), quoted("d")}),
      call("format", {call("concat", {quoted("%"), n, quoted("s")}), t}),
      call("format", {quoted("%1$s%1$s%1$s"), t}),
      call("array", {t, t, t, t, t}),
      call("array_to_string", {letters, t}),
      call("array_replace", {letters, quoted("a"), t}),
      call("jsonb_build_array", {t, t, t}),
      call("generate_series", {testing::integer(1), n}),
      call("generate_series", {testing::decimal("1.5"), n}),
  };
  const Batch batch = sized_rows({2, INT32_MAX, 3});
  const ValueLimitScope scope(kSmallLimit);
  for (const ExpressionPtr& expression : expressions) {
    SCOPED_TRACE(expression->text());
    RowErrors errors;
    const ColumnPtr column = expression->evaluate(batch, nullptr, errors);
    ASSERT_EQ(errors.size(), 1U);
    EXPECT_EQ(errors[0].row, 1U);
    EXPECT_EQ(errors[0].state, SqlState::kProgramLimitExceeded);
    EXPECT_TRUE(!column->is_null(0) && column->is_null(1) && !column->is_null(2));
    EXPECT_LE(column->heap.capacity(), 4 * kSmallLimit.value_bytes);
  }
}

// Property: the limit is exact, and a function is rejected only if its actual result is too large.
TEST(ValueLimit, values_that_fit) {
  const ValueLimitScope scope(kSmallLimit);
  const Batch batch = sized_rows({10'000, 10'001});
  const std::vector<std::string> stars = testing::results(call("repeat", {quoted("*"), size_column()}), batch);
  EXPECT_EQ(stars[0], std::string(10'000, '*'));
  EXPECT_TRUE(stars[1].starts_with("!value is too large"));
  EXPECT_EQ(testing::results(call("replace", {letters_column(), quoted("b"), letters_column()}), batch)[0],
            std::string(5000, 'a'));
  EXPECT_EQ(testing::results(call("repeat", {quoted(""), size_column()}), sized_rows({INT32_MAX}))[0], "");
}

// Property: the total size is bounded, both over the rows of a column and over the arguments of a call. Exceeding it is 53200 and
// denies the step's memory, since it depends on the batch.
TEST(ValueLimit, sums_are_bounded) {
  const ExpressionPtr stars = call("repeat", {quoted("*"), size_column()});
  const ExpressionPtr long_literal = make_literal({{TypeKind::kText}, std::string(5000, 'x')});
  const ExpressionPtr is_positive = call(">", {size_column(), testing::integer(0)});
  const std::pair<ExpressionPtr, size_t> cases[] = {
      {stars, 100},
      {long_literal, 100},
      {*make_case({{is_positive, long_literal}}, nullptr), 100},
      {call("array", {letters_column()}), 100},
      {call("concat", std::vector(100, stars)), 1},
  };
  const ValueLimit limit{.value_bytes = 1'000'000, .batch_bytes = 200'000};
  const ValueLimitScope scope(limit);
  for (const auto& [expression, rows] : cases) {
    SmallAccount account;
    const ChargeScope charges(account);
    RowErrors errors;
    const ColumnPtr column = expression->evaluate(sized_rows(std::vector<int32_t>(rows, 5000)), nullptr, errors);
    ASSERT_FALSE(errors.empty()) << expression->text();
    EXPECT_EQ(errors[0].state, SqlState::kOutOfMemory);
    EXPECT_TRUE(is_memory_denied());
    EXPECT_LE(column->heap.size(), limit.batch_bytes);
    EXPECT_EQ(value_limit().batch_bytes, limit.batch_bytes);
  }
}

// Property: a long value is compared with every element of an array, in chunks.
TEST(ValueLimit, any_of_a_long_value) {
  std::vector<ExpressionPtr> elements(1000, quoted("b"));
  elements.back() = letters_column();
  const auto any = make_quantified("=", letters_column(), call("array", elements), false);
  const auto all = make_quantified("<", letters_column(), call("array", elements), true);
  EXPECT_EQ(testing::results(*any, sized_rows({5000}))[0], "t");
  EXPECT_EQ(testing::results(*all, sized_rows({5000}))[0], "f");
}

}  // namespace
}  // namespace weir::columnar
