#include "weir/streams/memory_budget.h"

#include <gtest/gtest.h>

namespace weir::streams {
namespace {

constexpr uint64_t kMiB = 1 << 20;
constexpr Activity kSomeView{Activity::Kind::kObject, "view"};
constexpr Activity kSomeQuery{Activity::Kind::kStatement, "SELECT"};

// Property: the largest account stops, not the one that happened to grow last, and only as many stop as needed. Fails when the
// caller is blamed, or when memory that is about to be freed still counts.
TEST(MemoryBudget, stops_the_largest_consumer) {
  MemoryBudget budget(100 * kMiB);
  int calls = 0;
  MemoryAccount large({0, &budget}, {Activity::Kind::kObject, "large"}, [&] { ++calls; });
  MemoryAccount small({0, &budget}, kSomeView);
  EXPECT_TRUE(large.update(90 * kMiB));
  EXPECT_TRUE(small.update(10 * kMiB));
  EXPECT_EQ(largest_memory_account().name, "large");
  EXPECT_EQ(budget.available(), 0U);
  EXPECT_TRUE(small.update(11 * kMiB));
  ASSERT_TRUE(large.overrun());
  EXPECT_EQ(large.overrun()->describe(),
            "it uses 90 MB, and total SQL memory is at or near the 100 MB that weir.sql.memory.budget allows");
  EXPECT_FALSE(large.update(91 * kMiB));
  EXPECT_TRUE(small.update(50 * kMiB));
  EXPECT_EQ(calls, 1);
  EXPECT_EQ(budget.usage().object_overruns, 1U);
}

// Property: a view that grows without bound and keeps its rows when it stops leaves room for the others, and no view is stopped
// needlessly. Fails if one stop causes another, or if a query stops a view that would free nothing.
TEST(MemoryBudget, a_runaway_view_leaves_room_for_others) {
  MemoryBudget budget(100 * kMiB);
  const auto keeps_everything = [] { return UINT64_MAX; };
  MemoryAccount steady({0, &budget}, kSomeView, {}, keeps_everything);
  MemoryAccount small({0, &budget}, kSomeView, {}, keeps_everything);
  MemoryAccount runaway({0, &budget}, kSomeView, {}, keeps_everything);
  ASSERT_TRUE(steady.update(30 * kMiB) && small.update(kMiB));
  for (uint64_t bytes = kMiB; runaway.update(bytes);) bytes += kMiB;
  EXPECT_GT(runaway.overrun()->bytes, 60 * kMiB);
  EXPECT_TRUE(small.update(5 * kMiB));
  MemoryAccount query({0, &budget}, kSomeQuery);
  EXPECT_FALSE(query.update(20 * kMiB));
  EXPECT_EQ(budget.usage().object_overruns, 1U);
  EXPECT_LE(budget.usage().object_bytes, 100 * kMiB);
}

// Property: many small queries do not stop a view that is larger than each of them, and closed accounts give their memory back.
TEST(MemoryBudget, counts_queries_as_one_consumer) {
  MemoryBudget budget(100 * kMiB);
  MemoryAccount view({0, &budget}, kSomeView);
  ASSERT_TRUE(view.update(30 * kMiB));
  {
    std::vector<std::unique_ptr<MemoryAccount>> queries;
    for (int i = 0; i < 20; ++i) {
      queries.push_back(std::make_unique<MemoryAccount>(MemoryLimits{0, &budget}, kSomeQuery));
      EXPECT_TRUE(queries.back()->update(10 * kMiB - static_cast<uint64_t>(i)));
    }
    EXPECT_FALSE(view.overrun());
    EXPECT_EQ(budget.usage().query_overruns, 13U);
  }
  EXPECT_EQ(budget.usage().query_bytes, 0U);
  EXPECT_EQ(budget.available(), 70 * kMiB);
}

// Property: an idle account counts but is never chosen, and a small query runs even when idle accounts fill the budget.
TEST(MemoryBudget, spares_idle_accounts_and_small_queries) {
  MemoryBudget budget(100 * kMiB);
  MemoryAccount paused({0, &budget}, kSomeView);
  paused.set_idle(120 * kMiB);
  MemoryAccount query({0, &budget}, kSomeQuery);
  EXPECT_TRUE(query.update(kMiB));
  EXPECT_FALSE(query.update(20 * kMiB));
  EXPECT_FALSE(paused.overrun());
}

// Property: a result counts until it is released, and unread results never use more than half of the budget.
TEST(MemoryBudget, counts_results_until_they_are_released) {
  MemoryBudget budget(100 * kMiB);
  std::shared_ptr<const void> first = budget.reserve_result(30 * kMiB);
  ASSERT_NE(first, nullptr);
  EXPECT_EQ(budget.reserve_result(30 * kMiB), nullptr);
  EXPECT_NE(budget.reserve_result(100), nullptr);
  EXPECT_EQ(budget.usage().query_bytes, 30 * kMiB);
  first.reset();
  MemoryAccount view({0, &budget}, kSomeView);
  EXPECT_TRUE(view.update(100 * kMiB));
}

// Property: charges within a step add up on top of what the account holds, and a denial is final. Fails when a product overflows.
TEST(MemoryBudget, denies_charges_above_the_limit) {
  EXPECT_TRUE(charge_memory(UINT64_MAX)) << "without a scope";
  MemoryAccount account({10 * kMiB, nullptr}, kSomeView);
  ASSERT_TRUE(account.update(5 * kMiB));
  for (int step = 0; step < 3; ++step) {
    const StepScope scope(account);
    EXPECT_EQ(current_activity().name, "view");
    EXPECT_TRUE(charge_memory(kMiB, 4));
  }
  const StepScope scope(account);
  EXPECT_FALSE(charge_memory(uint64_t{1} << 32, uint64_t{1} << 32));
  EXPECT_TRUE(is_memory_denied());
  ASSERT_TRUE(account.overrun());
  EXPECT_FALSE(account.overrun()->is_budget_limit);
}

}  // namespace
}  // namespace weir::streams
