// What an edited alert knows of the notifications of the definition that it replaced, its predecessor.
//
// Owner    AlertPart. Pure.
// Why      the new definition reads its input again. Up to the time of the edit that is a replay: a row that the predecessor has
//          notified must not fire again, and a row that only the new definition matches must.
// Holds    - rows of the two are the same key if they agree in those of the new key columns that the old rows have, by name; a
//            column that is in the place of an old key column of the same type was renamed. No such column: every row is new
//          - all of it is in tables, and is dropped once the last inherited cooldown is over
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/alert/definition.h"
#include "weir/alert/firing_store.h"
#include "weir/alert/key_tracker.h"

namespace weir::alert {

class Inheritance {
 public:
  // Both outlive it.
  Inheritance(const Definition& definition, streams::Table& notes);

  struct Predecessor {
    const Definition& definition;
    const Inheritance& inheritance;
    const KeyTracker& tracker;
    const FiringStore& firings;
    TimestampUs time;                        // how far it has come
    std::optional<int64_t> clock_offset_us;  // alert_clock.h; none unless both have the same event time
  };
  // `awaits_snapshot`: the replay lasts until end_replay(), whatever the time.
  void inherit(const Predecessor& predecessor, bool awaits_snapshot);
  void restored();

  // The number of edits so far.
  int64_t generation() const { return generation_; }
  // Ticks up to this one are the replay; streams::kNoTime: there is none, or it is long over.
  TimestampUs replay_end() const { return replay_end_; }
  std::optional<int64_t> clock_offset_us() const;
  // The input has been read as far as the predecessor had, and the time is `time`.
  void end_replay(TimestampUs time);
  // All ticks up to `time` are done.
  void expire(TimestampUs time);

  // Of a key whose `row` (columnar/row.h) appears at `tick`; none if the predecessor says nothing about it.
  std::optional<KeyHistory> history_of(std::string_view key, std::string_view row, TimestampUs tick) const;

  streams::Table& table() { return marks_; }

 private:
  struct Mark {
    TimestampUs notified_until = streams::kNoTime;  // rows that appear until then were notified
    TimestampUs fired = streams::kNoTime;
    TimestampUs waiting_since = streams::kNoTime;
  };
  // The key columns of a row as text, in the order of the key; none where the row lacks the column.
  using Identity = std::vector<std::optional<std::string>>;
  class Importer;

  Mark mark_at(std::string_view storage_key) const;
  void merge(std::string_view storage_key, const Mark& mark);
  void set_replay_end(TimestampUs time);

  const Definition& definition_;
  streams::Table& notes_;
  streams::Table marks_;
  int64_t generation_ = 0;
  TimestampUs replay_end_ = streams::kNoTime;
};

}  // namespace weir::alert
