// A panel and what the user chose for its alert: the body of POST /api/panel-alert (docs/http.md, "Alerts from panels"). No I/O.
//
// Invariants: the names of the columns are unique, `column` is empty or one of them, and `key` has only them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/columnar/type.h"
#include "weir/sql/panel_description.h"
#include "weir/sql/panel_kinds.h"

namespace weir::console {

struct WatchedColumn {
  std::string name;
  columnar::TypeKind type = columnar::TypeKind::kUnknown;
  bool is_padded = false;  // a numeric without a scale, such as an average with 16 fractional digits
  sql::ColumnDescription description = {};
};

struct WatchedPanel {
  struct Binding {
    std::string name;
    std::string type;  // empty if it was omitted
    std::optional<std::string> value;
  };

  const sql::PanelKind* kind = nullptr;
  std::string title;
  std::string sql;
  std::string time_zone;  // of dates, and of timestamps without a zone; empty if it is unknown
  std::vector<WatchedColumn> columns;
  bool is_relation = false;     // it stands for the view, source or topic `title`, and is on no dashboard
  bool is_renamed = false;      // the query has other names for the columns
  bool is_append_only = false;  // apart from its LIMIT and the time range
  std::vector<Binding> bindings;
};

// The points of a series that are compared. kEarly is the current interval if it matches, and else the last complete one.
enum class ComparedPoint : uint8_t { kLatest, kEarly, kComplete, kAny };
inline constexpr std::string_view kComparedPointNames[] = {"latest", "early", "complete", "any"};

enum class Comparison : uint8_t { kAbove, kAtLeast, kBelow, kAtMost, kEqual, kUnequal };
inline constexpr std::string_view kComparisonSigns[] = {">", ">=", "<", "<=", "=", "<>"};

struct PanelAlertRequest {
  WatchedPanel panel;
  bool is_absence = false;
  std::string column;  // empty for each value column
  Comparison comparison = Comparison::kAbove;
  std::string value;
  std::optional<ComparedPoint> point;
  // Of a threshold; by default, the columns that name a series.
  std::optional<std::vector<std::string>> key;
  bool is_total = false;    // compare the sum of the stacked series
  int64_t last_ms = 0;      // the length of the time range; 0 for all time
  double minutes = 0;       // without an event
  double null_minutes = 0;  // how long a series may have rows without a value; 0 for any time
};

// Errors: kInvalidArgument.
Result<PanelAlertRequest> parse_panel_alert_request(std::string_view body);

}  // namespace weir::console
