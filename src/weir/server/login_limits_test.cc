#include "weir/server/login_limits.h"

#include <string>

#include <gtest/gtest.h>

namespace weir::server {
namespace {

constexpr Duration kFirst = 100ms;

// Property: who guesses waits twice as long each time, up to 5 seconds, whether he changes the name or the address; after some
// quiet he begins anew. Fails when guesses by many addresses, or at many users, go on at full speed.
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

// Property: who hangs up in the place of waiting gains nothing, and nobody else waits for him. Fails when a guesser goes on at
// once with a new connection, or locks out a user who comes from elsewhere.
TEST(FailedLogins, disconnecting_does_not_avoid_the_delay) {
  FailedLogins failures;
  const MonoTime now = MonoTime() + 60min;
  for (int i = 0; i < 4; ++i) (void)failures.count("10.0.0.1", "alice", kFirst, now);
  EXPECT_EQ(failures.next_attempt("10.0.0.1", "alice"), now + 800ms);
  EXPECT_LT(failures.next_attempt("10.0.0.2", "alice"), now);
  EXPECT_LT(failures.next_attempt("10.0.0.1", "bob"), now);
}

// Property: what is kept of strangers' names is bounded, and a flood of them does not end the waits of those who go on. Fails
// when memory grows with the names that somebody makes up.
TEST(FailedLogins, memory_is_bounded_under_a_flood_of_names) {
  FailedLogins failures;
  const MonoTime now = MonoTime() + 60min;
  for (size_t i = 0; i < 3 * FailedLogins::kNamesMax; ++i) {
    const Duration wait = failures.count("10.0.0.1", "user " + std::to_string(i), kFirst, now);
    if (i > 10) ASSERT_EQ(wait, FailedLogins::kWaitMax) << i;
  }
  EXPECT_LE(failures.size(), 2 * FailedLogins::kNamesMax + 6);
}

}  // namespace
}  // namespace weir::server
