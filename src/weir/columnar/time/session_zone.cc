#include "weir/columnar/time/session_zone.h"

#include <utility>

#include <fmt/core.h>

namespace weir::columnar {
namespace {

constinit thread_local TimeZoneScope* innermost_zone_scope = nullptr;

}  // namespace

TimeZoneScope::TimeZoneScope(const ZoneContext& context) : context_(context), outer_(std::exchange(innermost_zone_scope, this)) {}
TimeZoneScope::~TimeZoneScope() { innermost_zone_scope = outer_; }

const ZoneContext& TimeZoneScope::current() {
  static const ZoneContext kUtc;
  return innermost_zone_scope == nullptr ? kUtc : innermost_zone_scope->context_;
}

void TimeZoneScope::record_use() {
  if (innermost_zone_scope != nullptr) innermost_zone_scope->was_used_ = true;
}

void TimeZoneScope::record_date_order_use() {
  if (innermost_zone_scope != nullptr) innermost_zone_scope->was_date_order_used_ = true;
}

std::string CapturedZone::annotated(std::string text) const {
  if (uses_date_order_ && context_.is_day_first) text = fmt::format("({} DAY FIRST)", text);
  if (writes_intervals_ && context_.has_iso_intervals) text = fmt::format("({} IN ISO 8601)", text);
  if (!differs_from_utc()) return text;
  return fmt::format("({} IN ZONE '{}')", text, context_.zone.name());
}

}  // namespace weir::columnar
