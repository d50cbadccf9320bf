#include "weir/engine/session_registry.h"

#include <algorithm>
#include <utility>

#include "weir/base/utf8.h"

namespace weir::engine {
namespace {

// Other sessions read these strings: one that was truncated or is malformed must not fail their queries.
void cut_to_valid_utf8(std::string& text) {
  size_t size = 0;
  while (size < text.size()) {
    const Character next = first_character(std::string_view(text).substr(size));
    if (!next.is_valid || next.code == 0) break;
    size += next.bytes;
  }
  text.resize(size);
}

}  // namespace

SessionRegistry::Entry::Entry(SessionRegistry& registry, sql::SessionActivity activity, std::optional<int32_t> secret,
                              SignalTarget& target)
    : registry_(registry), secret_(secret), target_(target) {
  do {
    registry_.last_pid_ = registry_.last_pid_ == INT32_MAX ? 1 : registry_.last_pid_ + 1;
  } while (!registry_.entries_.emplace(registry_.last_pid_, this).second);
  activity.pid = registry_.last_pid_;
  update(std::move(activity));
}

SessionRegistry::Entry::~Entry() { registry_.entries_.erase(activity_->pid); }

void SessionRegistry::Entry::update(sql::SessionActivity activity) {
  for (std::string* const text : {&activity.user, &activity.application_name, &activity.query}) cut_to_valid_utf8(*text);
  activity_ = std::make_shared<const sql::SessionActivity>(std::move(activity));
}

void SessionRegistry::Entry::begin_statement(std::string_view sql, int64_t now_us) {
  sql::SessionActivity activity = *activity_;
  activity.query = sql.substr(0, kQueryBytesMax);
  activity.state = "active";
  activity.query_start_us = activity.state_change_us = now_us;
  if (activity.transaction_start_us == 0) activity.transaction_start_us = now_us;
  update(std::move(activity));
}

RequestPtr SessionRegistry::Entry::new_request() const {
  auto request = std::make_shared<Request>();
  request->session.pid = activity_->pid;
  request->session.sessions.reserve(registry_.entries_.size());
  for (const auto& [pid, entry] : registry_.entries_) request->session.sessions.push_back(entry->activity_);
  return request;
}

void SessionRegistry::cancel(int32_t pid, int32_t secret) {
  const auto found = entries_.find(pid);
  if (found != entries_.end() && found->second->secret_ == secret) found->second->target_.on_signal(sql::SessionSignal::kCancel);
}

void SessionRegistry::deliver(const sql::SessionEffects& effects) {
  for (const auto& [signal, count] : effects.signals) {
    const auto found = entries_.find(signal.first);
    if (count > 0 && found != entries_.end()) found->second->target_.on_signal(signal.second);
  }
}

}  // namespace weir::engine
