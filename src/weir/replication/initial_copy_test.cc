#include "weir/replication/initial_copy.h"

#include <gtest/gtest.h>

namespace weir::replication {
namespace {

// A response from `leader`, whose high watermark is 100, for a log that ends at `local_end`.
InitialCopy::Response response_from(int32_t leader, int64_t local_end) {
  return {BrokerId(leader), Offset(100), Offset(0), Offset(local_end)};
}

// Property: an unfinished copy restarts when its source changes or is unknown, and only then. Fails if a copy mixes two sources,
// or never finishes because it restarts for the same one.
TEST(InitialCopy, restarts_for_another_source) {
  InitialCopy copy;
  copy.begin();
  EXPECT_FALSE(copy.must_restart(response_from(1, 0)));
  EXPECT_TRUE(copy.must_restart(response_from(1, 40)));
  copy.on_copied(response_from(1, 40));
  EXPECT_FALSE(copy.must_restart(response_from(1, 40)));
  EXPECT_TRUE(copy.must_restart(response_from(2, 40)));
}

// Property: a replica that has all committed records, or once had them, is never emptied. Fails if a member of the ISR discards
// its log, or an established replica copies the whole log after each outage.
TEST(InitialCopy, ends_at_the_high_watermark) {
  InitialCopy copy;
  copy.begin();
  EXPECT_FALSE(copy.must_restart(response_from(1, 100)));
  copy.on_copied(response_from(1, 100));
  EXPECT_FALSE(copy.is_active());
  EXPECT_FALSE(copy.must_restart(response_from(2, 40)));
}

}  // namespace
}  // namespace weir::replication
