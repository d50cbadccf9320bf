#include "weir/server/quota/user_pace.h"

#include <gtest/gtest.h>

namespace weir::server {
namespace {

// Property: after a burst, a user waits for three times the cost of its requests, and no other user does.
TEST(UserPace, waits_in_proportion_to_the_cost) {
  const MonoTime start = MonoTime() + 3600s;
  UserPaces paces;
  std::shared_ptr<UserPace> session = paces.of("User:bob", start);
  session->charge(UserPace::kBurstCost, start);
  EXPECT_FALSE(session->must_wait(start));
  session->charge(100ms, start);
  session.reset();  // a new connection does not end the wait
  for (int user = 0; user < 10; ++user) EXPECT_FALSE(paces.of(std::to_string(user), start)->must_wait(start));
  EXPECT_TRUE(paces.of("User:bob", start)->must_wait(start + 299ms));
  EXPECT_FALSE(paces.of("User:bob", start)->must_wait(start + 300ms));
}

}  // namespace
}  // namespace weir::server
