#include <gtest/gtest.h>

#include "weir/connect/sink/target_history.h"

namespace weir::connect {
namespace {

// Property: a position of release 0.4.0 is decoded and written again with the same bytes, and so is one of 0.3.0, which has no
// history. Fails if the format or the hash of a column changes, so that an upgraded sink repeats rows or reports a wrong loss.
TEST(TargetPosition, keeps_the_bytes_of_0_4_0) {
  const std::string offsets = "AAAAAAAAAAEAAAAAAAAAAg:0:17,AAAAAAAAAAEAAAAAAAAAAg:1:4";
  const std::string stored = offsets + ",history=3 e40c292c e70c2de5";  // columns a and b
  const columnar::Type text{columnar::TypeKind::kText};
  const columnar::Schema columns{{{"a", text}, {"c", text}}};
  TargetPosition position = TargetPosition::parse(stored);
  EXPECT_EQ(position.offsets.uncovered_before({1, 2}, 1, 10), 6);
  EXPECT_EQ(position.text(), stored);
  EXPECT_TRUE(
      position.warning(columns, "lake")
          .starts_with(
              "the target lacks the values of column \"c\" in earlier rows (if their records had any), and up to 3 records "));
  position.history = position.history_for(columns);
  EXPECT_EQ(position.text(), offsets + ",history=3 e40c292c");

  position = TargetPosition::parse(offsets);
  EXPECT_EQ(position.text(), offsets);
  EXPECT_EQ(position.warning(columns, "lake"), "");
  position.history = position.history_for(columns);
  EXPECT_EQ(position.text(), offsets + ",history=0 e40c292c e60c2c52");
}

}  // namespace
}  // namespace weir::connect
