#include "weir/alert/delivery_queue.h"

#include <algorithm>
#include <utility>

namespace weir::alert {

Duration pause_after(uint32_t failures, uint64_t random) {
  const uint32_t doublings = std::min<uint32_t>(failures == 0 ? 0 : failures - 1, 16);
  const Duration pause = std::min<Duration>(kPauseMin * (int64_t{1} << doublings), kPauseMax);
  return pause - pause / 5 * static_cast<int64_t>(random % 1000) / 1000;
}

MonoTime DeliveryQueue::Server::free_at() const {
  if (is_asked || under_way >= kServerSendsMax) return kFarFuture;
  return failures == 0 ? MonoTime{} : ask_at;
}

std::optional<DeliveryQueue::Try> DeliveryQueue::next(MonoTime now) {
  for (auto& [name, server] : servers_) {
    if (server.waiting.empty() || server.free_at() > now) continue;
    const Try next = server.waiting.front();
    server.waiting.pop_front();
    return next;
  }
  if (!later_.empty() && later_.begin()->first <= now) return later_.extract(later_.begin()).mapped();
  if (ready_.empty()) return std::nullopt;
  const Try next = ready_.front();
  ready_.pop_front();
  return next;
}

MonoTime DeliveryQueue::next_at() const {
  if (!ready_.empty()) return MonoTime{};
  MonoTime at = later_.empty() ? kFarFuture : later_.begin()->first;
  for (const auto& [name, server] : servers_) {
    if (!server.waiting.empty()) at = std::min(at, server.free_at());
  }
  return at;
}

bool DeliveryQueue::may_go(const std::string& name, const Try& next, MonoTime now) {
  Server& server = servers_[name];
  if (server.free_at() > now) {
    server.waiting.push_back(next);
    return false;
  }
  server.is_asked = server.failures > 0;
  ++server.under_way;
  return true;
}

void DeliveryQueue::answered(const std::string& name) {
  Server& server = servers_[name];
  if (server.under_way > 0) --server.under_way;
  server.failures = 0;
  server.is_asked = false;
  if (server.under_way == 0 && server.waiting.empty()) servers_.erase(name);
}

bool DeliveryQueue::away(const std::string& name, MonoTime now, Duration pause_min, uint64_t random) {
  Server& server = servers_[name];
  if (server.under_way > 0) --server.under_way;
  const bool is_new = server.failures == 0;
  // Several were on their way when it went: they tell one failure.
  if (!is_new && !std::exchange(server.is_asked, false)) return false;
  server.ask_at = now + std::max(pause_min, pause_after(++server.failures, random));
  return is_new;
}

const DeliveryQueue::Try* DeliveryQueue::first_waiting(const std::string& server) const {
  const auto found = servers_.find(server);
  return found == servers_.end() || found->second.waiting.empty() ? nullptr : &found->second.waiting.front();
}

}  // namespace weir::alert
