// The notification state that an edited alert inherits from the definition that it replaced, its predecessor.
//
// The new definition reads its input again. Up to the time of the edit this is a replay: a row that the predecessor has notified
// must not fire again, and a row that only the new definition matches must fire.
//
// Owner: AlertDataflow. Performs no I/O.
//
// Invariants:
// - An old and a new row have the same key if they agree in those new key columns that the old row has, matched by name. A column
//   in the position of an old key column of the same type counts as renamed. If no column matches, every row is new.
// - All state is in tables, and is deleted once the last inherited cooldown has expired.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/alert/definition.h"
#include "weir/alert/firing/firing_store.h"
#include "weir/alert/firing/key_tracker.h"

namespace weir::alert {

class Inheritance {
 public:
  // Both arguments must outlive this object.
  Inheritance(const Definition& definition, streams::Table& metadata);

  struct Predecessor {
    const Definition& definition;
    const Inheritance& inheritance;
    const KeyTracker& tracker;
    const FiringStore& firings;
    int64_t cooldown_us;                     // of the timers in `tracker`
    TimestampUs time;                        // the event time that the predecessor has reached
    std::optional<int64_t> clock_offset_us;  // see alert_clock.h; nullopt unless both alerts use the same event time
  };
  // With `awaits_snapshot`, the replay lasts until end_replay() regardless of time.
  void inherit(const Predecessor& predecessor, bool awaits_snapshot);
  // For an alert without a predecessor: treats the input up to `time` as a replay. Only the first call ever has an effect.
  void begin_replay(TimestampUs time);
  void on_restored();

  // The number of edits so far.
  int64_t generation() const { return generation_; }
  // The last tick of the replay, or streams::kNoTime if there is none or it has expired.
  TimestampUs replay_end() const { return replay_end_; }
  std::optional<int64_t> clock_offset_us() const;
  // Records that the input has been read as far as the predecessor had read it, at event time `time`.
  void end_replay(TimestampUs time);
  // Called when all ticks up to `time` have been processed.
  void expire(TimestampUs time);

  // The inherited history of a key whose `row` (columnar/row.h) appears at `tick`, or nullopt if nothing is inherited.
  std::optional<KeyHistory> history_of(std::string_view key, std::string_view row, TimestampUs tick) const;

  // Call it when the replay has produced all of its rows: matches them with those of the predecessor.
  void pass_rows_to(KeyTracker& tracker);
  // The firing of `key` at `fired` has no cooldown after all.
  void end_cooldown(const std::string& key, TimestampUs fired);

  streams::Table& table() { return marks_; }

 private:
  struct Mark {
    TimestampUs notified_until = streams::kNoTime;  // rows that appear up to this time were notified
    TimestampUs fired = streams::kNoTime;
    TimestampUs waiting_since = streams::kNoTime;
  };
  // The key columns of a row as text, in key order. An element is nullopt if the row does not have that column.
  using Identity = std::vector<std::optional<std::string>>;
  class Importer;

  Mark mark_at(std::string_view storage_key) const;
  void merge(std::string_view storage_key, const Mark& mark);
  void set_replay_end(TimestampUs time);

  const Definition& definition_;
  streams::Table& metadata_;
  streams::Table marks_;
  int64_t generation_ = 0;
  TimestampUs replay_end_ = streams::kNoTime;
};

}  // namespace weir::alert
