// The state machine of one key of an alert: a pure function from a state and an event to the next state and an action.
//
//   kNone            --row added------> kWaiting
//   kWaiting         --delay elapsed--> kFired
//   kWaiting         --rows removed---> kNone, or kCooldown if a cooldown is still running
//   kFired           --rows removed---> kCooldown
//   kCooldown        --row added------> kWaiting
//   kFired/kCooldown --cooldown ends--> kNone
//
// All times are event time. Every state has an expiry time, so no state is kept forever.
// A row that returns during the cooldown and still exists at its end fires then, so a persistent problem is reported. Further
// rows of a key that has just fired count as already notified, unless the alert queues them (key_rows.h).
#pragma once

#include <cstdint>

#include "weir/streams/frontier.h"

namespace weir::alert {

using columnar::TimestampUs;

struct KeyState {
  enum class Phase : uint8_t { kNone, kWaiting, kFired, kCooldown };
  Phase phase = Phase::kNone;
  TimestampUs expires_at = 0;      // the end of the delay (kWaiting) or of the cooldown; unused in kNone
  TimestampUs cooldown_until = 0;  // the end of a cooldown that was running when the row arrived, or streams::kNoTime
  TimestampUs appeared = 0;        // when the row of the waiting firing appeared
  uint64_t id = 0;                 // of that firing; 0 if it follows from the key and `appeared`
  friend bool operator==(const KeyState&, const KeyState&) = default;
};

enum class KeyEvent : uint8_t {
  kRowAdded,      // the key has more rows than before; an update is not an event
  kRowsRemoved,   // the key has no more rows
  kTimerExpired,  // event time has reached `expires_at`
};

enum class KeyAction : uint8_t { kNothing, kWait, kCancel, kFire, kEndCooldown };

struct KeyStep {
  KeyState state;
  KeyAction action = KeyAction::kNothing;
};

struct KeyTimes {
  int64_t delay_us = 0;
  int64_t cooldown_us = 0;
};

// For kRowAdded and kRowsRemoved, `at` may be after `state.expires_at`, because the alert postpones its timers until it has
// caught up.
KeyStep step(const KeyState& state, KeyEvent event, TimestampUs at, const KeyTimes& times);

// The end of the key's cooldown, or streams::kNoTime.
TimestampUs cooldown_end(const KeyState& state);
// Lets a key that is not waiting wait for a row that appeared earlier. It fires at `at` at the earliest.
KeyStep wait_for_row(const KeyState& state, TimestampUs appeared, uint64_t id, TimestampUs at, const KeyTimes& times);
// Replaces the cooldown with one that ends at `until`, which may be streams::kNoTime.
KeyStep with_cooldown(const KeyState& state, TimestampUs until, TimestampUs at, const KeyTimes& times);

// Applies other times to a state that was computed with `former_cooldown_us`. `tick` is the last one that was processed. A firing
// does not move to before `now`.
KeyStep with_times(const KeyState& state, int64_t former_cooldown_us, TimestampUs tick, TimestampUs now, const KeyTimes& times);

// The history of a key under the alert's previous definition.
struct KeyHistory {
  bool is_notified = false;                      // a notification was already sent for this row
  TimestampUs fired = streams::kNoTime;          // the time of the last firing
  TimestampUs waiting_since = streams::kNoTime;  // when the row first appeared, if that was before the replay
};
// Adjusts `wait`, a step whose action is kWait, for the inherited history.
KeyStep with_history(const KeyStep& wait, const KeyHistory& history, const KeyTimes& times);

}  // namespace weir::alert
