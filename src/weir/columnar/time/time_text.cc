// Formats dates, timestamps and intervals. Parsing is in time_parse.cc.
#include "weir/columnar/time/time_text.h"

#include <cstdlib>
#include <utility>

#include <fmt/core.h>

#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/infinity.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/columnar/time/zoned_text.h"

namespace weir::columnar {

namespace {

using detail::CivilDate;
using detail::kDayUs;
using detail::kHourUs;
using detail::kMinuteUs;
using detail::kSecondUs;

// "2026-03-29", and whether the date is BC.
std::pair<std::string, bool> civil_text(int64_t days) {
  const CivilDate date = detail::civil_of(days);
  const bool is_bc = date.year <= 0;
  return {fmt::format("{:04}-{:02}-{:02}", is_bc ? 1 - date.year : date.year, date.month, date.day), is_bc};
}

// ".5", or an empty string for zero.
std::string fraction_text(int64_t microseconds) {
  if (microseconds == 0) return {};
  std::string text = fmt::format(".{:06}", microseconds);
  text.resize(text.find_last_not_of('0') + 1);
  return text;
}

std::string infinity_text(int64_t time) { return time < 0 ? "-infinity" : "infinity"; }

std::string moment_text(int64_t microseconds, char between, std::string_view zone) {
  if (is_infinite_time(microseconds)) return infinity_text(microseconds);
  const int64_t days = detail::floor_days(microseconds);
  const auto [date, is_bc] = civil_text(days);
  return fmt::format("{}{}{}{}{}", date, between, time_of_day_text(microseconds - days * kDayUs), zone, is_bc ? " BC" : "");
}

}  // namespace

std::string date_text(int32_t days) {
  if (is_infinite_time(days)) return infinity_text(days);
  const auto [date, is_bc] = civil_text(days);
  return is_bc ? date + " BC" : date;
}

std::string time_of_day_text(int64_t microseconds) {
  return fmt::format("{:02}:{:02}:{:02}{}", microseconds / kHourUs, microseconds % kHourUs / kMinuteUs,
                     microseconds % kMinuteUs / kSecondUs, fraction_text(microseconds % kSecondUs));
}

std::string timestamp_text(int64_t microseconds) { return moment_text(microseconds, ' ', ""); }
std::string timestamptz_text(TimestampUs microseconds) {
  const int64_t local = session_zone().to_local(microseconds);
  return moment_text(local, ' ', local == microseconds ? "+00" : offset_text(local - microseconds));
}
std::string iso_text(TimestampUs microseconds) { return moment_text(microseconds, 'T', "Z"); }

std::string iso_text(TimestampUs moment, const TimeZone& zone) {
  const int64_t local = zone.to_local(moment);
  return moment_text(local, 'T', offset_text(local - moment, true));
}

std::string offset_text(int64_t east_us, bool has_minutes) {
  const int64_t seconds = std::abs(east_us / kSecondUs);
  std::string text = fmt::format("{}{:02}", east_us < 0 ? '-' : '+', seconds / 3600);
  if (has_minutes || seconds % 3600 != 0) text += fmt::format(":{:02}", seconds / 60 % 60);
  if (seconds % 60 != 0) text += fmt::format(":{:02}", seconds % 60);
  return text;
}

std::string interval_text(const Interval& interval) {
  std::string text;
  bool is_after_negative = false;  // a positive part shows its sign after a negative one
  const auto add = [&](int32_t count, std::string_view unit) {
    if (count == 0) return;
    text += fmt::format("{}{}{} {}{}", text.empty() ? "" : " ", is_after_negative && count > 0 ? "+" : "", count, unit,
                        count == 1 ? "" : "s");
    is_after_negative = count < 0;
  };
  add(interval.months / 12, "year");
  add(interval.months % 12, "mon");
  add(interval.days, "day");
  const int64_t time = interval.microseconds;
  if (time == 0 && !text.empty()) return text;
  if (!text.empty()) text += ' ';
  if (time < 0)
    text += '-';
  else if (is_after_negative)
    text += '+';
  return text + fmt::format("{:02}:{:02}:{:02}{}", std::abs(time / kHourUs), std::abs(time % kHourUs / kMinuteUs),
                            std::abs(time % kMinuteUs / kSecondUs), fraction_text(std::abs(time % kSecondUs)));
}

std::string session_interval_text(const Interval& interval) {
  if (!TimeZoneScope::current().has_iso_intervals) return interval_text(interval);
  const auto part = [](int64_t count, char unit) { return count == 0 ? std::string() : fmt::format("{}{}", count, unit); };
  const std::string date = part(interval.months / 12, 'Y') + part(interval.months % 12, 'M') + part(interval.days, 'D');
  const int64_t time = interval.microseconds;
  if (time == 0) return date.empty() ? "PT0S" : "P" + date;
  const std::string text = fmt::format("P{}T{}{}", date, part(time / kHourUs, 'H'), part(time % kHourUs / kMinuteUs, 'M'));
  const int64_t rest = std::abs(time % kMinuteUs);
  if (rest == 0) return text;
  return fmt::format("{}{}{}{}S", text, time < 0 ? "-" : "", rest / kSecondUs, fraction_text(rest % kSecondUs));
}

}  // namespace weir::columnar
