// Writes a logical plan as a query in Flink SQL.
//
// Errors: as in flink_expression.h.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "weir/sql/flink/flink_expression.h"
#include "weir/streams/plan.h"

namespace weir::sql::flink {

// The part of a Flink script for one object.
struct ScriptPart {
  std::vector<std::string> statements = {};  // without semicolons
  std::set<std::string> differences = {};    // how Flink's result differs from Weir's
};

// The columns of the sources, tables and materialized views that were exported, by name.
using Relations = std::map<std::string, Columns, std::less<>>;

// Adds a temporary view `name` for `plan` to `part`, after the helper views that it needs. Returns the view's columns.
Result<Columns> add_view(std::string_view name, const streams::PlanNode& plan, const Relations& relations, ScriptPart& part);

}  // namespace weir::sql::flink
