// Traces the key columns of an alert through its plan, to find the source records that produced a row. Performs no I/O.
//
// Invariants:
// - A source that contributes no key column provides evidence only if no source contributes one.
// - A plan that reads a view has no lineage. The evidence of its firings is their row.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/streams/plan.h"

namespace weir::alert {

// A record of `source` is evidence for a row if it satisfies `conditions` and its `values` equal the row's `columns`.
struct Lineage {
  // Set if a key column is a window bound. The record's event time must then be in that window.
  struct Window {
    size_t column;  // position in the alert's row
    bool is_end;
    int64_t size_us;
  };
  std::string source;
  std::vector<size_t> columns;                      // position in the alert's row
  std::vector<columnar::ExpressionPtr> values;      // over the source's columns, one for each of `columns`
  std::vector<columnar::ExpressionPtr> conditions;  // expressions over the source's columns
  std::optional<Window> window;
};

// Returns the lineages in the order of the plan's leaves, by which stored evidence is numbered.
std::vector<Lineage> lineage_of(const streams::PlanNode& plan, const std::vector<size_t>& key);

}  // namespace weir::alert
