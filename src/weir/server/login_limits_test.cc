#include "weir/server/login_limits.h"

#include <string>

#include <gtest/gtest.h>

namespace weir::server {
namespace {

constexpr Duration kFirst = 100ms;

// Property: the delay doubles with each failure, up to 5 seconds, even if the user name or the address changes, and resets after
// a quiet period. Fails if guessing from many addresses or against many users is not slowed down.
TEST(FailedLogins, each_failure_doubles_the_delay) {
  FailedLogins failures;
  const MonoTime start = MonoTime() + 60min;
  const Duration waits[] = {100ms, 200ms, 400ms, 800ms, 1600ms, 3200ms, 5s, 5s};
  for (const Duration wait : waits) EXPECT_EQ(failures.count("10.0.0.1", "alice", kFirst, start), wait);
  EXPECT_EQ(failures.count("10.0.0.1", "bob", kFirst, start), 5s);
  EXPECT_EQ(failures.count("10.0.0.2", "alice", kFirst, start), 5s);
  EXPECT_EQ(failures.count("10.0.0.3", "carol", kFirst, start), 100ms);
  EXPECT_EQ(failures.count("10.0.0.1", "alice", kFirst, start + 3 * FailedLogins::kRetention), 100ms);
}

// Property: disconnecting does not avoid the delay, and other clients are not delayed. Fails if an attacker can continue
// immediately on a new connection, or lock out a user at another address.
TEST(FailedLogins, disconnecting_does_not_avoid_the_delay) {
  FailedLogins failures;
  const MonoTime now = MonoTime() + 60min;
  for (int i = 0; i < 4; ++i) (void)failures.count("10.0.0.1", "alice", kFirst, now);
  EXPECT_EQ(failures.next_attempt("10.0.0.1", "alice"), now + 800ms);
  EXPECT_LT(failures.next_attempt("10.0.0.2", "alice"), now);
  EXPECT_LT(failures.next_attempt("10.0.0.1", "bob"), now);
}

// Property: the number of tracked names is bounded, and a flood of names does not reset the delay of an active address. Fails if
// memory grows with the number of invented names.
TEST(FailedLogins, memory_is_bounded_under_a_flood_of_names) {
  FailedLogins failures;
  const MonoTime now = MonoTime() + 60min;
  for (size_t i = 0; i < 3 * FailedLogins::kNamesMax; ++i) {
    const Duration wait = failures.count("10.0.0.1", "user " + std::to_string(i), kFirst, now);
    if (i > 10) ASSERT_EQ(wait, FailedLogins::kDelayMax) << i;
  }
  EXPECT_LE(failures.size(), 2 * FailedLogins::kNamesMax + 6);
}

}  // namespace
}  // namespace weir::server
