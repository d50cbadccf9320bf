// Tests the text of a cut in a checkpoint.
#include "weir/streams/cut.h"

#include <gtest/gtest.h>

namespace weir::streams {
namespace {

// Property: the warnings of a cut from release 0.4.0 are read, and written with the same bytes. Fails if the packing changes.
TEST(Cut, KeepsTheWarningsOfRelease040) {
  const std::string text =
      "7 5 900;a AAAAAAAAAAEAAAAAAAAAAg 3,4 1 abcde is%20outdated%1EabcdeABCDE%20no%20events%1Eabcde%20TOAST"
      ";b AAAAAAAAAAEAAAAAAAAAAw 0 1  %1Eabcde%20TOAST"
      ";c AAAAAAAAAAEAAAAAAAAABA 0 0  bad%20a%1Eb";
  const Cut cut = cut_of_checkpoint(R"({"cut":")" + text + R"("})").value().value();
  using Warnings = std::vector<VersionWarning>;
  ASSERT_EQ(cut.tables.size(), 3U);
  EXPECT_EQ(cut.tables[0].warning, "is outdated");
  EXPECT_EQ(cut.tables[0].version_warnings, (Warnings{{{"abcdeABCDE"}, "no events"}, {{"abcde"}, "TOAST"}}));
  EXPECT_EQ(cut.tables[1].warning, "");
  EXPECT_EQ(cut.tables[1].version_warnings, (Warnings{{{"abcde"}, "TOAST"}}));
  EXPECT_EQ(cut.tables[2].warning, "bad a\036b");
  EXPECT_TRUE(cut.tables[2].version_warnings.empty());
  EXPECT_EQ(cut_text(cut), text);
}

}  // namespace
}  // namespace weir::streams
