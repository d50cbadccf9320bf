// Which rows of the sealed commit the target has rejected. A position counts the copies of the commit's rows.
//
// Owner: CommitOutbox.
//
// Format: a table from the index of a range to its first position and its length, 8 bytes each.
#pragma once

#include <cstdint>
#include <vector>

#include "weir/connect/sink/sink_connector.h"
#include "weir/streams/state/table.h"

namespace weir::connect {

class RejectedPositions {
 public:
  streams::Table& table() { return table_; }
  void on_restored();

  // They ascend, and do not overlap.
  const std::vector<PositionRange>& ranges() const { return ranges_; }
  // Returns whether they have changed. Does not touch the table, so it may be called outside an epoch.
  bool assign(const std::vector<PositionRange>& ranges);
  // Writes the changes to the table.
  void store();
  // The number of rejected positions in `within`.
  uint64_t count(PositionRange within) const;

 private:
  streams::Table table_{"rejected positions", streams::Table::Order::kHashed};
  std::vector<PositionRange> ranges_;
  size_t stored_ = 0;  // the table has this many of the first ranges
};

}  // namespace weir::connect
