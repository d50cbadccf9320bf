#include "weir/alert/delivery/delivery_queue.h"

#include <algorithm>
#include <utility>

namespace weir::alert {

Duration retry_backoff(uint32_t failures, uint64_t random) {
  const uint32_t doublings = std::min<uint32_t>(failures == 0 ? 0 : failures - 1, 16);
  const Duration backoff = std::min<Duration>(kBackoffMin * (int64_t{1} << doublings), kBackoffMax);
  return backoff - backoff / 5 * static_cast<int64_t>(random % 1000) / 1000;
}

MonoTime DeliveryQueue::Server::next_start_at() const {
  if (is_probing || in_flight >= kServerSendsMax) return kFarFuture;
  return failures == 0 ? MonoTime{} : probe_at;
}

std::optional<DeliveryQueue::Attempt> DeliveryQueue::next(MonoTime now) {
  for (auto& [name, server] : servers_) {
    if (server.waiting.empty() || server.next_start_at() > now) continue;
    const Attempt next = server.waiting.front();
    server.waiting.pop_front();
    return next;
  }
  if (!delayed_.empty() && delayed_.begin()->first <= now) return delayed_.extract(delayed_.begin()).mapped();
  if (ready_.empty()) return std::nullopt;
  const Attempt next = ready_.front();
  ready_.pop_front();
  return next;
}

MonoTime DeliveryQueue::next_at() const {
  if (!ready_.empty()) return MonoTime{};
  MonoTime at = delayed_.empty() ? kFarFuture : delayed_.begin()->first;
  for (const auto& [name, server] : servers_) {
    if (!server.waiting.empty()) at = std::min(at, server.next_start_at());
  }
  return at;
}

bool DeliveryQueue::try_start(const std::string& name, const Attempt& next, MonoTime now) {
  Server& server = servers_[name];
  if (server.next_start_at() > now) {
    server.waiting.push_back(next);
    return false;
  }
  server.is_probing = server.failures > 0;
  ++server.in_flight;
  return true;
}

void DeliveryQueue::mark_available(const std::string& name) {
  Server& server = servers_[name];
  if (server.in_flight > 0) --server.in_flight;
  server.failures = 0;
  server.is_probing = false;
  if (server.in_flight == 0 && server.waiting.empty()) servers_.erase(name);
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

const DeliveryQueue::Attempt* DeliveryQueue::first_waiting(const std::string& server) const {
  const auto found = servers_.find(server);
  return found == servers_.end() || found->second.waiting.empty() ? nullptr : &found->second.waiting.front();
}

}  // namespace weir::alert
