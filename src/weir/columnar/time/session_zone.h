// The session's time zone, in which a timestamptz is read from text, printed, and divided into days, and its order of day
// and month and its style of intervals.
//
// The SQL front end opens a scope while it binds a statement. A call captures the context of that scope and opens it again
// around its kernel, so it gives the same result on any thread and as part of any other statement. Outside all scopes the zone
// is UTC, and the month comes first.
//
// Owner: the scopes are thread-local. A scope must be a local variable that is not alive while its function suspends.
#pragma once

#include <string>

#include "weir/columnar/time/time_zone.h"
#include "weir/columnar/type.h"

namespace weir::columnar {

struct ZoneContext {
  TimeZone zone;
  // False for plans of earlier planner versions, in which a row with a zone name fails, and must fail again to be retracted.
  bool has_zone_names = true;
  bool has_infinite_times = true;     // likewise for a conversion to 'infinity'
  bool has_wide_json_numbers = true;  // and for the order and casts of jsonb numbers that a numeric cannot hold
  bool has_dates_with_offset = true;  // and for '2000-01-01 +02'
  bool handles_edge_cases = true;     // and for the rule of this name in sql/planner_rules.h
  bool is_day_first = false;          // DateStyle has DMY
  bool has_iso_intervals = false;     // IntervalStyle is iso_8601
  // These two follow the planner rules of the same names. They are off outside all scopes, where stored keys are written.
  bool reads_dates_with_offset = false;
  bool compares_json_by_value = false;
};

inline bool has_date(TypeKind kind) {
  return kind == TypeKind::kDate || kind == TypeKind::kTimestamp || kind == TypeKind::kTimestamptz;
}

class TimeZoneScope {
 public:
  // `context` must outlive the scope.
  explicit TimeZoneScope(const ZoneContext& context);
  TimeZoneScope(const TimeZoneScope&) = delete;
  TimeZoneScope& operator=(const TimeZoneScope&) = delete;
  ~TimeZoneScope();

  // The context of the innermost scope.
  static const ZoneContext& current();
  // Records in the innermost scope that something was bound whose result would differ in another zone.
  static void record_use();
  bool was_used() const { return was_used_; }
  // The same for the order of day and month.
  static void record_date_order_use();
  bool was_date_order_used() const { return was_date_order_used_; }

 private:
  const ZoneContext& context_;
  TimeZoneScope* outer_;
  bool was_used_ = false;
  bool was_date_order_used_ = false;
};

inline const TimeZone& session_zone() { return TimeZoneScope::current().zone; }
inline bool handles_edge_cases() { return TimeZoneScope::current().handles_edge_cases; }
inline bool compares_json_by_value() { return TimeZoneScope::current().compares_json_by_value; }

// The context of the scope in which an expression was created.
class CapturedZone {
 public:
  // `is_used`: whether the expression's result depends on the zone.
  explicit CapturedZone(bool is_used, bool uses_date_order = false, bool writes_intervals = false)
      : context_(TimeZoneScope::current()),
        is_used_(is_used),
        uses_date_order_(uses_date_order),
        writes_intervals_(writes_intervals) {
    if (uses_date_order) TimeZoneScope::record_date_order_use();
    if (is_used) TimeZoneScope::record_use();
  }

  const ZoneContext& context() const { return context_; }
  bool differs_from_utc() const { return is_used_ && !context_.zone.is_utc(); }
  // Adds the zone, the order and the style to the text of the expression, if they differ.
  std::string annotated(std::string text) const;

 private:
  ZoneContext context_;
  bool is_used_;
  bool uses_date_order_;
  bool writes_intervals_;
};

}  // namespace weir::columnar
