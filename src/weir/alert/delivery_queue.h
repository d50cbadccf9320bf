// When each parcel of an alert is tried: at once, later after a failure, and one at a time while its server is away. Pure.
//
// Owner    Courier, one for each alert.
// Holds    - a server that is away is asked by one parcel at a time, ever more seldom, up to kPauseMax; the others wait for its
// answer
//          - a server that is there has at most kServerSendsMax parcels under way
//          - parcels for other servers go on meanwhile
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>

#include "weir/alert/outbox.h"
#include "weir/base/time.h"

namespace weir::alert {

inline constexpr Duration kBackoffMin = 1s;
inline constexpr Duration kBackoffMax = 300s;
inline constexpr size_t kServerSendsMax = 8;
// How long to wait after so many failures in a row. Up to a fifth less by `random`, so that many do not come back at once.
Duration retry_backoff(uint32_t failures, uint64_t random);

class DeliveryQueue {
 public:
  struct Attempt {
    Outbox::MessageRef ref;
    uint32_t failures = 0;  // of this parcel alone
  };

  void add(const Attempt& next) { ready_.push_back(next); }
  void add_later(const Attempt& next, MonoTime when) { later_.emplace(when, next); }
  // One whose time has come.
  std::optional<Attempt> next(MonoTime now);
  // When there will be one if nothing else happens.
  MonoTime next_at() const;

  // Ask before sending, and call answered() or away() afterwards. False: `server` is away or busy, and this one waits for it
  // here.
  bool try_start(const std::string& server, const Attempt& next, MonoTime now);
  void wait_for(const std::string& server, const Attempt& next) { servers_[server].waiting.push_back(next); }
  // The server has said something: it is there.
  void mark_available(const std::string& server);
  // True when that is news.
  bool mark_unavailable(const std::string& server, MonoTime now, Duration backoff_min, uint64_t random);
  // The one that has waited longest for `server` to come back; null: none.
  const Attempt* first_waiting(const std::string& server) const;
  void drop_first_waiting(const std::string& server) { servers_.at(server).waiting.pop_front(); }

 private:
  struct Server {
    uint32_t failures = 0;  // in a row; 0: it is there
    MonoTime probe_at;
    bool is_probing = false;
    size_t in_flight = 0;
    std::deque<Attempt> waiting;
    // When another parcel may go; kFarFuture: not before one under way has ended.
    MonoTime free_at() const;
  };
  std::deque<Attempt> ready_;
  std::multimap<MonoTime, Attempt> later_;
  std::map<std::string, Server> servers_;  // that are away or have parcels under way or waiting
};

}  // namespace weir::alert
