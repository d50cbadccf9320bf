// When a key of an alert fires: a pure function from its state and an event to its next state and what there is to do.
//
//            row                     due                 cooldown over
//   (none) ------> waiting(DELAY) --------> fired ------------------------> (none)
//     ^               |    ^                  | gone
//     |          gone |    | row              v
//     +---------------+    +--------------- quiet  --- cooldown over ---> (none)
//
// Time is event time. Every state has one instant at which it ends by itself, so that nothing is kept for ever.
// A row that comes back during the cooldown and is still there at its end fires then: a trouble that lasts is told. A key that
// fires and gets more rows meanwhile (an alert without GROUP BY) has been told already.
#pragma once

#include <cstdint>

#include "weir/streams/frontier.h"

namespace weir::alert {

using columnar::TimestampUs;

struct KeyState {
  enum class Phase : uint8_t { kNone, kWaiting, kFired, kQuiet };
  Phase phase = Phase::kNone;
  TimestampUs ends = 0;         // kWaiting: it fires; else the cooldown is over. Nothing in kNone
  TimestampUs quiet_until = 0;  // of a cooldown that was running when the row came; streams::kNoTime: none
  TimestampUs appeared = 0;     // of the firing that waits
  friend bool operator==(const KeyState&, const KeyState&) = default;
};

enum class KeyEvent : uint8_t {
  kRow,   // there are more rows of this key than before; a changed row is no event
  kGone,  // there is none any more
  kEnds,  // event time has reached `ends`
};

enum class KeyAction : uint8_t { kNothing, kWait, kCancel, kFire };

struct KeyStep {
  KeyState state;
  KeyAction action = KeyAction::kNothing;
};

struct KeyTimes {
  int64_t delay_us = 0;
  int64_t cooldown_us = 0;
};

// For kRow and kGone `at` may be after `state.ends`: the alert has postponed its timers until it has caught up.
KeyStep step(const KeyState& state, KeyEvent event, TimestampUs at, const KeyTimes& times);

// What the definition that an alert replaced knows of a key.
struct KeyHistory {
  bool is_notified = false;                      // of the row that appears now
  TimestampUs fired = streams::kNoTime;          // the last time
  TimestampUs waiting_since = streams::kNoTime;  // the row is older than it seems
};
// What becomes of `wait`, a step whose action is kWait.
KeyStep with_history(const KeyStep& wait, const KeyHistory& history, const KeyTimes& times);

}  // namespace weir::alert
