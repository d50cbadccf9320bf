// Finds a record key for a sink whose plan is neither append-only nor has a key in properties_of(). It also uses that one bound
// of a window determines the other. properties_of() cannot use that fact, because stored plans depend on its result. No I/O.
//
// Invariants: stored sinks are bound again at each start, so the key of a statement that has one must never change.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/sql/catalog.h"

namespace weir::sql {

struct SinkKey {
  std::optional<std::vector<size_t>> columns;
  std::string hint;  // if there is no key: how to change the query so that it has one
};

SinkKey find_sink_key(const streams::PlanNode& physical_plan, const Catalog& catalog);

}  // namespace weir::sql
