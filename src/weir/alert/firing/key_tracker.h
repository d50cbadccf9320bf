// Tracks the rows and the timer of each key of an alert, and applies the state machine of rule.h to them.
//
// Owner: AlertDataflow. Performs no I/O.
//
// Invariants:
// - Each key has at most one timer.
// - A key without a timer has no stored state.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "weir/alert/definition.h"
#include "weir/alert/firing/rule.h"
#include "weir/columnar/batch.h"
#include "weir/streams/state/table.h"

namespace weir::alert {

class KeyTracker {
 public:
  explicit KeyTracker(const Definition& definition);

  // A state change of one key: kWait, kCancel or kFire.
  struct Transition {
    KeyAction action;
    std::string key;
    TimestampUs appeared;
    TimestampUs due;
    std::string row;  // the current row (columnar/row.h); empty if unchanged
  };
  // Adds changes to the plan's result. All changes must belong to the same tick.
  void change(const columnar::Batch& delta);
  // Processes the changes of at most `keys_max` keys. Call it until has_changes() is false.
  using HistoryOf = FunctionRef<std::optional<KeyHistory>(std::string_view key, std::string_view row)>;
  using OnChanged = FunctionRef<void(const std::string& key, const std::string& row)>;  // `row` is empty if the key has none
  std::vector<Transition> transitions(TimestampUs tick, size_t keys_max, HistoryOf history_of, OnChanged on_changed);
  bool has_changes() const { return !changes_.empty(); }

  // The tick of the earliest timer.
  std::optional<TimestampUs> next_timer() const;
  // Expires the timers of at most `keys_max` keys at `tick`, which must be next_timer().
  std::vector<Transition> expire_timers(TimestampUs tick, size_t keys_max);

  // Whether the plan can retract rows.
  bool stores_rows() const { return stores_rows_; }
  // Returns a row of the key, or an empty string if it has none or rows are not stored.
  std::string row_of(std::string_view key) const;
  // Returns a row of the key, or an empty string if it has none or is waiting to fire.
  std::string notified_row(std::string_view key) const;
  void for_each_row(FunctionRef<void(std::string_view key_and_row)> visit) const;
  void for_each_cooldown(FunctionRef<void(std::string_view key, TimestampUs fired)> visit) const;

  std::vector<streams::Table*> tables() { return {&states_, &timers_, &rows_}; }

 private:
  struct Change {
    int64_t rows = 0;       // the net change in the number of rows
    std::string first_row;  // the smallest added row; set only if rows are not stored
  };
  KeyState state_of(std::string_view key) const;
  void set_state(const std::string& key, const KeyState& before, const KeyState& now);
  std::optional<Transition> apply_step(const std::string& key, const KeyState& before, const KeyStep& next, std::string row);

  std::vector<size_t> key_;
  KeyTimes times_;
  bool stores_rows_;
  std::map<std::string, Change> changes_;
  streams::Table states_;  // key -> state
  streams::Table timers_;  // expiry time, key -> nothing
  streams::Table rows_;    // key, row -> multiplicity
};

}  // namespace weir::alert
