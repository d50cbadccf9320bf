// The skipped, late and failed rows of one part, in a table that the epoch log stores with the part's state. Pure.
//
// Owner    PartProgress.
// Holds    - counts change only in publish(): they are of the same epoch as the part's rows and the job's offsets
#pragma once

#include <string>
#include <vector>

#include "weir/streams/job/dataflow_status.h"
#include "weir/streams/lost_rows.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

class DataflowIssues {
 public:
  Table& table() { return table_; }
  // After recovery. `losses`: what the part reports then. Its own stored count of failed rows may be older than this table.
  void restored(const RowLosses& losses);

  // Of the current epoch.
  void add_skipped(const RowIssue& skipped);
  // Whether publish() would add to a count of late or failed rows, and so needs their locations.
  bool has_new(const RowLosses& losses) const {
    return losses.late.count > late_seen_ || losses.untimed.count > untimed_seen_ || losses.failed.count > failed_seen_;
  }
  // `losses`: the part's running totals. Their increase since the last call is added.
  void publish(const RowLosses& losses, std::string late_location, std::string untimed_location, std::string failed_location);

  // Those with a count.
  std::vector<RowIssue> all() const;

 private:
  RowIssue stored(RowIssue::Kind kind) const;
  void add(const RowIssue& more);

  Table table_{"row issues", Table::Order::kHashed};
  RowIssue skipped_;  // not published yet
  int64_t late_seen_ = 0;
  int64_t untimed_seen_ = 0;
  int64_t failed_seen_ = 0;
};

}  // namespace weir::streams
