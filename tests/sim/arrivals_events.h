// The source `events (id, k, at)` of scenario "arrivals": its records, when they arrive, and which of them may be late.
//
// Each partition has one producer with its own clock. A producer that pauses either buffers its events or has none.
#pragma once

#include <set>

#include "arrivals_system.h"

namespace weir::sim::arrivals {

inline constexpr int64_t kDefaultTimeout = 0;  // the source has no idle_timeout
inline constexpr int64_t kNeverIdle = 1000 * kDayMs;
inline constexpr int64_t kReplayLagMs = 10 * kMinuteMs;  // of producers that replay old events

struct EventOptions {
  int64_t idle_timeout_ms = kDefaultTimeout;
  bool allows_late = false;       // pauses may exceed the timeout, and disorder may exceed the delay
  bool allows_far_clocks = true;  // clocks may be 30 minutes fast or a day slow
  bool has_outage = false;        // the engine is down for most of a pause of all producers
};

struct Event {
  int64_t id = 0;
  int64_t partition = 0;
  int64_t key = 0;
  int64_t time_ms = 0;
  int64_t due_ms = 0;       // when the producer sends it
  bool is_outlier = false;  // its time is far ahead of the producer's other events
  int64_t sent_ms = 0;
  int64_t acknowledged_ms = 0;
};

class EventSource {
 public:
  static constexpr int64_t kFastClockMs = 9'000;

  // Creates the topic and the source.
  EventSource(Trial& trial, System& system, EventOptions options);

  // Sends all events under faults. Executes `statements` before the first event, or a later one.
  void play(const std::vector<std::string>& statements, const std::function<void()>& after_write = {});
  // Sends a record with a negative key and the current time to each partition. Returns the resulting watermark.
  int64_t send_heartbeats();

  const std::vector<Event>& events() const { return events_; }  // in the order of their arrival
  int64_t delay_ms() const { return delay_ms_; }
  int64_t idle_timeout_ms() const { return options_.idle_timeout_ms == kDefaultTimeout ? kMinuteMs : options_.idle_timeout_ms; }
  int64_t created_ms() const { return created_ms_; }

  // Returns the IDs of the events that are beyond the delay of their own partition.
  std::set<int64_t> disordered() const;
  // Also returns those that are behind what was closed while their partition was idle. Silence closes the results of an event at
  // most `result_span_ms` after its time.
  std::set<int64_t> possibly_late(int64_t result_span_ms) const;

 private:
  struct Pause {
    int64_t begin_ms = 0;
    int64_t end_ms = 0;
    bool is_buffered = false;
  };

  Pause draw_pause();
  void generate(int64_t partition, int64_t clock_offset_ms, Pause pause, int64_t end_ms);
  // How far the events that were sent before `sent_ms` can have closed a query at `seen_ms`.
  int64_t closed_at_most_ms(int64_t sent_ms, int64_t seen_ms, int64_t result_span_ms) const;

  Trial& trial_;
  System& system_;
  const EventOptions options_;
  const int64_t partitions_;
  const int64_t delay_ms_;
  const bool uses_event_timestamps_;  // otherwise the timestamp of a record is the true time of sending
  Pause common_pause_;
  std::vector<Event> events_;
  int64_t created_ms_ = 0;
};

}  // namespace weir::sim::arrivals
