#include "weir/base/backoff.h"

#include <gtest/gtest.h>

namespace weir {
namespace {

TEST(Backoff, doubles_up_to_its_maximum) {
  constexpr Backoff kBackoff{.first = 100ms, .max = 1s};
  EXPECT_EQ(kBackoff.next({}), 100ms);
  EXPECT_EQ(kBackoff.next(400ms), 800ms);
  EXPECT_EQ(kBackoff.after(1), 100ms);
  EXPECT_EQ(kBackoff.after(4), 800ms);
  EXPECT_EQ(kBackoff.after(INT64_MAX), 1s);
  EXPECT_EQ((Backoff{.first = {}, .max = 1s}.after(INT64_MAX)), Duration());
  EXPECT_EQ((Backoff{.first = 2s, .max = 1s}.after(1)), 1s);
}

}  // namespace
}  // namespace weir
