#include "weir/runtime/fair_semaphore.h"

#include <tuple>
#include <utility>

namespace weir::runtime {

void FairSemaphore::Release::operator()(User* user) const {
  WEIR_ASSERT(user->held > 0, user->name);
  FairSemaphore& pool = *user->pool;
  --user->held;
  ++pool.available_;
  pool.serve_next();
  pool.forget_if_idle(user->name);
}

FairSemaphore::User& FairSemaphore::user_named(const std::string& name) {
  User& user = users_[name];
  if (std::exchange(user.pool, this) == nullptr) {
    user.name = name;
    user.turn = ++turns_;
  }
  return user;
}

FairSemaphore::Permit FairSemaphore::take(User& user) {
  --available_;
  ++user.held;
  user.turn = ++turns_;
  return Permit(&user);
}

FairSemaphore::Permit FairSemaphore::try_acquire(const std::string& user) {
  if (User& known = user_named(user); may_take(known)) return take(known);
  forget_if_idle(user);
  return nullptr;
}

Task<Result<FairSemaphore::Permit>> FairSemaphore::acquire(Executor* executor, std::string user, StopToken stop,
                                                           Deadline deadline) {
  if (Permit permit = try_acquire(user)) co_return std::move(permit);
  Request request;
  user_named(user).line.push_back(request);
  const Result<void> woken = co_await request.granted.wait(*executor, deadline, stop);
  if (request.permit != nullptr) co_return std::move(request.permit);
  request.unlink();
  forget_if_idle(user);
  co_return fail(woken.error());
}

void FairSemaphore::serve_next() {
  User* next = nullptr;
  for (auto& [name, user] : users_) {
    if (user.line.empty() || !may_take(user)) continue;
    if (next == nullptr || std::tie(user.held, user.turn) < std::tie(next->held, next->turn)) next = &user;
  }
  if (next == nullptr) return;
  Request& request = next->line.pop_front();
  request.permit = take(*next);
  request.granted.notify_one();
}

void FairSemaphore::forget_if_idle(const std::string& name) {
  const auto found = users_.find(name);
  if (found != users_.end() && found->second.held == 0 && found->second.line.empty()) users_.erase(found);
}

}  // namespace weir::runtime
