// Casts from and to text. Invalid input is reported in PostgreSQL's wording.
#include <charconv>
#include <cmath>
#include <utility>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/functions/zone_argument.h"
#include "weir/columnar/padded_text.h"
#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/free_form.h"
#include "weir/columnar/time/infinity.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/columnar/time/time_text.h"
#include "weir/columnar/time/zoned_text.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

std::string invalid(std::string_view text, TypeKind kind) {
  return fmt::format("invalid input syntax for type {}: \"{}\"", name_of({kind}), text);
}

template <typename T, TypeKind kind>
T read_integer(std::string_view text, Row& row) {
  std::string_view digits = trim(text);
  if (digits.starts_with('+') && !digits.starts_with("+-")) digits.remove_prefix(1);
  T value = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
  if (digits.empty() || error == std::errc::invalid_argument || end != digits.data() + digits.size()) {
    row.fail(SqlState::kInvalidTextRepresentation, invalid(text, kind));
  } else if (error != std::errc()) {
    row.fail(SqlState::kNumericValueOutOfRange, fmt::format("value \"{}\" is out of range for type {}", text, name_of({kind})));
  }
  return value;
}

template <typename T, TypeKind kind>
void integer_from_text(Frame& frame) {
  const Column& from = frame.arguments[0].column();
  T* const out = frame.fixed<T>();
  frame.each_row([&](uint32_t number) {
    const std::string_view text = from.text(number);
    const int64_t value = is_padded_within(text, from.heap) ? parse_padded_digits(text) : -1;
    if (value >= 0 && std::in_range<T>(value)) {
      out[number] = static_cast<T>(value);
    } else {
      Row row(frame, number);
      out[number] = read_integer<T, kind>(text, row);
    }
  });
}

template <typename Float, TypeKind kind>
double read_float(std::string_view text, Row& row) {
  std::string_view digits = trim(text);
  if (digits.starts_with('+') && !digits.starts_with("+-")) digits.remove_prefix(1);
  const bool is_negative = digits.starts_with('-');
  if (is_negative) digits.remove_prefix(1);
  const bool is_hexadecimal = digits.starts_with("0x") || digits.starts_with("0X");
  if (is_hexadecimal) digits.remove_prefix(2);
  Float value = 0;
  const auto form = is_hexadecimal ? std::chars_format::hex : std::chars_format::general;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value, form);
  if (digits.empty() || digits.front() == '-' || error == std::errc::invalid_argument || end != digits.data() + digits.size()) {
    row.fail(SqlState::kInvalidTextRepresentation, invalid(text, kind));
  } else if (error != std::errc()) {
    row.fail(SqlState::kNumericValueOutOfRange, fmt::format("\"{}\" is out of range for type {}", text, name_of({kind})));
  }
  return double{is_negative ? -value : value};
}

Numeric read_numeric(std::string_view text, Row& row) {
  const std::string_view digits = trim(text);
  const auto value = parse_numeric(digits);
  if (!value) {
    const bool is_number = digits.find_first_not_of("0123456789.+-eE") == std::string_view::npos && !digits.empty();
    if (is_number && digits.size() > kNumericDigitsMax) {
      row.fail(SqlState::kNumericValueOutOfRange, "value overflows numeric format");
    } else {
      row.fail(SqlState::kInvalidTextRepresentation, invalid(text, kNumeric));
    }
  }
  return value.value_or(Numeric{});
}

// Accepts 1, 0 and any unique prefix of true, false, yes, no, on and off.
bool read_boolean(std::string_view text, Row& row) {
  const std::string word = ascii_lower(trim(text));
  const auto begins = [&](std::string_view whole, size_t least) { return word.size() >= least && whole.starts_with(word); };
  if (begins("true", 1) || begins("yes", 1) || word == "on" || word == "1") return true;
  if (!begins("false", 1) && !begins("no", 1) && !begins("off", 2) && word != "0")
    row.fail(SqlState::kInvalidTextRepresentation, invalid(text, kBoolean));
  return false;
}

// Parses a date, a timestamp or a timestamptz. As in PostgreSQL, the first two ignore a time zone.
template <TypeKind kind>
std::optional<int64_t> parse_time_of_kind(std::string_view text) {
  const auto value_of = [](const WrittenTime& time) -> int64_t {
    return kind == kDate ? detail::floor_days(time.local) : kind == kTimestamp ? time.local : time.moment(session_zone());
  };
  // The usual parser adds a century to a year of two digits.
  if (trim(text).ends_with("BC") && handles_edge_cases()) {
    if (const std::optional<WrittenTime> time = parse_free_form_time(text)) return value_of(*time);
  }
  if constexpr (kind == kDate) {
    if (const std::optional<int32_t> days = parse_date(text)) return *days;
  }
  if constexpr (kind == kTimestamp) {
    if (const std::optional<int64_t> time = parse_timestamp(text)) return time;
  }
  const ZoneContext& context = TimeZoneScope::current();
  std::optional<WrittenTime> time = parse_written_time(text, context.has_zone_names);
  if (!time && context.handles_edge_cases) time = parse_free_form_time(text);
  return time ? std::optional(value_of(*time)) : std::nullopt;
}

