// The agreement of the kernels for whole text columns with the functions of one value.
#include <gtest/gtest.h>

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/prng.h"
#include "weir/columnar/expression/expression_fixture_test.h"

namespace weir::columnar {
namespace {

Batch random_text_batch(std::span<const std::string_view> parts, size_t parts_max, Prng& random) {
  ColumnBuilder texts({TypeKind::kText});
  for (int row = 0; row < 300; ++row) {
    std::string text;
    for (size_t count = random.below(parts_max); count > 0; --count) text += parts[random.below(parts.size())];
    random.below(10) == 0 ? texts.add_null() : texts.add_text(text);
  }
  return testing::batch_of({texts.finish()});
}

// A call with only literals has no constant operands and no padding, so it takes the general path.
void expect_results_of_literals(const ExpressionPtr& expression, const Batch& batch) {
  const std::vector<std::string> actual = testing::results(expression, batch);
  for (uint32_t row = 0; row < batch.rows; ++row) {
    const ExpressionPtr literal = make_literal(batch.columns[0]->value(row));
    ASSERT_EQ(actual[row], testing::result(expression->substitute({literal}))) << expression->text() << " of " << literal->text();
  }
}

// Property: a cast of a column has the results and errors of the casts of its values. Fails if it reads digits of the next row,
// or misses an overflow.
TEST(TextColumns, integer_casts) {
  constexpr std::string_view kParts[] = {"0", "1", "9", "32767", "32768", "21474", "83648", "99999999", "-", "+", " ", ":", "é"};
  Prng random(56);
  for (const TypeKind kind : {TypeKind::kSmallint, TypeKind::kInteger, TypeKind::kBigint})
    expect_results_of_literals(*make_cast(make_column(0, {TypeKind::kText}, "t"), {kind}), random_text_batch(kParts, 5, random));
}

// Property: the same for split_part. Fails if a part is copied with bytes of its neighbors.
TEST(TextColumns, split_part) {
  constexpr std::string_view kParts[] = {"/", "a", "é", "bcdefghijklmnopqrstuvwxyz0123456789"};
  Prng random(57);
  const ExpressionPtr column = make_column(0, {TypeKind::kText}, "t");
  for (const int number : {-1, 0, 1, 2, 4}) {
    expect_results_of_literals(testing::call("split_part", {column, testing::quoted("/"), testing::integer(number)}),
                               random_text_batch(kParts, 16, random));
  }
}

}  // namespace
}  // namespace weir::columnar
