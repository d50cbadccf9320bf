// Which records of which source lead to a row of an alert: its key columns, traced down the plan. Pure.
//
// Holds    - a source that no key column comes from is evidence only when that is true of all sources
//          - a plan that reads a view has no lineage: the evidence of its firings is their row
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/streams/plan.h"

namespace weir::alert {

// A record of `source` is evidence for a row if it meets `conditions` and its `values` equal the row's `columns`.
struct Lineage {
  // A key column is a bound of a window: the record's event time must lie in that window.
  struct Window {
    size_t column;  // of the alert's row
    bool is_end;
    int64_t size_us;
  };
  std::string source;
  std::vector<size_t> columns;                      // of the alert's row
  std::vector<columnar::ExpressionPtr> values;      // over the source's columns, one for each of `columns`
  std::vector<columnar::ExpressionPtr> conditions;  // over the source's columns
  std::optional<Window> window;
};

// In the order of the plan's leaves. Stored evidence is numbered by it.
std::vector<Lineage> lineage_of(const streams::PlanNode& plan, const std::vector<size_t>& key);

}  // namespace weir::alert
