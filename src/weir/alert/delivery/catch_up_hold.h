// Decides how long an alert with on_resolve = 'withdraw' holds its messages, because input that it has yet to process may remove
// their rows. A hold begins when the alert starts, and whenever event time runs ahead of the wall clock. Performs no I/O.
#pragma once

#include <algorithm>
#include <optional>

#include "weir/alert/tick.h"

namespace weir::alert {

class CatchUpHold {
 public:
  // Event time may stay behind the wall clock forever.
  static constexpr int64_t kHoldMaxUs = 60 * kTickUs;
  static constexpr int64_t kLeapMinUs = 10 * kTickUs;

  struct Progress {
    TimestampUs event_time;
    TimestampUs processed_until;  // no input from before this time is left
    TimestampUs now;
  };
  // Call it after each epoch.
  void update(const Progress& at) {
    if (!last_ || at.event_time > last_->event_time + std::max<int64_t>(at.now - last_->now, 0) + kLeapMinUs) {
      is_active_ = true;
      since_ = at.now;
    }
    is_active_ = is_active_ && at.processed_until < since_ + kTickUs && at.now < since_ + kHoldMaxUs;
    last_ = at;
  }
  bool is_active() const { return is_active_; }

 private:
  std::optional<Progress> last_;
  TimestampUs since_ = 0;
  bool is_active_ = true;
};

}  // namespace weir::alert
