// What each column of a panel's result means (docs/dashboards.md, "Result columns"). No I/O.
//
// Invariants: at most one column is kTime or kAxis, and at most one is kPrevious. The description does not depend on the rows.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace weir::streams {
struct PlanNode;
}

namespace weir::sql {

class Catalog;

// kAxis is a horizontal axis or a label that is no time. kPrevious is what a number is compared with.
enum class ColumnRole : uint8_t { kTime, kAxis, kSeries, kValue, kPrevious, kOther };
// "time", "axis", "series", "value", "previous" or "other"
std::string_view role_name(ColumnRole role);

// The width of the intervals to whose bounds a time is rounded.
struct TimeBins {
  int64_t months = 0;
  int64_t us = 0;              // a day counts as 24 hours
  std::string time_zone = {};  // empty if it is unknown
  friend bool operator==(const TimeBins&, const TimeBins&) = default;
};

struct ColumnDescription {
  ColumnRole role = ColumnRole::kOther;
  bool is_key = false;  // the columns with this flag together identify a row
  std::optional<TimeBins> bins = {};
};
using PanelDescription = std::vector<ColumnDescription>;

// Describes the first `names.size()` columns of a logical plan. `kind` is in panel_kinds.h, or empty for the query of a variable.
PanelDescription describe_panel(const streams::PlanNode& plan, const std::vector<std::string>& names, const Catalog& catalog,
                                std::string_view kind, const std::vector<std::pair<std::string, std::string>>& options);

}  // namespace weir::sql
