#include "weir/engine/session_registry.h"

#include <utility>

namespace weir::engine {

SessionRegistry::Entry::Entry(SessionRegistry& registry, sql::SessionActivity activity, int32_t secret,
                              std::function<void(sql::SessionSignal)> on_signal)
    : registry_(registry), activity_(std::move(activity)), secret_(secret), on_signal_(std::move(on_signal)) {
  do {
    registry_.last_pid_ = registry_.last_pid_ == INT32_MAX ? 1 : registry_.last_pid_ + 1;
  } while (!registry_.entries_.emplace(registry_.last_pid_, this).second);
  activity_.pid = registry_.last_pid_;
}

SessionRegistry::Entry::~Entry() { registry_.entries_.erase(activity_.pid); }

void SessionRegistry::cancel(int32_t pid, int32_t secret) {
  const auto found = entries_.find(pid);
  if (found != entries_.end() && found->second->secret_ == secret) found->second->on_signal_(sql::SessionSignal::kCancel);
}

void SessionRegistry::signal(int32_t pid, sql::SessionSignal signal) {
  const auto found = entries_.find(pid);
  if (found != entries_.end()) found->second->on_signal_(signal);
}

std::vector<sql::SessionActivity> SessionRegistry::snapshot() const {
  std::vector<sql::SessionActivity> sessions;
  sessions.reserve(entries_.size());
  for (const auto& [pid, entry] : entries_) sessions.push_back(entry->activity_);
  return sessions;
}

}  // namespace weir::engine
