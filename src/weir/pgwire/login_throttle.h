// How long a login that failed waits for its answer: longer each time for one user at one address, so that guessing takes for
// ever. Pure.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <string_view>

#include "weir/base/time.h"

namespace weir::pgwire {

class LoginThrottle {
 public:
  static constexpr Duration kDelayMin = 100ms;
  static constexpr Duration kDelayMax = 5s;
  static constexpr Duration kExpiry = std::chrono::minutes(5);  // after the last one
  static constexpr size_t kEntriesMax = 10'000;

  Duration record_failure(std::string_view address, std::string_view user, MonoTime now) {
    if (entries_.size() >= kEntriesMax) {
      std::erase_if(entries_, [&](const auto& entry) { return entry.second.last + kExpiry <= now; });
      if (entries_.size() >= kEntriesMax) entries_.erase(entries_.begin());
    }
    Entry& entry = entries_[key_of(address, user)];
    const bool is_new = entry.delay == Duration::zero() || entry.last + kExpiry <= now;
    entry.delay = is_new ? kDelayMin : std::min(kDelayMax, 2 * entry.delay);
    entry.last = now;
    return entry.delay;
  }
  // When the pause of the last failure is over: the next login begins then.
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
  // What strangers send is not kept.
  static size_t key_of(std::string_view address, std::string_view user) {
    return std::hash<std::string_view>()(address) * 31 + std::hash<std::string_view>()(user);
  }

  std::map<size_t, Entry> entries_;
};

}  // namespace weir::pgwire
