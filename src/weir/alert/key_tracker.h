// Follows each key of an alert: whether it has rows, and what the rule (rule.h) makes of that.
//
// Owner    AlertPart. Pure.
// Holds    - at most one timer a key
//          - a key is forgotten when it waits for nothing
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "weir/alert/definition.h"
#include "weir/alert/rule.h"
#include "weir/columnar/batch.h"
#include "weir/streams/state/table.h"

namespace weir::alert {

class KeyTracker {
 public:
  explicit KeyTracker(const Definition& definition);

  // What became of one key: kWait, kCancel or kFire.
  struct Transition {
    KeyAction action;
    std::string key;
    TimestampUs appeared;
    TimestampUs due;
    std::string row;  // as it is at this moment (columnar/row.h); empty: as it was
  };
  // Changes of the plan's result, all of one tick.
  void change(const columnar::Batch& delta);
  // What they mean, for at most `keys_max` keys. Call it until has_changes() is false.
  using HistoryOf = FunctionRef<std::optional<KeyHistory>(std::string_view key, std::string_view row)>;
  std::vector<Transition> transitions(TimestampUs tick, size_t keys_max, HistoryOf history_of);
  bool has_changes() const { return !changes_.empty(); }

  // The earliest tick at which something ends by itself.
  std::optional<TimestampUs> next_timer() const;
  // What ends at `tick`, which is next_end(), for at most `keys_max` keys.
  std::vector<Transition> expire_timers(TimestampUs tick, size_t keys_max);

  // Rows of the plan may go again.
  bool keeps_rows() const { return keeps_rows_; }
  // A row that the key has, unless it waits to fire; else empty.
  std::string notified_row(std::string_view key) const;
  void each_row(FunctionRef<void(std::string_view key_and_row)> visit) const;
  void each_cooldown(FunctionRef<void(std::string_view key, TimestampUs fired)> visit) const;

  std::vector<streams::Table*> tables() { return {&states_, &timers_, &rows_}; }

 private:
  struct Change {
    int64_t rows = 0;       // more than before
    std::string first_row;  // of those that came; only where rows are not kept
  };
  KeyState state_of(std::string_view key) const;
  void set_state(const std::string& key, const KeyState& before, const KeyState& now);
  std::string row_of(std::string_view key) const;
  std::optional<Transition> apply_step(const std::string& key, const KeyState& before, const KeyStep& next, std::string row);

  std::vector<size_t> key_;
  KeyTimes times_;
  bool keeps_rows_;
  std::map<std::string, Change> changes_;
  streams::Table states_;  // key -> state
  streams::Table timers_;  // end, key ->
  streams::Table rows_;    // key, row -> how often it is there
};

}  // namespace weir::alert
