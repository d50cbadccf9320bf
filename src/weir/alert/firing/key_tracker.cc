#include "weir/alert/firing/key_tracker.h"

#include <algorithm>
#include <cstring>

#include "weir/alert/metadata_table.h"
#include "weir/alert/tick.h"
#include "weir/base/assert.h"
#include "weir/columnar/row.h"

namespace weir::alert {
namespace {

using streams::Table;

std::string timer_key(TimestampUs end, std::string_view key) {
  std::string bytes;
  append_time(bytes, end);
  return bytes.append(key);
}

std::string bytes_of(const KeyState& state) {
  std::string bytes(1, static_cast<char>(state.phase));
  append_time(bytes, state.expires_at);
  append_time(bytes, state.cooldown_until);
  append_time(bytes, state.appeared);
  if (state.id != 0) append_time(bytes, static_cast<int64_t>(state.id));
  return bytes;
}

}  // namespace

KeyTracker::KeyTracker(const Definition& definition)
    : definition_(definition),
      times_{round_up_to_ticks(definition.delay_us), round_up_to_ticks(definition.cooldown_us)},
      stores_rows_(!streams::is_append_only(*definition.plan)),
      states_("keys", Table::Order::kHashed),
      timers_("ends", Table::Order::kSorted),
      rows_("rows", Table::Order::kSorted) {}

void KeyTracker::change(const columnar::Batch& delta) {
  std::string row;
  for (uint32_t i = 0; i < delta.rows; ++i) {
    std::string key;
    append_key(key, delta, i, definition_.key);
    row.clear();
    append_row(row, delta, i);
    Change& change = changes_[key];
    change.rows += delta.weight(i);
    if (definition_.row_key) change.weights[row] += delta.weight(i);
    if (!stores_rows_) {
      if (change.first_row.empty() || row < change.first_row) change.first_row = row;
      continue;
    }
    const std::string storage_key = key + row;
    const Table::RowRef counter = rows_.edit(storage_key, sizeof(int64_t));
    int64_t count = 0;
    std::memcpy(&count, counter.row.data(), sizeof count);
    count += delta.weight(i);
    std::memcpy(counter.row.data(), &count, sizeof count);
    if (count == 0) rows_.erase(storage_key);
  }
}

std::optional<KeyTracker::Transition> KeyTracker::take_transition() {
  if (transitions_.empty()) return std::nullopt;
  Transition oldest = std::move(transitions_.front());
  transitions_.pop_front();
  return oldest;
}

KeyTracker::ChangedKey KeyTracker::apply_next_change(TimestampUs tick, int64_t generation, HistoryOf history_of) {
  const auto node = changes_.extract(changes_.begin());
  const std::string& key = node.key();
  ChangedKey changed{key, stores_rows_ ? row_of(key) : node.mapped().first_row};
  if (definition_.row_key) {
    changed.removed = change_rows(key, node.mapped(), tick, generation, history_of);
  } else if (changed.row.empty() || node.mapped().rows > 0) {
    const KeyState before = state_of(key);
    KeyStep next = step(before, changed.row.empty() ? KeyEvent::kRowsRemoved : KeyEvent::kRowAdded, tick, times_);
    if (next.action == KeyAction::kWait) {
      if (const std::optional<KeyHistory> history = history_of(key, changed.row)) next = with_history(next, *history, times_);
    }
    apply_step(key, before, next, changed.row);
  }
  return changed;
}

std::vector<FiringKey> KeyTracker::change_rows(const std::string& key, const Change& change, TimestampUs tick, int64_t generation,
                                               HistoryOf history_of) {
  std::vector<std::string> removed;
  std::vector<std::string> added;
  for (const auto& [row, weight] : change.weights) {
    int64_t count = stores_rows_ ? 0 : weight;
    if (const auto stored = rows_.find(key + row)) std::memcpy(&count, stored->data(), sizeof count);
    if ((count > 0) != (count - weight > 0)) (count > 0 ? added : removed).push_back(row);
  }
  std::vector<FiringKey> ended = key_rows_.update(key, removed, added);
  const KeyHistory history = added.empty() ? KeyHistory() : history_of(key, added.front()).value_or(KeyHistory());
  const TimestampUs appeared = history.waiting_since == streams::kNoTime ? tick : std::min(tick, history.waiting_since);
  for (const std::string& row : added) {
    if (history.is_notified && !stores_rows_) break;
    key_rows_.put(key, {{appeared, firing_id(definition_.name, generation, row, appeared)}, row, history.is_notified});
  }
  const KeyState state = state_of(key);
  const TimestampUs inherited_end = times_.cooldown_us == 0 ? streams::kNoTime : history.fired + times_.cooldown_us;
  if (inherited_end > std::max(tick, cooldown_end(state)))
    apply_step(key, state, with_cooldown(state, inherited_end, tick, times_), {});
  follow_queue(key, tick);
  return ended;
}

void KeyTracker::follow_queue(const std::string& key, TimestampUs at) {
  KeyState state = state_of(key);
  if (state.phase == KeyState::Phase::kWaiting) {
    if (key_rows_.find(key, {state.appeared, state.id})) return;
    apply_step(key, state, step(state, KeyEvent::kRowsRemoved, at, times_), {});
    state = state_of(key);
  }
  if (std::optional<KeyRows::Entry> next = key_rows_.oldest(key, false))
    apply_step(key, state, wait_for_row(state, next->firing.appeared, next->firing.id, at, times_), std::move(next->row));
}

void KeyTracker::end_cooldown(const std::string& key, TimestampUs fired, TimestampUs at) {
  if (times_.cooldown_us == 0) return;
  transitions_.push_back({KeyAction::kEndCooldown, key, 0, fired, {}});
  const KeyState state = state_of(key);
  if (cooldown_end(state) == fired + times_.cooldown_us)
    apply_step(key, state, with_cooldown(state, streams::kNoTime, at, times_), {});
}

void KeyTracker::extend_cooldown(const std::string& key, TimestampUs fired, TimestampUs at) {
  const KeyState state = state_of(key);
  const TimestampUs until = fired + times_.cooldown_us;
  if (until <= std::max(at, cooldown_end(state))) return;
  const bool is_waiting = state.phase == KeyState::Phase::kWaiting;
  KeyStep next = with_cooldown(state, until, at, times_);
  if (is_waiting) next.state.expires_at = std::max(next.state.expires_at, state.expires_at);
  if (!is_waiting && (!stores_rows_ || !row_of(key).empty())) next.state.phase = KeyState::Phase::kFired;
  apply_step(key, state, next, {});
}

void KeyTracker::update_timers(size_t range, int64_t former_cooldown_us, TimestampUs tick, TimestampUs now) {
  std::vector<std::string> keys;
  states_.scan_range(range, [&](std::string_view key, std::string_view) {
    keys.emplace_back(key);
    return true;
  });
  for (const std::string& key : keys) {
    const KeyState state = state_of(key);
    const KeyStep next = with_times(state, former_cooldown_us, tick, now, times_);
    if (next.state != state) apply_step(key, state, next, {});
  }
}

bool KeyTracker::repeat(const std::string& key, const FiringKey& firing, TimestampUs at) {
  if (!definition_.row_key) {
    const KeyState state = state_of(key);
    if (state.phase == KeyState::Phase::kWaiting) return false;
    apply_step(key, state, wait_for_row(state, firing.appeared, firing.id, at, times_), row_of(key));
    return true;
  }
  // A firing from a definition without a row key is about any row.
  std::optional<KeyRows::Entry> entry = key_rows_.find(key, firing);
  if (!entry) entry = key_rows_.oldest(key, true);
  if (!entry) return false;
  key_rows_.erase(key, *entry);
  key_rows_.put(key, {firing, entry->row, false});
  follow_queue(key, at);
  return true;
}

void KeyTracker::adopt(const std::string& key, const std::vector<FiringRecord>& earlier) {
  key_rows_.adopt(key, earlier);
  follow_queue(key, streams::kNoTime);
}

std::optional<TimestampUs> KeyTracker::next_timer() const {
  const auto timer = timers_.first_from({});
  return timer ? std::optional(time_of(timer->key)) : std::nullopt;
}

void KeyTracker::expire_next_timer() {
  const std::string key(timers_.first_from({}).value().key.substr(kTimeBytes));
  const KeyState before = state_of(key);
  const FiringKey firing{before.appeared, before.id};
  const KeyStep next = step(before, KeyEvent::kTimerExpired, before.expires_at, times_);
  const std::string row = next.action == KeyAction::kFire ? row_of(key, firing) : std::string();
  apply_step(key, before, next, row);
  if (!definition_.row_key || next.action != KeyAction::kFire) return;
  WEIR_ASSERT(!row.empty(), firing.id);
  stores_rows_ ? key_rows_.put(key, {firing, row, true}) : key_rows_.erase(key, {firing, row, false});
  follow_queue(key, before.expires_at);
}

std::string KeyTracker::notified_row(std::string_view key) const {
  if (definition_.row_key) return key_rows_.oldest(key, true).value_or(KeyRows::Entry()).row;
  return state_of(key).phase == KeyState::Phase::kWaiting ? std::string() : row_of(key);
}

void KeyTracker::for_each_row(FunctionRef<void(std::string_view)> visit) const {
  rows_.scan_all([&](std::string_view storage_key, std::string_view) {
    visit(storage_key);
    return true;
  });
}

void KeyTracker::for_each_cooldown(FunctionRef<void(std::string_view, TimestampUs)> visit) const {
  states_.scan_all([&](std::string_view key, std::string_view) {
    const TimestampUs until = cooldown_end(state_of(key));
    if (until != streams::kNoTime) visit(key, until);
    return true;
  });
}

void KeyTracker::apply_step(const std::string& key, const KeyState& before, const KeyStep& next, std::string row) {
  set_state(key, before, next.state);
  if (next.action == KeyAction::kNothing) return;
  const KeyState& waiting = next.action == KeyAction::kWait ? next.state : before;
  transitions_.push_back({next.action, key, waiting.appeared, waiting.expires_at, std::move(row), waiting.id});
}

KeyState KeyTracker::state_of(std::string_view key) const {
  const auto bytes = states_.find(key);
  if (!bytes) return {};
  return {.phase = static_cast<KeyState::Phase>(bytes->front()),
          .expires_at = time_of(bytes->substr(1)),
          .cooldown_until = time_of(bytes->substr(1 + kTimeBytes)),
          .appeared = time_of(bytes->substr(1 + 2 * kTimeBytes)),
          .id = bytes->size() > 1 + 3 * kTimeBytes ? static_cast<uint64_t>(time_of(bytes->substr(1 + 3 * kTimeBytes))) : 0};
}

void KeyTracker::set_state(const std::string& key, const KeyState& before, const KeyState& now) {
  if (now == before) return;
  if (before.phase != KeyState::Phase::kNone) timers_.erase(timer_key(before.expires_at, key));
  if (now.phase == KeyState::Phase::kNone) {
    states_.erase(key);
  } else {
    states_.put(key, bytes_of(now));
    timers_.put(timer_key(now.expires_at, key), {});
  }
}

std::string KeyTracker::row_of(std::string_view key, const FiringKey& firing) const {
  return definition_.row_key ? key_rows_.find(key, firing).value_or(KeyRows::Entry()).row : row_of(key);
}

// An encoded row is never empty, because every plan has a column.
std::string KeyTracker::row_of(std::string_view key) const {
  const auto first = rows_.first_from(key, key);
  return first ? std::string(first->key.substr(key.size())) : std::string();
}

}  // namespace weir::alert
