// Determines which source records caused an alert's row. Those records are stored with the firing as its evidence. The alert's
// key columns are traced back through the query plan to expressions over each source; for `GROUP BY user_id`, the evidence is the
// records with the row's `user_id`. Performs no I/O.
//
// Invariants:
// - Sources to which no key column can be traced are omitted, unless that is true of every source.
// - A plan that reads a view has no lineage, so its firings have a row but no source records.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/streams/ops/time/window_grid.h"
#include "weir/streams/plan.h"

namespace weir::alert {

// The rule that matches the records of one source to an alert's rows. A record matches a row if it satisfies all `conditions`
// and, for every i, `values[i]` evaluated on the record equals column `columns[i]` of the row.
struct Lineage {
  // Set if a key column is a window bound. The record's event time must then be in that window.
  struct Window {
    size_t column;  // the index of the window bound in the alert's row
    bool is_end;
    streams::WindowGrid grid;
  };
  std::string source;
  std::vector<size_t> columns;                      // indexes of key columns in the alert's row
  std::vector<columnar::ExpressionPtr> values;      // for each of `columns`, an expression over the source
  std::vector<columnar::ExpressionPtr> conditions;  // the query's filters, as expressions over the source
  std::optional<Window> window;
};

// Returns the lineage of each source, from left to right in the plan. Stored evidence refers to a source by its index in the
// result, so the order must not change. `key` lists the indexes of the key columns in the plan's output.
std::vector<Lineage> lineage_of(const streams::PlanNode& plan, const std::vector<size_t>& key);

}  // namespace weir::alert
