// Finds the equality conditions by which an ad hoc query can look up the rows of a materialized view. No I/O.
#pragma once

#include <string_view>
#include <utility>
#include <vector>

#include "weir/sql/catalog.h"

namespace weir::sql {

struct ViewLookup {
  const streams::PlanNode* reader = nullptr;  // the kMap step that reads the view; null if another step does, or several
  std::vector<std::pair<size_t, columnar::Value>> equals = {};  // a column of the view, and its required value
  bool is_whole_condition = true;                               // the reader has no further condition
};
ViewLookup view_lookup_of(const streams::PlanNode& plan, std::string_view view);

// The index that serves that lookup. Null if none does, or if the lookup has the view's whole key.
ObjectPtr index_for_lookup(const streams::PlanNode& plan, std::string_view view, const Catalog& catalog);

}  // namespace weir::sql
