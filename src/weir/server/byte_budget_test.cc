#include "weir/server/byte_budget.h"

#include <gtest/gtest.h>

#include "weir/runtime/sim/world.h"

namespace weir::server {
namespace {

// Property: a budget holds what its shares hold, and a share gives everything back when it ends. Fails when a connection that ends
// in the middle of a request keeps its bytes for ever.
TEST(ByteBudget, is_the_sum_of_its_shares) {
  ByteBudget budget(100);
  {
    BudgetShare one(budget);
    BudgetShare other(budget);
    one.take(60);
    other.take(70);
    EXPECT_EQ(budget.used(), 130u);
    EXPECT_TRUE(budget.is_full());
    EXPECT_EQ(budget.room(), 0u);
    one.give_back(20);
    EXPECT_EQ(one.bytes(), 40u);
    EXPECT_TRUE(budget.is_full());
    one.give_back_all();
    EXPECT_EQ(one.bytes(), 0u);
    EXPECT_EQ(budget.room(), 30u);
  }
  EXPECT_EQ(budget.used(), 0u);
}

// Property: a user with little in a full budget may take more, up to a bound. Fails if slow uploads of one user stop all others.
TEST(ByteBudget, is_not_full_for_a_user_that_holds_little) {
  ByteBudget budget(80);
  BudgetShare upload(budget);
  upload.take(85);
  upload.set_user("User:bob");
  BudgetShare second(budget);
  EXPECT_TRUE(second.is_full_for_user());
  second.set_user("User:bob");
  EXPECT_TRUE(second.is_full_for_user());

  BudgetShare other(budget);
  other.set_user("User:alice");
  EXPECT_FALSE(other.is_full_for_user());
  other.take(10);
  EXPECT_TRUE(other.is_full_for_user());
  other.give_back(10);
  EXPECT_FALSE(other.is_full_for_user());
  upload.take(15);
  EXPECT_TRUE(other.is_full_for_user());
}

runtime::Task<void> wait_for_room(runtime::Environment env, ByteBudget* budget, int* woken) {
  (void)co_await budget->freed().wait(env.executor);
  ++*woken;
}

// Property: who waits for room is woken when a full budget is no longer full. Fails when it is woken by every answer, or by none.
TEST(ByteBudget, wakes_when_there_is_room_again) {
  runtime::SimWorld world(1);
  runtime::SimNode& node = world.add_node("broker");
  ByteBudget budget(100);
  BudgetShare share(budget);
  share.take(150);
  int woken = 0;
  node.spawn(&wait_for_room, node.environment(), &budget, &woken);
  world.run_for(1ms);
  share.give_back(50);
  world.run_for(1ms);
  EXPECT_EQ(woken, 0);
  share.give_back(1);
  world.run_for(1ms);
  EXPECT_EQ(woken, 1);
}

}  // namespace
}  // namespace weir::server
