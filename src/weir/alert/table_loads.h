// Moves the initial load of a joined table to an alert's first tick, so that a table that is younger than the events does not
// give them its own date (docs/alerts.md, "Joined tables"). Also recognizes an alert that joins views with tables, and has no
// events. A table that is looked up gets all of its existing rows before the events that the alert has yet to read, as in a view.
//
// Owner: AlertDataflow. Performs no I/O.
//
// Invariants:
// - Only a table that yields no result row without an event is moved.
// - The end of a load is fixed in the first tick, and edits inherit it.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "weir/alert/cut_rows.h"
#include "weir/alert/definition.h"
#include "weir/alert/tick_rows.h"
#include "weir/streams/frontier.h"
#include "weir/streams/graph.h"

namespace weir::alert {

class TableLoads {
 public:
  // The arguments must outlive this object.
  TableLoads(const Definition& definition, const std::vector<streams::SourceDefinition>& inputs, streams::Table& metadata);

  // Whether the load of this input can be moved.
  bool contains(size_t input) const;
  // Whether the alert reads views and tables, but no events. The time of a table says nothing about the age of a view's rows, so
  // such an alert follows the wall clock, and its first tick has all of its initial input.
  bool follows_wall_clock() const { return follows_wall_clock_; }
  // Whether every source has been read to its end, or nearly.
  bool have_caught_up(const streams::Frontier& at) const;
  // For a predecessor that has had its first tick.
  void inherit(const TableLoads& predecessor);

  // Moves the rows that the tables of these lookups have, once they have been read, to the next tick.
  void look_up_current_rows(const std::vector<streams::Graph::Lookup>& lookups);
  bool is_looked_up(size_t input) const { return looked_up_.contains(input); }
  // Whether the rows of this input must be kept for that.
  bool defers(size_t input) const { return has_pending_lookups_ && is_looked_up(input); }
  // Whether event time must wait for those tables.
  bool awaits_lookups(const streams::Frontier& at) const;
  void on_tick();

  // These two are called only before the first tick.
  void observe(size_t input, const columnar::Batch& rows);
  // Whether event time must wait, for the first event or for the rest of a load.
  bool holds_time(const streams::Frontier& at);

  void on_first_tick();
  bool has_remaining() const { return has_pending_lookups_ || !remaining_.empty(); }
  // Removes a chunk of the loads from the buffers. It may have no rows. Returns nullopt when none are left.
  std::optional<TickRows::Chunk> take(TickRows& rows, CutRows& cut_rows);

 private:
  struct JoinedTable {
    size_t input;
    bool is_required;  // no event passes the joins while it is empty
  };
  std::string key_of(std::string_view prefix, size_t input) const { return std::string(prefix) + inputs_[input].topic; }
  bool has_event_before(TimestampUs time) const;
  bool is_loading(const JoinedTable& table, const streams::Frontier& at, TimestampUs since) const;

  const std::vector<streams::SourceDefinition>& inputs_;
  streams::Table& metadata_;
  std::vector<JoinedTable> tables_;
  std::set<size_t> looked_up_;
  bool has_pending_lookups_ = false;
  bool follows_wall_clock_ = false;
  bool needs_events_ = false;               // the result is empty before the first event
  std::vector<TickRows::Range> remaining_;  // during the tick that takes them
};

}  // namespace weir::alert
