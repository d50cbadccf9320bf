// Schedules the delivery attempts of one alert: immediately at first, with backoff after a failure, and one at a time while a
// server is unavailable. Performs no I/O.
//
// Owner: Dispatcher, one per alert.
//
// Invariants:
// - An unavailable server is probed with one message at a time, with a backoff of up to kBackoffMax. Its other messages wait.
// - An available server has at most kServerSendsMax messages in flight.
// - Messages for other servers are not delayed.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>

#include "weir/alert/delivery/outbox.h"
#include "weir/base/time.h"

namespace weir::alert {

inline constexpr Duration kBackoffMin = 1s;
inline constexpr Duration kBackoffMax = 300s;
inline constexpr size_t kServerSendsMax = 8;
// The wait after `failures` consecutive failures. `random` subtracts up to 20% of jitter, so that retries are spread out.
Duration retry_backoff(uint32_t failures, uint64_t random);

class DeliveryQueue {
 public:
  struct Attempt {
    Outbox::MessageRef ref;
    uint32_t failures = 0;  // failed attempts of this message
  };

  void add(const Attempt& next) { ready_.push_back(next); }
  void add_delayed(const Attempt& next, MonoTime when) { delayed_.emplace(when, next); }
  // Removes and returns an attempt that is due, if any.
  std::optional<Attempt> next(MonoTime now);
  // The time at which the next attempt is due, given the current state of the queue.
  MonoTime next_at() const;

  // Call this before sending, and mark_available() or mark_unavailable() afterwards. Returns false, and queues the attempt, if
  // `server` is unavailable or at its limit.
  bool try_start(const std::string& server, const Attempt& next, MonoTime now);
  void wait_for(const std::string& server, const Attempt& next) { servers_[server].waiting.push_back(next); }
  // Records that the server responded.
  void mark_available(const std::string& server);
  // Records that the server could not be reached. Returns true if it was previously considered available.
  bool mark_unavailable(const std::string& server, MonoTime now, Duration backoff_min, uint64_t random);
  // Records that the attempt was not made, because the node backs off from the server until `probe_at`.
  void postpone(const std::string& server, MonoTime probe_at);
  // The attempt that has waited longest for `server`, or null.
  const Attempt* first_waiting(const std::string& server) const;
  void drop_first_waiting(const std::string& server) { servers_.at(server).waiting.pop_front(); }

 private:
  struct Server {
    uint32_t failures = 0;  // consecutive failures; 0 if the server is available
    MonoTime probe_at;
    bool is_probing = false;
    size_t in_flight = 0;
    std::deque<Attempt> waiting;
    // The time at which another attempt may start, or kFarFuture if one in flight must finish first.
    MonoTime next_start_at() const;
  };
  std::deque<Attempt> ready_;
  std::multimap<MonoTime, Attempt> delayed_;
  std::map<std::string, Server> servers_;  // servers that are unavailable or have messages in flight or waiting
};

}  // namespace weir::alert
