// What members must have done by when. In no record: after a load everybody has a whole session before it.
//
// Owner    a KeptGroup, which arms one timer for next(). Shard    the broker shard.
// Holds    next() is at or before each deadline; it may be earlier, and then due() finds nothing
#pragma once

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/time.h"

namespace weir::coordinator::modern {

// What a member is removed for.
enum class DeadlineKind : uint8_t {
  kHeartbeat,  // its session
  kRevoke,     // to give up partitions, within its rebalance timeout
  kJoin,       // a member of the classic protocol heard that there is a rebalance
  kSync,       // and has joined, but did not ask for its assignment
};
inline constexpr size_t kDeadlineKinds = 4;

class Deadlines {
 public:
  void set(std::string_view member, DeadlineKind kind, MonoTime at) {
    entry(member)[static_cast<size_t>(kind)] = at;
    next_ = std::min(next_, at);
  }
  void set_if_none(std::string_view member, DeadlineKind kind, MonoTime at) {
    if (entry(member)[static_cast<size_t>(kind)] == kFarFuture) set(member, kind, at);
  }
  void cancel(std::string_view member, DeadlineKind kind) {
    const auto found = members_.find(member);
    if (found != members_.end()) found->second[static_cast<size_t>(kind)] = kFarFuture;
  }
  void remove(std::string_view member) {
    const auto found = members_.find(member);
    if (found != members_.end()) members_.erase(found);
  }
  void clear() { members_.clear(); }
  MonoTime next() const { return next_; }

  struct Due {
    std::string member;
    DeadlineKind kind;
  };
  // Each member that failed in something, once; they stay until they are forgotten.
  std::vector<Due> due(MonoTime now) {
    std::vector<Due> late;
    next_ = kFarFuture;
    for (const auto& [member, times] : members_) {
      const auto first = std::ranges::min_element(times);
      if (*first <= now) {
        late.push_back({member, static_cast<DeadlineKind>(first - times.begin())});
      } else {
        next_ = std::min(next_, *first);
      }
    }
    return late;
  }

 private:
  using Times = std::array<MonoTime, kDeadlineKinds>;
  Times& entry(std::string_view member) {
    const auto found = members_.find(member);
    if (found != members_.end()) return found->second;
    Times none;
    none.fill(kFarFuture);
    return members_.emplace(member, none).first->second;
  }

  std::map<std::string, Times, std::less<>> members_;
  MonoTime next_ = kFarFuture;
};

// Those of due() that are still in the group; what is kept of the others goes.
template <typename Group>
std::vector<Deadlines::Due> late_members(Deadlines& deadlines, const Group& group, MonoTime now) {
  std::vector<Deadlines::Due> late = deadlines.due(now);
  std::erase_if(late, [&](const Deadlines::Due& due) {
    const bool is_gone = group.member(due.member) == nullptr;
    if (is_gone) deadlines.remove(due.member);
    return is_gone;
  });
  return late;
}

}  // namespace weir::coordinator::modern
