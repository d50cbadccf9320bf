// Converts Numeric from and to text and double.
#include <charconv>
#include <cmath>

#include "weir/columnar/numeric.h"
#include "weir/columnar/power_of_ten.h"

namespace weir::columnar {

namespace {

using detail::power_of_ten;
using detail::Unsigned;

constexpr int kDigitsOfWord = 19;  // digits that always fit in 64 bits

// Accumulates digits. Leading zeros are not counted.
struct Digits {
  Unsigned units = 0;
  int count = 0;

  // Returns false if the number has too many digits.
  bool add(const char* from, const char* end) {
    for (; from != end && count + (end - from) > kDigitsOfWord; ++from) {
      const int digit = *from - '0';
      units = units * 10 + static_cast<unsigned>(digit);
      if (units != 0 && ++count > kNumericDigitsMax) return false;
    }
    auto word = static_cast<uint64_t>(units);  // at most 19 digits, unless there is nothing left to read
    if (from == end) return true;
    for (; from != end; ++from) {
      word = word * 10 + static_cast<unsigned>(*from - '0');
      if (word != 0) ++count;
    }
    units = word;
    return true;
  }
};

const char* after_digits(const char* at, const char* end) {
  while (at != end && *at >= '0' && *at <= '9') ++at;
  return at;
}

}  // namespace

std::optional<Numeric> parse_numeric(std::string_view text) {
  const char* at = text.data();
  const char* const end = at + text.size();
  const bool is_negative = at != end && *at == '-';
  if (at != end && (*at == '-' || *at == '+')) ++at;

  Digits digits;
  const char* const whole_end = after_digits(at, end);
  if (!digits.add(at, whole_end)) return std::nullopt;
  auto digits_read = whole_end - at;
  int64_t scale = 0;
  at = whole_end;
  if (at != end && *at == '.') {
    const char* const fraction_end = after_digits(++at, end);
    if (!digits.add(at, fraction_end)) return std::nullopt;
    scale = fraction_end - at;
    digits_read += scale;
    at = fraction_end;
  }
  if (digits_read == 0) return std::nullopt;
  if (at != end && (*at == 'e' || *at == 'E')) {
    ++at;
    if (at != end && *at == '+' && at + 1 != end && at[1] != '-') ++at;
    int exponent = 0;
    const auto [after, error] = std::from_chars(at, end, exponent);
    if (error != std::errc()) return std::nullopt;
    scale -= exponent;
    at = after;
  }
  if (at != end || scale > kNumericScaleMax) return std::nullopt;
  if (scale < 0) {
    if (digits.units != 0) {
      if (digits.count - scale > kNumericDigitsMax) return std::nullopt;
      digits.units *= power_of_ten(static_cast<int>(-scale));
    }
    scale = 0;
  }
  const auto units = static_cast<__int128>(digits.units);
  return Numeric::of(is_negative ? -units : units, static_cast<int>(scale));
}

std::string text_of(const Numeric& value) {
  // Enough for the sign, 39 digits, the point and a leading zero.
  char buffer[48];
  char* const end = buffer + sizeof buffer;
  char* at = end;
  Unsigned units = value.units() < 0 ? -static_cast<Unsigned>(value.units()) : static_cast<Unsigned>(value.units());
  int64_t to_point = value.scale;
  const auto put = [&](unsigned digit) {
    *--at = static_cast<char>('0' + digit);
    if (--to_point == 0) *--at = '.';
  };
  for (; units > UINT64_MAX; units /= 10) put(static_cast<unsigned>(units % 10));
  for (auto word = static_cast<uint64_t>(units); word != 0; word /= 10) put(static_cast<unsigned>(word % 10));
  while (to_point > 0) put(0);
  if (at == end || *at == '.') *--at = '0';
  if (value.high < 0) *--at = '-';
  return {at, end};
}

double to_double(const Numeric& value) {
  constexpr int64_t kExactUnits = int64_t{1} << 53;
  constexpr int kExactPower = 22;  // 10^22 is the last power of ten that a double holds exactly
  const __int128 units = value.units();
  if (units < kExactUnits && units > -kExactUnits && value.scale <= kExactPower) {
    return static_cast<double>(static_cast<int64_t>(units)) / static_cast<double>(power_of_ten(static_cast<int>(value.scale)));
  }
  const std::string text = text_of(value);
  double result = 0;
  std::from_chars(text.data(), text.data() + text.size(), result);
  return result;
}

std::optional<Numeric> from_double(double value) {
  if (!std::isfinite(value)) return std::nullopt;
  constexpr int kSignificantDigits = 15;
  char buffer[64];
  const auto [end, error] = std::to_chars(buffer, buffer + sizeof buffer, value, std::chars_format::general, kSignificantDigits);
  if (const auto exact = parse_numeric({buffer, end}); exact || std::fabs(value) >= 1) return exact;
  const auto fixed = std::to_chars(buffer, buffer + sizeof buffer, value, std::chars_format::fixed, kNumericScaleMax);
  const auto rounded = parse_numeric({buffer, fixed.ptr});
  return rounded ? std::optional(trim_scale(*rounded)) : rounded;
}

}  // namespace weir::columnar
