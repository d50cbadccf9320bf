#include "weir/command/words.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::command {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// Property: an unknown option yields the options that it may stand for. Fails if a prefix of a long name is not matched, or if a
// single letter matches every other.
TEST(Words, nearest_options) {
  const std::vector<std::string> names{"--topic", "--to-earliest", "--to-latest", "--json", "-b"};
  EXPECT_THAT(nearest_options("--to", names), ElementsAre("--to-earliest", "--to-latest", "--topic"));
  EXPECT_THAT(nearest_options("--jsno", names), ElementsAre("--json"));
  EXPECT_THAT(nearest_options("-x", names), IsEmpty());
  EXPECT_THAT(nearest_options("--execute", names), IsEmpty());
  EXPECT_EQ(nearest_word("5", {"all", "1", "0"}), "");
}

// Property: a duplicate option is rejected. Fails if the last value silently wins.
TEST(Words, rejects_duplicate_options) {
  EXPECT_EQ(parse_options({"a=1", "b="})->size(), 2u);
  EXPECT_FALSE(parse_options({"a=1", "a=2"}));
  EXPECT_FALSE(parse_options({"a=1"}, {"a"}));
  EXPECT_FALSE(parse_options({"a"}));
}

}  // namespace
}  // namespace weir::command
