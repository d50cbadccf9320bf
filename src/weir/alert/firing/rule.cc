#include "weir/alert/firing/rule.h"

#include <algorithm>

#include "weir/base/assert.h"

namespace weir::alert {
namespace {

using Phase = KeyState::Phase;

KeyState waiting(TimestampUs at, TimestampUs cooldown_until, const KeyTimes& times) {
  return {.phase = Phase::kWaiting,
          .expires_at = std::max(at + times.delay_us, cooldown_until),
          .cooldown_until = cooldown_until,
          .appeared = at};
}

KeyState cooldown_state(TimestampUs at, TimestampUs until) {
  if (until <= at) return {};
  return {.phase = Phase::kCooldown, .expires_at = until};
}

KeyStep on_row_added(const KeyState& state, TimestampUs at, const KeyTimes& times) {
  switch (state.phase) {
    case Phase::kNone: return {waiting(at, streams::kNoTime, times), KeyAction::kWait};
    case Phase::kCooldown: return {waiting(at, state.expires_at, times), KeyAction::kWait};
    case Phase::kWaiting:
    case Phase::kFired: return {state};
  }
  WEIR_UNREACHABLE();
}

KeyStep on_row_removed(const KeyState& state, TimestampUs at) {
  switch (state.phase) {
    case Phase::kWaiting: return {cooldown_state(at, state.cooldown_until), KeyAction::kCancel};
    case Phase::kFired: return {cooldown_state(at, state.expires_at)};
    case Phase::kNone:  // the cooldown ended while the row existed
    case Phase::kCooldown: return {state};
  }
  WEIR_UNREACHABLE();
}

KeyStep ended(const KeyState& state, TimestampUs at, const KeyTimes& times) {
  if (state.phase != Phase::kWaiting) return {};
  if (times.cooldown_us == 0) return {{}, KeyAction::kFire};
  return {{.phase = Phase::kFired, .expires_at = at + times.cooldown_us}, KeyAction::kFire};
}

}  // namespace

KeyStep step(const KeyState& state, KeyEvent event, TimestampUs at, const KeyTimes& times) {
  const bool is_cooldown_over = state.phase != Phase::kWaiting && at > state.expires_at;
  switch (event) {
    case KeyEvent::kRowAdded: return on_row_added(is_cooldown_over ? KeyState() : state, at, times);
    case KeyEvent::kRowsRemoved: return on_row_removed(state, at);
    case KeyEvent::kTimerExpired:
      WEIR_ASSERT(state.phase != Phase::kNone && at == state.expires_at, at, state.expires_at);
      return ended(state, at, times);
  }
  WEIR_UNREACHABLE();
}

TimestampUs cooldown_end(const KeyState& state) {
  if (state.phase == Phase::kNone) return streams::kNoTime;
  return state.phase == Phase::kWaiting ? state.cooldown_until : state.expires_at;
}

KeyStep wait_for_row(const KeyState& state, TimestampUs appeared, uint64_t id, TimestampUs at, const KeyTimes& times) {
  WEIR_ASSERT(state.phase != Phase::kWaiting);
  KeyState next = waiting(appeared, cooldown_end(state), times);
  next.expires_at = std::max(next.expires_at, at);
  next.id = id;
  return {next, KeyAction::kWait};
}

KeyStep with_cooldown(const KeyState& state, TimestampUs until, TimestampUs at, const KeyTimes& times) {
  const KeyState idle = cooldown_state(at, until);
  return state.phase == Phase::kWaiting ? wait_for_row(idle, state.appeared, state.id, at, times) : KeyStep{idle};
}

KeyStep with_times(const KeyState& state, int64_t former_cooldown_us, TimestampUs tick, TimestampUs now, const KeyTimes& times) {
  TimestampUs until = times.cooldown_us == 0 ? streams::kNoTime : cooldown_end(state);
  if (until != streams::kNoTime) until += times.cooldown_us - former_cooldown_us;
  if (state.phase == Phase::kWaiting) return with_cooldown(state, until, std::max(tick, std::min(state.expires_at, now)), times);
  if (until <= tick) return {};
  return {{.phase = state.phase, .expires_at = until}};
}

KeyStep with_history(const KeyStep& wait, const KeyHistory& history, const KeyTimes& times) {
  WEIR_ASSERT(wait.action == KeyAction::kWait);
  const TimestampUs at = wait.state.appeared;
  const bool has_fired = history.fired != streams::kNoTime;
  if (history.is_notified) {
    const TimestampUs cooldown_until = (has_fired ? history.fired : wait.state.expires_at) + times.cooldown_us;
    if (times.cooldown_us == 0 || cooldown_until <= at) return {};
    return {{.phase = Phase::kFired, .expires_at = cooldown_until}};
  }
  TimestampUs cooldown_until = wait.state.cooldown_until;
  if (has_fired && times.cooldown_us > 0) cooldown_until = std::max(cooldown_until, history.fired + times.cooldown_us);
  const TimestampUs since = history.waiting_since == streams::kNoTime ? at : std::min(at, history.waiting_since);
  return {waiting(since, cooldown_until, times), KeyAction::kWait};
}

}  // namespace weir::alert
