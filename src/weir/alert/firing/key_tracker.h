// Tracks the rows and the timer of each key of an alert, and applies the state machine of rule.h to them.
//
// Owner: AlertDataflow. Performs no I/O.
//
// Invariants:
// - Each key has at most one timer.
// - A key without a timer has no stored state.
// - With Definition::row_key, a key waits for one of its rows whenever any has not fired.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "weir/alert/definition.h"
#include "weir/alert/firing/key_rows.h"
#include "weir/alert/firing/rule.h"
#include "weir/columnar/batch.h"
#include "weir/streams/state/table.h"

namespace weir::alert {

class KeyTracker {
 public:
  // `definition` must outlive this object.
  explicit KeyTracker(const Definition& definition);

  // A state change of one key. kEndCooldown has only the `due` time of the firing that began the cooldown.
  struct Transition {
    KeyAction action;
    std::string key;
    TimestampUs appeared;
    TimestampUs due;
    std::string row;  // the current row (columnar/row.h); empty if unchanged
    uint64_t id = 0;  // see KeyState
  };
  // The oldest transition that the other methods have caused.
  std::optional<Transition> take_transition();

  // Adds changes to the plan's result. All changes must belong to the same tick.
  void change(const columnar::Batch& delta);
  struct ChangedKey {
    std::string key;
    std::string row;                      // empty if the key has none
    std::vector<FiringKey> removed = {};  // the rows that have disappeared; only with Definition::row_key
  };
  // Processes the changes of one key. Call it while has_changes() is true. `generation` is that of firing_id().
  using HistoryOf = FunctionRef<std::optional<KeyHistory>(std::string_view key, std::string_view row)>;
  ChangedKey apply_next_change(TimestampUs tick, int64_t generation, HistoryOf history_of);
  bool has_changes() const { return !changes_.empty(); }

  // The tick of the earliest timer.
  std::optional<TimestampUs> next_timer() const;
  void expire_next_timer();

  // Ends the cooldown that began with a firing at `fired`, if it is still running.
  void end_cooldown(const std::string& key, TimestampUs fired, TimestampUs at);
  // Lets the cooldown of a firing at `fired` apply, unless it has ended by `at` or a later one is running.
  void extend_cooldown(const std::string& key, TimestampUs fired, TimestampUs at);
  // Applies with_times() to the keys in one of streams::kRanges ranges.
  void update_timers(size_t range, int64_t former_cooldown_us, TimestampUs tick, TimestampUs now);
  // Lets a firing whose row exists fire once more. Returns false if another firing takes its place.
  bool repeat(const std::string& key, const FiringKey& firing, TimestampUs at);
  // See KeyRows::adopt().
  void adopt(const std::string& key, const std::vector<FiringRecord>& earlier);

  // Whether the plan can retract rows.
  bool stores_rows() const { return stores_rows_; }
  // Returns a row of the key, or an empty string if it has none or rows are not stored.
  std::string row_of(std::string_view key) const;
  // The same for the row of one firing.
  std::string row_of(std::string_view key, const FiringKey& firing) const;
  // Returns a row of the key, or an empty string if it has none or is waiting to fire.
  std::string notified_row(std::string_view key) const;
  void for_each_row(FunctionRef<void(std::string_view key_and_row)> visit) const;
  void for_each_cooldown(FunctionRef<void(std::string_view key, TimestampUs until)> visit) const;

  const KeyRows& key_rows() const { return key_rows_; }
  std::vector<streams::Table*> row_tables() { return key_rows_.tables(); }
  std::vector<streams::Table*> tables() { return {&states_, &timers_, &rows_}; }

 private:
  struct Change {
    int64_t rows = 0;                        // the net change in the number of rows
    std::string first_row;                   // the smallest added row; set only if rows are not stored
    std::map<std::string, int64_t> weights;  // by row; only with Definition::row_key
  };
  std::vector<FiringKey> change_rows(const std::string& key, const Change& change, TimestampUs tick, int64_t generation,
                                     HistoryOf history_of);
  // Cancels the wait for a row that has left the queue, and begins that for the next one.
  void follow_queue(const std::string& key, TimestampUs at);
  KeyState state_of(std::string_view key) const;
  void set_state(const std::string& key, const KeyState& before, const KeyState& now);
  void apply_step(const std::string& key, const KeyState& before, const KeyStep& next, std::string row);

  const Definition& definition_;
  KeyTimes times_;
  bool stores_rows_;
  std::map<std::string, Change> changes_;
  streams::Table states_;  // key -> state
  streams::Table timers_;  // expiry time, key -> nothing
  streams::Table rows_;    // key, row -> multiplicity
  KeyRows key_rows_{definition_};
  std::deque<Transition> transitions_;
};

}  // namespace weir::alert