// The special inputs that need a clock are left to LiteralClock.
template <TypeKind kind, typename T>
T read_time(std::string_view text, Row& row) {
  if (const std::optional<int64_t> value = parse_time_of_kind<kind>(text)) {
    // The conversion from a named zone saturates.
    if (kind == kTimestamptz && is_infinite_time(*value) && handles_edge_cases())
      row.fail(SqlState::kDatetimeFieldOverflow, "timestamp out of range");
    return static_cast<T>(*value);
  }
  const std::string word = ascii_lower(trim(text));
  if (word == "epoch") return 0;
  const std::optional<T> infinite = parse_infinite_time<T>(word);
  if (infinite && TimeZoneScope::current().has_infinite_times) return *infinite;
  const size_t space = word.rfind(' ');
  const bool has_zone_name = space != std::string::npos && word.find('/', space) != std::string::npos && word[space + 1] >= 'a' &&
                             parse_timestamp(word.substr(0, space));
  if (word == "now" || word == "today" || word == "tomorrow" || word == "yesterday") {
    row.fail(
        SqlState::kFeatureNotSupported,
        fmt::format("date/time value \"{}\" is allowed only as a literal in an ad hoc statement; use a column or now()", word));
  } else if (infinite) {
    row.fail(SqlState::kFeatureNotSupported,
             fmt::format("date/time value \"{}\" is not supported in an object from an earlier version; create it again", text));
  } else if (has_zone_name && TimeZoneScope::current().has_zone_names) {
    row.fail(SqlState::kInvalidParameterValue, unknown_zone_message(word.substr(space + 1)));
  } else if (is_time_out_of_range(text)) {
    row.fail(SqlState::kDatetimeFieldOverflow, fmt::format("date/time field value out of range: \"{}\"", text));
  } else {
    row.fail(SqlState::kInvalidDatetimeFormat, invalid(text, kind));
  }
  return 0;
}

int64_t read_time_of_day(std::string_view text, Row& row) {
  bool is_out_of_range = false;
  if (const std::optional<int64_t> time = parse_time_of_day(text, &is_out_of_range)) return *time;
  if (is_out_of_range)
    row.fail(SqlState::kDatetimeFieldOverflow, fmt::format("date/time field value out of range: \"{}\"", text));
  else
    row.fail(SqlState::kInvalidDatetimeFormat, fmt::format("invalid input syntax for type time: \"{}\"", text));
  return 0;
}

Interval read_interval(std::string_view text, Row& row) {
  std::optional<Interval> value = parse_interval(text);
  if (!value && handles_edge_cases()) value = parse_alternative_interval(text);
  if (!value && handles_edge_cases()) value = parse_free_form_interval(text);
  if (!value) row.fail(SqlState::kInvalidDatetimeFormat, invalid(text, kInterval));
  return value.value_or(Interval{});
}

void write_boolean(bool value, std::string& out) { out += value ? "true" : "false"; }

template <typename T>
void write_integer(T value, std::string& out) {
  char digits[24];
  out.append(digits, std::to_chars(digits, digits + sizeof digits, value).ptr);
}

void write_numeric(Numeric value, std::string& out) { out += text_of(value); }
void write_float(double value, std::string& out) { out += text_of(Value{{kFloat8}, value}); }
void write_real(double value, std::string& out) { out += text_of(Value{{kFloat4}, value}); }
void write_time_of_day(int64_t value, std::string& out) { out += time_of_day_text(value); }
void write_date(int32_t value, std::string& out) { out += date_text(value); }
void write_timestamp(int64_t value, std::string& out) { out += timestamp_text(value); }
void write_timestamptz(int64_t value, std::string& out) { out += timestamptz_text(value); }
void write_interval(Interval value, std::string& out) { out += session_interval_text(value); }

constexpr Function kTextCasts[] = {
    {kCast, {kText}, kBoolean, each<read_boolean>},
    {kCast, {kText}, kSmallint, integer_from_text<int16_t, kSmallint>},
    {kCast, {kText}, kInteger, integer_from_text<int32_t, kInteger>},
    {kCast, {kText}, kBigint, integer_from_text<int64_t, kBigint>},
    {kCast, {kText}, kNumeric, with_typmod<each<read_numeric>>},
    {kCast, {kText}, kFloat4, each<read_float<float, kFloat4>>},
    {kCast, {kText}, kFloat8, each<read_float<double, kFloat8>>},
    {kCast, {kText}, kTime, each<read_time_of_day>},
    {kCast, {kText}, kDate, each<read_time<kDate, int32_t>>},
    {kCast, {kText}, kTimestamp, each<read_time<kTimestamp, int64_t>>},
    {kCast, {kText}, kTimestamptz, each<read_time<kTimestamptz, int64_t>>},
    {kCast, {kText}, kInterval, each<read_interval>},
    {kCast, {kBoolean}, kText, each<write_boolean>, false},
    {kCast, {kSmallint}, kText, each<write_integer<int16_t>>, false},
    {kCast, {kInteger}, kText, each<write_integer<int32_t>>, false},
    {kCast, {kBigint}, kText, each<write_integer<int64_t>>, false},
    {kCast, {kNumeric}, kText, each<write_numeric>, false},
    {kCast, {kFloat8}, kText, each<write_float>, false},
    {kCast, {kFloat4}, kText, each<write_real>, false},
    {kCast, {kTime}, kText, each<write_time_of_day>, false},
    {kCast, {kDate}, kText, each<write_date>, false},
    {kCast, {kTimestamp}, kText, each<write_timestamp>, false},
    {kCast, {kTimestamptz}, kText, each<write_timestamptz>, false},
    {kCast, {kInterval}, kText, each<write_interval>, false},
};

}  // namespace

std::span<const Function> text_casts() { return kTextCasts; }

}  // namespace weir::columnar
