// What each column of a panel's result means (docs/dashboards.md, "Result columns"). No I/O.
//
// Invariants: at most one column is kTime or kAxis, and at most one is kPrevious. No key column is a value.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/columnar/batch.h"
#include "weir/sql/planner/column_origins.h"

namespace weir::sql {

// kAxis is a horizontal axis or a label that is no time. kPrevious is what a number is compared with.
enum class ColumnRole : uint8_t { kTime, kAxis, kSeries, kValue, kPrevious, kOther };
// "time", "axis", "series", "value", "previous" or "other"
std::string_view role_name(ColumnRole role);

struct ColumnDescription {
  ColumnRole role = ColumnRole::kOther;
  bool is_key = false;  // the columns with this flag together identify a row
  std::optional<TimeBins> bins = {};
  bool depends_on_rows = false;  // the plan does not decide the role; see refine_description()
  bool is_sum = false;
};
using PanelDescription = std::vector<ColumnDescription>;
using PanelOptions = std::vector<std::pair<std::string, std::string>>;

// The columns of a result: the first `names.size()` of its plan.
columnar::Schema panel_columns(const streams::PlanNode& plan, const std::vector<std::string>& names);
// The column by which a chart is filtered and sorted.
std::optional<size_t> panel_time_column(const columnar::Schema& columns, const PanelOptions& options);

// Only a physical plan knows the keys of views. `kind` is in panel_kinds.h, or empty for the query of a variable.
PanelDescription describe_panel(const streams::PlanNode& plan, const std::vector<std::string>& names, const Catalog& catalog,
                                std::string_view kind, const PanelOptions& options);
// An integer becomes the series if it distinguishes the rows of each time. The axis of a single row of numbers becomes a value.
void refine_description(PanelDescription& description, const std::vector<std::vector<columnar::Value>>& rows);

// Why the option `name` cannot give its role to its columns. Empty if it can, or if it assigns no role.
std::string role_option_error(std::string_view name, const PanelOptions& options, std::string_view kind,
                              const columnar::Schema& columns, const PanelDescription& description);

}  // namespace weir::sql
