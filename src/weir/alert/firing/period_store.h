// Records which keys of an alert are firing, and when earlier firings ended. It has no effect on notifications.
//
// Owner: AlertDataflow. Performs no I/O.
//
// Invariants:
// - A key has at most one active period, which is never evicted. Ended periods are bounded by kEnded.
// - list() reads only tables() and the firings, so it also works in a job that follows another node.
//
// Format: docs/formats/alert-state.md.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/alert/firing/firing_period.h"
#include "weir/alert/firing/firing_store.h"
#include "weir/alert/firing/key_tracker.h"

namespace weir::alert {

class PeriodStore {
 public:
  static constexpr BoundedTable::Bounds kEnded{.rows_max = 100'000, .bytes_max = size_t{32} << 20};

  // The arguments must outlive this object.
  PeriodStore(const Definition& definition, bool has_event_time, const KeyTracker& tracker, const FiringStore& firings,
              streams::Table& metadata);

  // Begins a period, unless the key has one.
  void on_firing(const std::string& key, const FiringRecord& record);
  // `row` is empty if the key has no more rows. A replay leaves the inherited periods as they are.
  void on_changed(const std::string& key, const std::string& row, TimestampUs tick, bool is_replay);
  // `time` is the one that the predecessor has reached.
  void inherit(const PeriodStore& predecessor, TimestampUs time);
  // Compares the periods with the current rows, once after an edit or for the state of a release that stored no periods.
  void reconcile(TimestampUs tick);
  bool is_known() const;

  PeriodList list(size_t limit, const std::optional<PeriodRange>& range) const;
  std::vector<streams::Table*> tables() { return {&keys_, &active_, &ended_.table(0), &ended_.table(1)}; }

 private:
  struct Entry {
    FiringPeriod period;  // without its row
    FiringRecord values;  // only the row and its schema
  };
  static Entry parse_entry(std::string_view bytes);
  static std::string entry_bytes(const Entry& entry);

  Row row_of(const FiringRecord& record) const;
  std::optional<TimestampUs> row_time(const FiringRecord& record) const;
  Entry entry_of(const FiringRecord& record) const;
  std::optional<Entry> find_active(const std::string& key) const;
  void put_active(const std::string& key, const Entry& entry);
  void erase_active(const std::string& key, const Entry& entry);
  Entry ended_at(Entry entry, TimestampUs tick) const;
  void put_ended(const Entry& entry);
  void import_firings();
  void add_current_state(size_t limit, PeriodList& list) const;

  const Definition& definition_;
  const KeyTracker& tracker_;
  const FiringStore& firings_;
  const int64_t tick_offset_us_;             // from the second of a record to the tick that processes it
  const std::optional<size_t> time_column_;  // places a period on a time axis, instead of the alert's clock
  streams::Table keys_;
  streams::Table active_;
  BoundedTable ended_;
};

}  // namespace weir::alert
