#include "weir/base/work_scope.h"
#include "weir/columnar/expression/expression_fixture_test.h"
#include "weir/columnar/row_work.h"

namespace weir::columnar::testing {

// An interrupted call returns NULLs, is not folded, and leaves nothing in a cache. Fails if a placeholder becomes a result.
TEST(Interruption, placeholders_are_not_kept) {
  const Batch batch = batch_of({column_of({TypeKind::kText}, {"abc", "cb"})});
  const auto never = [](uint64_t) { return false; };
  for (const char* name : {"strpos", "concat", "regexp_match", "regexp_count"}) {
    const ExpressionPtr expression = call(name, {make_column(0, {TypeKind::kText}, "t"), quoted("b")});
    ExpressionPtr unfolded;
    {
      const WorkScope scope(never);
      ASSERT_FALSE(charge_work(WorkScope::kCheckEveryUnits));
      EXPECT_EQ(results(expression, batch), std::vector<std::string>(2, "-")) << name;
      unfolded = call(name, {quoted("abc"), quoted("b")});
      EXPECT_EQ(result(unfolded), "!evaluation was interrupted") << name;
    }
    EXPECT_NE(result(unfolded), "-") << name;
    EXPECT_EQ(result(unfolded), results(expression, batch)[0]) << name;
  }
}

// A match that would need the NFA for too long fails only its row. Fails if RE2's hook cannot end the match.
TEST(Interruption, one_match_is_limited_without_a_scope) {
  const std::string text(1'000'000, 'a');
  const auto matches = call("~", {make_column(0, {TypeKind::kText}, "t"), quoted(text.substr(0, 20'000) + "b")});
  EXPECT_EQ(results(matches, batch_of({column_of({TypeKind::kText}, {text.c_str(), "a"})})),
            (std::vector<std::string>{std::string("!") + kRowWorkExceeded, "f"}));
}

}  // namespace weir::columnar::testing
