#include "weir/alert/delivery/delivery_queue.h"

#include <algorithm>
#include <utility>

#include "weir/base/backoff.h"

namespace weir::alert {

Duration retry_backoff(uint32_t failures, uint64_t random) {
  const Duration backoff = Backoff{kBackoffMin, kBackoffMax}.after(std::max(failures, 1U));
  return backoff - backoff / 5 * static_cast<int64_t>(random % 1000) / 1000;
}

MonoTime DeliveryQueue::Server::next_start_at() const {
  if (is_probing || in_flight >= kServerSendsMax) return kFarFuture;
  return failures == 0 ? MonoTime{} : probe_at;
}

MonoTime DeliveryQueue::Server::next_waiting_at() const {
  return waiting.empty() ? kFarFuture : std::max(next_start_at(), first_attempts.next_at);
}

MonoTime DeliveryQueue::Server::next_delayed_at() const {
  return delayed.empty() ? kFarFuture : std::max({next_start_at(), retries.next_at, delayed.begin()->first});
}

std::optional<DeliveryQueue::Attempt> DeliveryQueue::take_due(MonoTime now) {
  for (auto& [name, server] : servers_) {
    if (server.next_waiting_at() <= now) {
      // A new message must not wait for a backlog that the server refuses.
      const auto taken = server.first_attempts.is_active() ? server.waiting.end() - 1 : server.waiting.begin();
      const Attempt next = *taken;
      server.waiting.erase(taken);
      return next;
    }
    if (server.next_delayed_at() > now) continue;
    Attempt next = server.delayed.extract(server.delayed.begin()).mapped();
    // Decided before the attempt, which could otherwise be refused just before an outage ends.
    next.is_decisive = next.suspected && server.acceptances.blames(*next.suspected);
    return next;
  }
  if (ready_.empty()) return std::nullopt;
  const Attempt next = ready_.front();
  ready_.pop_front();
  return next;
}

std::optional<DeliveryQueue::Attempt> DeliveryQueue::next(MonoTime now) {
  std::optional<Attempt> next = take_due(now);
  if (next) next->taken_at = now;
  return next;
}

MonoTime DeliveryQueue::next_at() const {
  if (!ready_.empty()) return MonoTime{};
  MonoTime at = kFarFuture;
  for (const auto& [name, server] : servers_) at = std::min({at, server.next_waiting_at(), server.next_delayed_at()});
  return at;
}

bool DeliveryQueue::try_start(const std::string& name, const Attempt& next, MonoTime now) {
  Server& server = servers_[name];
  Throttle& throttle = server.throttle_of(next);
  if (std::max(server.next_start_at(), throttle.next_at) > now) {
    wait_for(name, next);
    return false;
  }
  if (throttle.is_active()) throttle.next_at = now + std::min(retry_backoff(++throttle.pauses, 0), kRefusalPauseMax);
  server.is_probing = server.failures > 0;
  ++server.in_flight;
  return true;
}

void DeliveryQueue::wait_for(const std::string& name, const Attempt& next) {
  if (next.refusals == 0)
    servers_[name].waiting.push_back(next);
  else
    add_delayed(name, next, next.taken_at);
}

void DeliveryQueue::mark_available(const std::string& name) {
  Server& server = servers_[name];
  if (server.in_flight > 0) --server.in_flight;
  server.failures = 0;
  server.is_probing = false;
  if (server.in_flight == 0 && server.waiting.empty() && server.delayed.empty()) servers_.erase(name);
}

void DeliveryQueue::mark_accepted(const std::string& name, const Attempt& attempt) {
  Server& server = servers_[name];
  // An attempt that was already in flight may have been accepted just before an outage.
  if (attempt.taken_at >= server.suspected_at) server.acceptances.on_accepted();
  server.first_attempts = server.retries = {};
  mark_available(name);
}

bool DeliveryQueue::mark_refused(const std::string& name, Attempt attempt, bool is_suspect, MonoTime now, uint64_t random) {
  Server& server = servers_[name];
  const bool is_first = attempt.refusals == 0 && server.delayed.empty();
  Throttle& throttle = server.throttle_of(attempt);
  if (++throttle.refusals == kRefusalsMax) throttle.next_at = now + kBackoffMin;
  if (is_suspect && !attempt.suspected) {
    attempt.suspected = server.acceptances.mark();
    server.suspected_at = now;
  }
  ++attempt.refusals;
  server.delayed.emplace(now + retry_backoff(attempt.refusals, random), attempt);
  mark_available(name);
  return is_first;
}

bool DeliveryQueue::mark_unavailable(const std::string& name, MonoTime now, Duration backoff_min, uint64_t random) {
  Server& server = servers_[name];
  if (server.in_flight > 0) --server.in_flight;
  const bool is_new = server.failures == 0;
  // Attempts that were already in flight when the server failed count as one failure.
  if (!is_new && !std::exchange(server.is_probing, false)) return false;
  server.probe_at = now + std::max(backoff_min, retry_backoff(++server.failures, random));
  return is_new;
}

void DeliveryQueue::postpone(const std::string& name, MonoTime probe_at) {
  Server& server = servers_[name];
  if (server.in_flight > 0) --server.in_flight;
  server.failures = std::max(server.failures, 1U);
  server.is_probing = false;
  server.probe_at = probe_at;
}

void DeliveryQueue::remove_held_back(const std::string& name, FunctionRef<bool(const Attempt&)> expire) {
  const auto found = servers_.find(name);
  if (found == servers_.end()) return;
  Server& server = found->second;
  if (server.failures > 0 || server.first_attempts.is_active()) {
    while (!server.waiting.empty() && expire(server.waiting.front())) server.waiting.pop_front();
  }
  if (server.failures > 0 || server.retries.is_active()) {
    while (!server.delayed.empty() && expire(server.delayed.begin()->second)) server.delayed.erase(server.delayed.begin());
  }
}

}  // namespace weir::alert
