// Slows down password guessing: the delay after a failed login doubles with each failure of the same user from the same address.
// No I/O.
#pragma once

#include <algorithm>
#include <map>
#include <string_view>

#include "weir/base/backoff.h"
#include "weir/base/time.h"

namespace weir::pgwire {

class LoginThrottle {
 public:
  static constexpr Duration kDelayMin = 100ms;
  static constexpr Duration kDelayMax = 5s;
  static constexpr Duration kExpiry = std::chrono::minutes(5);  // counted from the last failure
  static constexpr size_t kEntriesMax = 10'000;

  Duration record_failure(std::string_view address, std::string_view user, MonoTime now) {
    if (entries_.size() >= kEntriesMax) {
      std::erase_if(entries_, [&](const auto& entry) { return entry.second.last + kExpiry <= now; });
      if (entries_.size() >= kEntriesMax) entries_.erase(entries_.begin());
    }
    Entry& entry = entries_[key_of(address, user)];
    const bool is_new = entry.delay == Duration::zero() || entry.last + kExpiry <= now;
    entry.delay = Backoff{kDelayMin, kDelayMax}.next(is_new ? Duration() : entry.delay);
    entry.last = now;
    return entry.delay;
  }
  // The time at which the delay after the last failure ends.
  MonoTime next_attempt_at(std::string_view address, std::string_view user) const {
    const auto found = entries_.find(key_of(address, user));
    return found == entries_.end() ? MonoTime() : found->second.last + found->second.delay;
  }
  void record_success(std::string_view address, std::string_view user) { entries_.erase(key_of(address, user)); }

 private:
  struct Entry {
    MonoTime last;
    Duration delay{};
  };
  // The key is a hash, so that strings from unauthenticated clients are not retained.
  static size_t key_of(std::string_view address, std::string_view user) {
    return std::hash<std::string_view>()(address) * 31 + std::hash<std::string_view>()(user);
  }

  std::map<size_t, Entry> entries_;
};

}  // namespace weir::pgwire
