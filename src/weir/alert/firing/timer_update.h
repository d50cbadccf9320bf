// Applies an edit of DELAY or COOLDOWN to the timers of an alert that continues from its state.
//
// Owner: AlertDataflow. Performs no I/O.
//
// Invariants:
// - The metadata table has the former cooldown exactly while the timers are those of an earlier definition.
// - An edit never makes a firing due before the edit, because it would then be missed, and its cooldown would be too short.
#pragma once

#include <optional>

#include "weir/alert/definition.h"
#include "weir/alert/firing/firing_store.h"
#include "weir/alert/firing/key_tracker.h"
#include "weir/streams/takeover/takeover_plan.h"

namespace weir::alert {

class TimerUpdate {
 public:
  // All arguments must outlive this object.
  TimerUpdate(const Definition& definition, streams::Table& metadata, KeyTracker& tracker, const FiringStore& firings)
      : definition_(definition), metadata_(metadata), tracker_(tracker), firings_(firings) {}

  // Copies the metadata table of `old`, and requests the update.
  static streams::TableConversion metadata_conversion(const Definition& old);

  bool is_pending() const;
  // The cooldown that the stored timers have.
  int64_t stored_cooldown_us() const;
  // Updates some of the timers. `tick` is the last one that was processed, and `now` the event time of the edit. All steps must
  // be in one epoch.
  void step(TimestampUs tick, TimestampUs now);

 private:
  void renew_cooldowns(size_t range, TimestampUs tick);

  const Definition& definition_;
  streams::Table& metadata_;
  KeyTracker& tracker_;
  const FiringStore& firings_;
  size_t next_step_ = 0;
};

}  // namespace weir::alert
