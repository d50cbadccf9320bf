#include "weir/runtime/fair_semaphore.h"

#include <deque>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "weir/runtime/manual_executor.h"
#include "weir/runtime/task_group.h"

namespace weir::runtime {
namespace {

struct FairRequests {
  static Task<void> take(FairRequests* self, std::string user, StopToken stop) {
    Result<FairSemaphore::Permit> permit = co_await self->pool.acquire(&self->executor, user, stop);
    self->served += permit ? user : "-";
    if (permit) self->held.push_back(std::move(*permit));
  }
  // Each letter is a user.
  void ask(const std::string& users, const StopToken& stop = {}) {
    for (const char user : users) tasks.spawn(&take, this, std::string(1, user), stop);
    executor.run_ready();
  }
  void release_all() {
    for (; !held.empty(); executor.run_ready()) held.pop_front();
  }

  FairSemaphore pool;
  ManualExecutor executor = {};
  std::deque<FairSemaphore::Permit> held = {};
  std::string served = {};
  TaskGroup tasks{executor};
};

// Property: a user at their share leaves permits for the others, and a canceled request takes none.
TEST(FairSemaphore, a_user_holds_only_a_share) {
  FairRequests requests{{3, 2}};
  StopSource stop;
  requests.ask("aaab", stop.token());
  EXPECT_EQ(requests.served, "aab");
  stop.request_stop();
  requests.executor.run_ready();
  requests.release_all();
  requests.ask("aa");
  EXPECT_EQ(requests.served, "aab-aa");
  EXPECT_EQ(requests.pool.try_acquire("a"), nullptr);
  EXPECT_EQ(requests.pool.available(), 1);
}

// Property: a long queue of one user does not delay the others.
TEST(FairSemaphore, users_take_turns) {
  FairRequests requests{{1, 1}};
  requests.ask("aaaabbc");
  requests.release_all();
  EXPECT_EQ(requests.served, "aabcaba");
}

}  // namespace
}  // namespace weir::runtime
