// Schedules the delivery attempts of one alert: immediately at first, with backoff after a failure, and one at a time while a
// server is unavailable. Performs no I/O.
//
// Owner: Dispatcher, one per alert.
//
// Invariants:
// - An unavailable server is probed with one message at a time, with a backoff of up to kBackoffMax. Its other messages wait.
// - An available server has at most kServerSendsMax messages in flight.
// - A refused message has its own backoff. After kRefusalsMax refusals without an acceptance, attempts are also spaced, by up to
//   kRefusalPauseMax. First attempts and retries are counted separately, so messages that keep failing delay no new one.
// - Messages for other servers are not delayed.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>

#include "weir/alert/delivery/outbox.h"
#include "weir/base/time.h"
#include "weir/streams/sink/delivery_rule.h"

namespace weir::alert {

inline constexpr Duration kBackoffMin = 1s;
inline constexpr Duration kBackoffMax = 300s;
inline constexpr size_t kServerSendsMax = 8;
inline constexpr uint32_t kRefusalsMax = 16;
inline constexpr Duration kRefusalPauseMax = 10s;
// The wait after `failures` consecutive failures. `random` subtracts up to 20% of jitter, so that retries are spread out.
Duration retry_backoff(uint32_t failures, uint64_t random);

class DeliveryQueue {
 public:
  struct Attempt {
    Outbox::MessageRef ref;
    uint32_t refusals = 0;                                     // of this message
    std::optional<streams::Acceptances::Mark> suspected = {};  // its first refusal that may be its own fault
    MonoTime taken_at = {};                                    // when next() returned it
    bool is_decisive = false;  // the server had by then accepted another message since `suspected`
  };

  void add(const Attempt& next) { ready_.push_back(next); }
  void add_delayed(const std::string& server, const Attempt& next, MonoTime when) {
    servers_[server].delayed.emplace(when, next);
  }
  // Removes and returns an attempt that is due, if any.
  std::optional<Attempt> next(MonoTime now);
  // The time at which the next attempt is due, given the current state of the queue.
  MonoTime next_at() const;

  // Call this before sending, and one of the mark_...() functions or postpone() afterwards. Returns false, and queues the
  // attempt, if `server` is unavailable or at a limit.
  bool try_start(const std::string& server, const Attempt& next, MonoTime now);
  void wait_for(const std::string& server, const Attempt& next);
  // Records that the server responded, and that the message is complete.
  void mark_available(const std::string& server);
  // Like mark_available(), for a message that the server accepted.
  void mark_accepted(const std::string& server, const Attempt& attempt);
  // Records that the server refused the message, and schedules its retry. Returns true if no other message waits for a retry.
  bool mark_refused(const std::string& server, Attempt attempt, bool is_suspect, MonoTime now, uint64_t random);
  // Records that the server could not be reached. Returns true if it was previously considered available.
  bool mark_unavailable(const std::string& server, MonoTime now, Duration backoff_min, uint64_t random);
  // Records that the attempt was not made, because the node backs off from the server until `probe_at`.
  void postpone(const std::string& server, MonoTime probe_at);
  // Removes the oldest of the attempts that the failures of `server` hold back, while `expire` returns true.
  void remove_held_back(const std::string& server, FunctionRef<bool(const Attempt&)> expire);

 private:
  struct Throttle {
    uint32_t refusals = 0;  // since the last acceptance
    uint32_t pauses = 0;
    MonoTime next_at;
    bool is_active() const { return refusals >= kRefusalsMax; }
  };
  struct Server {
    uint32_t failures = 0;  // consecutive failures; 0 if the server is available
    MonoTime probe_at;
    bool is_probing = false;
    size_t in_flight = 0;
    std::deque<Attempt> waiting;               // never refused
    std::multimap<MonoTime, Attempt> delayed;  // by the end of their own backoff
    Throttle first_attempts;
    Throttle retries;
    streams::Acceptances acceptances;
    MonoTime suspected_at;  // when a message last became suspect

    Throttle& throttle_of(const Attempt& attempt) { return attempt.refusals == 0 ? first_attempts : retries; }
    // The time at which another attempt may start, or kFarFuture if one in flight must finish first.
    MonoTime next_start_at() const;
    MonoTime next_waiting_at() const;
    MonoTime next_delayed_at() const;
  };
  std::optional<Attempt> take_due(MonoTime now);

  std::deque<Attempt> ready_;
  std::map<std::string, Server> servers_;  // servers that are unavailable or have messages in flight or waiting
};

}  // namespace weir::alert
