#include "weir/endpoints/rate_limiter.h"

#include <gtest/gtest.h>

namespace weir::endpoints {
namespace {

// Fails if a rejected request is charged, if callers share a rate, or if an idle time adds to the burst.
TEST(RateLimiter, admits_a_burst_and_then_the_rate) {
  RateLimiter limiter;
  MonoTime now = MonoTime() + 100s;
  const auto admitted = [&](const std::string& caller) {
    int count = 0;
    for (int i = 0; i < 100; ++i) count += limiter.admit(caller, 10, 50, now) == Duration::zero() ? 1 : 0;
    return count;
  };
  EXPECT_EQ(admitted("ann"), 50);
  EXPECT_EQ(limiter.admit("ann", 10, 50, now), 100ms);
  EXPECT_EQ(admitted("bob"), 50);
  now = now + 1s;
  EXPECT_EQ(admitted("ann"), 10);
  now = now + 3600s;
  EXPECT_EQ(admitted("ann"), 50);
}

// Fails if many callers who are within their rate make the limiter forget one who is not.
TEST(RateLimiter, forgets_idle_callers_first) {
  RateLimiter limiter;
  MonoTime now = MonoTime() + 100s;
  for (int i = 0; i < 1000; ++i) limiter.admit("ann", 1, 1000, now);
  for (size_t i = 0; i < 3 * RateLimiter::kCallersMax; ++i) {
    limiter.admit(std::to_string(i), 1'000'000, 1, now);
    now = now + Duration(1000);
  }
  EXPECT_GT(limiter.admit("ann", 1, 1000, now), Duration::zero());
}

}  // namespace
}  // namespace weir::endpoints
