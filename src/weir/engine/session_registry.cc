#include "weir/engine/session_registry.h"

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
    : registry_(registry), activity_(std::move(activity)), secret_(secret), target_(target) {
  do {
    registry_.last_pid_ = registry_.last_pid_ == INT32_MAX ? 1 : registry_.last_pid_ + 1;
  } while (!registry_.entries_.emplace(registry_.last_pid_, this).second);
  activity_.pid = registry_.last_pid_;
}

SessionRegistry::Entry::~Entry() { registry_.entries_.erase(activity_.pid); }

const std::shared_ptr<const sql::SessionActivity>& SessionRegistry::Entry::shared_activity() const {
  if (copy_ != nullptr) return copy_;
  const auto copy = std::make_shared<sql::SessionActivity>(activity_);
  for (std::string* const text : {&copy->user, &copy->application_name, &copy->query}) cut_to_valid_utf8(*text);
  copy_ = copy;
  return copy_;
}

void SessionRegistry::Entry::set_application_name(std::string name) {
  activity_.application_name = std::move(name);
  copy_ = nullptr;
}

void SessionRegistry::Entry::set_idle(std::string_view state, bool is_in_transaction, int64_t now_us) {
  activity_.state = state;
  activity_.state_change_us = now_us;
  if (!is_in_transaction) activity_.transaction_start_us = 0;
  copy_ = nullptr;
}

void SessionRegistry::Entry::begin_statement(std::string_view sql, int64_t now_us) {
  activity_.query = sql.substr(0, kQueryBytesMax);
  activity_.state = "active";
  activity_.query_start_us = activity_.state_change_us = now_us;
  if (activity_.transaction_start_us == 0) activity_.transaction_start_us = now_us;
  copy_ = nullptr;
}

RequestPtr SessionRegistry::Entry::new_request() const {
  auto request = std::make_shared<Request>();
  request->session.pid = activity_.pid;
  request->session.server_start_us = registry_.start_us_;
  request->session.sessions.reserve(registry_.entries_.size());
  for (const auto& [pid, entry] : registry_.entries_) request->session.sessions.push_back(entry->shared_activity());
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
