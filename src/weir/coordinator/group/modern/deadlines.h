// The deadlines of a group's members. They are not persisted: after a load every member gets a full session timeout.
//
// Owner: a ModernGroup, whose timer fires at next().
//
// Shard: runs on the broker shard.
//
// Invariants: next() is no later than any deadline. It may be earlier, in which case expired() returns nothing.
#pragma once

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/time.h"

namespace weir::coordinator::modern {

// A member is removed when any of these deadlines expires.
enum class DeadlineKind : uint8_t {
  kHeartbeat,  // the session timeout
  kRevoke,     // partitions must be revoked within the rebalance timeout
  kJoin,       // a classic member that was notified of a rebalance must rejoin
  kSync,       // a classic member that has joined must send SyncGroup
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
  MonoTime next() const { return next_; }

  struct Expiration {
    std::string member;
    DeadlineKind kind;
  };
  // Returns one entry per member that has an expired deadline. The member's deadlines are retained until remove() is called.
  std::vector<Expiration> expired(MonoTime now) {
    std::vector<Expiration> expirations;
    next_ = kFarFuture;
    for (const auto& [member, times] : members_) {
      const auto first = std::ranges::min_element(times);
      if (*first <= now) {
        expirations.push_back({member, static_cast<DeadlineKind>(first - times.begin())});
      } else {
        next_ = std::min(next_, *first);
      }
    }
    return expirations;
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

// Returns the members from expired() that are still in the group, and removes the deadlines of the others.
template <typename Group>
std::vector<Deadlines::Expiration> expired_members(Deadlines& deadlines, const Group& group, MonoTime now) {
  std::vector<Deadlines::Expiration> expirations = deadlines.expired(now);
  std::erase_if(expirations, [&](const Deadlines::Expiration& expiration) {
    const bool is_removed = group.member(expiration.member) == nullptr;
    if (is_removed) deadlines.remove(expiration.member);
    return is_removed;
  });
  return expirations;
}

}  // namespace weir::coordinator::modern
