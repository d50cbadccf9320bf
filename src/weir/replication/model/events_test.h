// Simulated time for the replication model: an event queue, and a network that delays and drops messages.
#pragma once

#include <functional>
#include <queue>
#include <utility>
#include <vector>

#include "weir/base/prng.h"
#include "weir/base/time.h"

namespace weir::replication::model {

class Events {
 public:
  explicit Events(uint64_t seed) : prng(seed) {}

  MonoTime now() const { return now_; }
  void after(Duration delay, std::function<void()> what) { heap_.push({now_ + delay, sequence_++, std::move(what)}); }
  // Schedules after a random delay of at most `most`.
  void soon(Duration most, std::function<void()> what) { after(Duration(prng.between(0, most.count())), std::move(what)); }
  // Sends a message, which is usually fast, sometimes seconds late and sometimes lost.
  void send(std::function<void()> deliver) {
    if (prng.chance(lost_percent)) return;
    soon(prng.chance(late_percent) ? Duration(3s) : Duration(3ms), std::move(deliver));
  }
  void run_until(MonoTime end) {
    while (!heap_.empty() && heap_.top().when <= end) {
      const Event event = heap_.top();
      heap_.pop();
      now_ = event.when;
      event.what();
    }
    now_ = end;
  }

  Prng prng;
  unsigned lost_percent = 2;
  unsigned late_percent = 2;

 private:
  struct Event {
    MonoTime when;
    uint64_t sequence;
    std::function<void()> what;
    friend bool operator<(const Event& a, const Event& b) {
      return std::pair(b.when, b.sequence) < std::pair(a.when, a.sequence);
    }
  };
  MonoTime now_;
  uint64_t sequence_ = 0;
  std::priority_queue<Event> heap_;
};

}  // namespace weir::replication::model
