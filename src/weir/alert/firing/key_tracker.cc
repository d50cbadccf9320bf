#include "weir/alert/firing/key_tracker.h"

#include <algorithm>
#include <cstring>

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
  return bytes;
}

}  // namespace

KeyTracker::KeyTracker(const Definition& definition)
    : key_(definition.key),
      times_{round_up_to_ticks(definition.delay_us), round_up_to_ticks(definition.cooldown_us)},
      stores_rows_(!streams::is_append_only(*definition.plan)),
      states_("keys", Table::Order::kHashed),
      timers_("ends", Table::Order::kSorted),
      rows_("rows", Table::Order::kSorted) {}

void KeyTracker::change(const columnar::Batch& delta) {
  std::string row;
  for (uint32_t i = 0; i < delta.rows; ++i) {
    std::string key;
    append_key(key, delta, i, key_);
    row.clear();
    append_row(row, delta, i);
    Change& change = changes_[key];
    change.rows += delta.weight(i);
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

std::vector<KeyTracker::Transition> KeyTracker::transitions(TimestampUs tick, size_t keys_max, HistoryOf history_of,
                                                            OnChanged on_changed) {
  std::vector<Transition> transitions;
  for (size_t i = 0; i < keys_max && !changes_.empty(); ++i) {
    const auto node = changes_.extract(changes_.begin());
    const std::string row = stores_rows_ ? row_of(node.key()) : node.mapped().first_row;
    const bool is_present = !row.empty();
    if (is_present && node.mapped().rows <= 0) {
      on_changed(node.key(), row);
      continue;
    }
    const KeyState before = state_of(node.key());
    KeyStep next = step(before, is_present ? KeyEvent::kRowAdded : KeyEvent::kRowsRemoved, tick, times_);
    if (next.action == KeyAction::kWait) {
      if (const std::optional<KeyHistory> history = history_of(node.key(), row)) next = with_history(next, *history, times_);
    }
    if (auto transition = apply_step(node.key(), before, next, row)) transitions.push_back(*std::move(transition));
    on_changed(node.key(), row);
  }
  return transitions;
}

std::optional<TimestampUs> KeyTracker::next_timer() const {
  std::optional<TimestampUs> end;
  timers_.scan({}, [&](std::string_view key, std::string_view) {
    end = time_of(key);
    return false;
  });
  return end;
}

std::vector<KeyTracker::Transition> KeyTracker::expire_timers(TimestampUs tick, size_t keys_max) {
  std::vector<std::string> keys;
  timers_.scan({}, [&](std::string_view key, std::string_view) {
    if (time_of(key) != tick || keys.size() == keys_max) return false;
    keys.emplace_back(key.substr(kTimeBytes));
    return true;
  });
  std::vector<Transition> transitions;
  for (const std::string& key : keys) {
    const KeyState before = state_of(key);
    if (auto transition = apply_step(key, before, step(before, KeyEvent::kTimerExpired, tick, times_),
                                     stores_rows_ ? row_of(key) : std::string()))
      transitions.push_back(*std::move(transition));
  }
  return transitions;
}

std::string KeyTracker::notified_row(std::string_view key) const {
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
    const KeyState state = state_of(key);
    const TimestampUs until = state.phase == KeyState::Phase::kWaiting ? state.cooldown_until : state.expires_at;
    if (until != streams::kNoTime) visit(key, until - times_.cooldown_us);
    return true;
  });
}

std::optional<KeyTracker::Transition> KeyTracker::apply_step(const std::string& key, const KeyState& before, const KeyStep& next,
                                                             std::string row) {
  set_state(key, before, next.state);
  switch (next.action) {
    case KeyAction::kNothing: return std::nullopt;
    case KeyAction::kWait: return Transition{next.action, key, next.state.appeared, next.state.expires_at, std::move(row)};
    case KeyAction::kCancel:
    case KeyAction::kFire: return Transition{next.action, key, before.appeared, before.expires_at, std::move(row)};
  }
  WEIR_UNREACHABLE();
}

KeyState KeyTracker::state_of(std::string_view key) const {
  const auto bytes = states_.find(key);
  if (!bytes) return {};
  return {.phase = static_cast<KeyState::Phase>(bytes->front()),
          .expires_at = time_of(bytes->substr(1)),
          .cooldown_until = time_of(bytes->substr(1 + kTimeBytes)),
          .appeared = time_of(bytes->substr(1 + 2 * kTimeBytes))};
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

// An encoded row is never empty, because every plan has a column.
std::string KeyTracker::row_of(std::string_view key) const {
  std::string row;
  rows_.scan(key, [&](std::string_view storage_key, std::string_view) {
    if (storage_key.starts_with(key)) row = storage_key.substr(key.size());
    return false;
  });
  return row;
}

}  // namespace weir::alert
