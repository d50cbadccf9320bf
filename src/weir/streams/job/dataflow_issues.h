// Counts the skipped, late and failed rows of one dataflow, in a table that the epoch log stores with its state. Performs no I/O.
//
// Owner: DataflowProgress.
//
// Invariants: except for the unreadable keys, counts change only in publish(), so they belong to the same epoch as the dataflow's
// rows and the job's offsets.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "weir/streams/dropped_rows.h"
#include "weir/streams/job/dataflow_status.h"
#include "weir/streams/source/source_batch.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

class DataflowIssues {
 public:
  Table& table() { return table_; }
  // Called after recovery with the dataflow's totals. The dataflow's own stored count of failed rows may predate this table.
  void on_restored(const DroppedRowCounts& dropped);
  // Called after the state of a view was converted, with the rows that its new definition cannot compute.
  void recount_failed(const DroppedRows& failed);

  // Adds records that were skipped in the current epoch.
  void add_skipped(const RowIssue& skipped);
  // Takes effect at once. Replaces the doubt about `source`, of which the dataflow reads `columns`.
  void set_doubt(const SourceDefinition& source, SourceBatch::Doubt doubt, std::span<const size_t> columns);
  // Whether any count in `dropped` has increased, in which case publish() needs the locations.
  bool has_new_issues(const DroppedRowCounts& dropped) const {
    return dropped.late.count > last_late_count_ || dropped.untimed.count > last_untimed_count_ ||
           dropped.failed.count > last_failed_count_;
  }
  // Call it before publish(). The counts of held epochs are stored apart, until an epoch is not held.
  void set_held(bool is_held);
  // `dropped` holds the dataflow's running totals. Their increase since the last call is added.
  void publish(const DroppedRowCounts& dropped, std::string late_location, std::string untimed_location,
               std::string failed_location);

  // These two take effect at once, so call them only between two epochs, together with the change of the job's offsets.
  void add_gap(std::string description) { add({RowIssue::Kind::kInputGap, 1, std::move(description)}); }
  void set_resumed(int64_t request_id);
  // Whether the ResumeRequest with this ID was applied.
  bool has_resumed(int64_t request_id) const;
  // The Recovery::number of the last recovery that the dataflow has followed; 0 if none.
  int64_t followed_recovery() const;
  void set_followed_recovery(int64_t number);

  // Where the last edit that applied only from then on took effect.
  void set_edit_offsets(const std::vector<EditOffset>& offsets);
  std::vector<EditOffset> edit_offsets() const;

  // The issues with a nonzero count.
  std::vector<RowIssue> all() const;

 private:
  RowIssue stored(RowIssue::Kind kind, bool is_held = false) const;
  void add(const RowIssue& more);

  Table table_{"row issues", Table::Order::kHashed};
  RowIssue skipped_;  // skipped records that are not published yet
  bool is_held_ = false;
  bool may_have_held_counts_ = true;
  int64_t last_late_count_ = 0;
  int64_t last_untimed_count_ = 0;
  int64_t last_failed_count_ = 0;
};

}  // namespace weir::streams
