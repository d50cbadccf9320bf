// The kinds of dashboard panels.
//
// Invariants: web/src/dashboards/model.ts has a matching row for each kind; dashboard_test.cc compares them.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string_view>

namespace weir::sql {

// The query must return any columns, a number, or a number and a time or a label.
enum class PanelColumns : uint8_t { kAny, kNumber, kSeries };
// The use of the time column. With kOrdered, the row limit keeps the newest rows. kFiltered also applies the time range.
enum class PanelTime : uint8_t { kIgnored, kOrdered, kFiltered };
enum class PanelQuery : uint8_t { kRequired, kOptional, kNone };

struct PanelKind {
  std::string_view name;
  PanelColumns columns;
  PanelTime time;
  std::initializer_list<std::string_view> options;  // of binder/options/panel_options.cc, besides width, height and description
  PanelQuery query = PanelQuery::kRequired;
};

inline constexpr PanelKind kPanelKinds[] = {
    {"number",
     PanelColumns::kAny,
     PanelTime::kOrdered,
     {"unit", "decimals", "thresholds", "time", "series", "values", "previous", "link"}},
    {"line",
     PanelColumns::kSeries,
     PanelTime::kFiltered,
     {"unit", "decimals", "thresholds", "min", "max", "log_scale", "colors", "separate", "axis", "series", "values", "link",
      "alert", "hide_annotations"}},
    {"area",
     PanelColumns::kSeries,
     PanelTime::kFiltered,
     {"unit", "decimals", "thresholds", "min", "max", "log_scale", "colors", "separate", "stacked", "axis", "series", "values",
      "link", "alert", "hide_annotations"}},
    {"bar",
     PanelColumns::kNumber,
     PanelTime::kOrdered,
     {"unit", "decimals", "thresholds", "min", "max", "log_scale", "colors", "stacked", "axis", "series", "values", "link",
      "alert", "hide_annotations"}},
    {"funnel", PanelColumns::kNumber, PanelTime::kIgnored, {"unit", "decimals", "axis", "values", "link"}},
    {"heatmap",
     PanelColumns::kSeries,
     PanelTime::kFiltered,
     {"unit", "decimals", "thresholds", "min", "max", "log_scale", "axis", "series", "values", "link", "alert",
      "hide_annotations"}},
    {"table",
     PanelColumns::kAny,
     PanelTime::kIgnored,
     {"unit", "decimals", "units", "thresholds", "bars", "series", "values", "link"}},
    {"text", PanelColumns::kAny, PanelTime::kIgnored, {"template", "headline", "units", "decimals"}, PanelQuery::kOptional},
    {"firings", PanelColumns::kAny, PanelTime::kIgnored, {"alert", "limit", "template"}, PanelQuery::kNone},
};

// Null if there is no such kind.
inline const PanelKind* find_panel_kind(std::string_view name) {
  for (const PanelKind& kind : kPanelKinds) {
    if (kind.name == name) return &kind;
  }
  return nullptr;
}

}  // namespace weir::sql
