// A pool of permits of which each user may hold only a share. A free permit goes to the waiting user who holds the fewest, and
// users with equally many take turns. The requests of one user are served in their order.
//
// Shard: one. It outlives its permits.
//
// Invariants: no permit is free while a user below their share waits. The user with the empty name may take all permits.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "weir/runtime/wait_queue.h"

namespace weir::runtime {

class FairSemaphore {
  struct User;
  struct Release {
    void operator()(User* user) const;
  };

 public:
  // Returns to the pool when it is destroyed or reset.
  using Permit = std::unique_ptr<User, Release>;

  FairSemaphore(int64_t permits, int64_t share) : available_(permits), share_(share) {}
  FairSemaphore(const FairSemaphore&) = delete;
  FairSemaphore& operator=(const FairSemaphore&) = delete;

  // Null if the pool or the user's share is exhausted.
  Permit try_acquire(const std::string& user);
  // Errors: kDeadlineExceeded, kCancelled.
  Task<Result<Permit>> acquire(Executor* executor, std::string user, StopToken stop, Deadline deadline = Deadline::never());
  int64_t available() const { return available_; }
  int64_t share() const { return share_; }

 private:
  struct Request : ListHook {
    Permit permit;
    WaitQueue granted;
  };
  struct User {
    FairSemaphore* pool = nullptr;
    std::string name;
    int64_t held = 0;
    uint64_t turn = 0;  // when the user arrived, or last got a permit
    IntrusiveList<Request> line;
  };

  User& user_named(const std::string& name);
  bool may_take(const User& user) const { return available_ > 0 && (user.name.empty() || user.held < share_); }
  Permit take(User& user);
  void serve_next();
  void forget_if_idle(const std::string& name);

  int64_t available_;
  const int64_t share_;
  uint64_t turns_ = 0;
  std::map<std::string, User> users_;  // those who hold a permit or wait for one
};

}  // namespace weir::runtime
