#include "weir/cli/consume_range.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::cli {
namespace {

// Property: an empty selection is attributed to its cause. Fails if deletion is blamed although nothing was deleted, or if an
// empty partition hides the log start offset of the others.
TEST(ConsumeRange, explains_an_empty_selection) {
  using command::When;
  using Kind = When::Kind;
  using testing::HasSubstr;
  const auto why = [](When from, std::optional<When> until, const std::vector<PartitionBounds>& partitions) {
    return explain_empty_range(from, until, partitions).value_or("no reason");
  };
  const PartitionBounds empty{Offset(0), Offset(0), Offset(0)};
  EXPECT_THAT(why({}, When{Kind::kOffset, 5}, {empty, {Offset(40), Offset(90), Offset(5)}}),
              HasSubstr("--until 5 is not after the log start offset 40; earlier records have been deleted"));
  EXPECT_EQ(why({}, When{Kind::kTime, 1000}, {{Offset(0), Offset(90), Offset(0), 2000}}),
            "--until 1970-01-01T00:00:01.000Z is not after the first record, which is from 1970-01-01T00:00:02.000Z");
  EXPECT_EQ(why({Kind::kOffset, 60}, When{Kind::kOffset, 50}, {{Offset(40), Offset(90), Offset(50)}}),
            "--from is not before --until");
  EXPECT_THAT(why({Kind::kTime, 1}, When{Kind::kTime, 2}, {{Offset(0), Offset(90), Offset(50)}}),
              HasSubstr("no records between"));
  EXPECT_THAT(why({Kind::kTime, 1}, {}, {{Offset(0), Offset(90), Offset(90)}}), HasSubstr("no records at or after"));
  EXPECT_THAT(why({Kind::kEnd, 0}, {}, {{Offset(0), Offset(90), Offset(90)}}), HasSubstr("--follow"));
  EXPECT_THAT(why({}, {}, {{Offset(90), Offset(90), Offset(90)}}), HasSubstr("all records have been deleted"));
  EXPECT_EQ(why({}, {}, {empty}), "no reason");
  EXPECT_TRUE(explain_deleted_start({Kind::kOffset, 39}, {{Offset(40), Offset(90), Offset(90)}}).has_value());
  EXPECT_FALSE(explain_deleted_start({Kind::kOffset, 40}, {{Offset(40), Offset(90), Offset(90)}}).has_value());
}

}  // namespace
}  // namespace weir::cli
