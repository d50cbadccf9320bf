#include "weir/base/split.h"

#include <gtest/gtest.h>

namespace weir {
namespace {

// Property: each call removes one part and its separator. Fails if an empty part is skipped, or a last part is lost.
TEST(Split, takes_one_part_at_a_time) {
  std::string_view rest = "a,,bc";
  EXPECT_EQ(take_part(rest, ','), "a");
  EXPECT_EQ(take_part(rest, ','), "");
  EXPECT_EQ(rest, "bc");
  EXPECT_EQ(take_part(rest, ','), "bc");
  EXPECT_EQ(take_part(rest, ','), "");
  EXPECT_EQ(rest, "");
}

// Property: any of the separators ends a part. Fails if leading, trailing or repeated separators produce empty parts.
TEST(Split, omits_empty_parts) {
  EXPECT_EQ(nonempty_parts(" a,b, cd,", ", "), (std::vector<std::string_view>{"a", "b", "cd"}));
  EXPECT_TRUE(nonempty_parts(",,", ",").empty());
  EXPECT_TRUE(nonempty_parts("", ",").empty());
}

}  // namespace
}  // namespace weir
