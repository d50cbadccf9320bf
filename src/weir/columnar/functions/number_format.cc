// to_char for numbers, and to_number.
#include <algorithm>
#include <cmath>

#include <fmt/core.h>
#include <optional>

#include "weir/base/text.h"
#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/functions/number_pattern.h"
#include "weir/columnar/power_of_ten.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

constexpr int kRomanWidth = 15;

std::string roman_numeral(double value) {
  constexpr struct {
    int value;
    std::string_view letters;
  } kLetters[] = {{1000, "M"}, {900, "CM"}, {500, "D"}, {400, "CD"}, {100, "C"}, {90, "XC"}, {50, "L"},
                  {40, "XL"},  {10, "X"},   {9, "IX"},  {5, "V"},    {4, "IV"},  {1, "I"}};
  constexpr int kRomanMax = 3999;
  const double rounded = std::nearbyint(value);
  std::string roman;
  if (rounded >= 1 && rounded <= kRomanMax) {
    int rest = static_cast<int>(rounded);
    for (const auto& [size, letters] : kLetters) {
      for (; rest >= size; rest -= size) roman += letters;
    }
  } else {
    roman.assign(kRomanWidth, '#');
  }
  return roman;
}

void write_roman(const NumberPattern& pattern, double value, std::string& out) {
  using Piece = NumberPattern::Kind;
  const std::string roman = fmt::format("{:>{}}", roman_numeral(value), pattern.is_padded ? kRomanWidth : 1);
  if (!handles_edge_cases()) {
    out += pattern.is_lowercase_roman ? ascii_lower(roman) : roman;
    return;
  }
  for (const auto& [kind, text] : pattern.nodes) {
    const bool is_blank = kind == Piece::kGroup || kind == Piece::kMinus || kind == Piece::kPlus;
    if (kind == Piece::kCurrency || (is_blank && pattern.is_padded)) out += ' ';
    if (kind == Piece::kRoman) out += ascii_lower(roman);
    out += kind == Piece::kRomanUpper ? roman : text;
  }
}

// Rounds or pads to `places` fractional digits. The text may have more digits than a numeric.
std::string fixed_point_text(const Numeric& value, int places) {
  if (places <= value.scale) return text_of(round_to(value, places).value_or(value));
  return text_of(value) + (value.scale == 0 ? "." : "") + std::string(static_cast<size_t>(places - value.scale), '0');
}

void write_scientific(const NumberPattern& pattern, const Numeric& value, std::string& out) {
  int magnitude = 0;
  for (__int128 rest = value.units() / 10; rest != 0; rest /= 10) ++magnitude;
  out += fmt::format("{}{}e{:+03}", value.units() < 0 ? "" : " ",
                     fixed_point_text(Numeric::of(value.units(), magnitude), pattern.after_point),
                     value.units() == 0 ? 0 : magnitude - value.scale);
}

void write_scientific(const NumberPattern& pattern, double value, std::string& out) {
  if (std::isfinite(value) || !handles_edge_cases()) {
    out += fmt::format("{: .{}e}", value, pattern.after_point);
  } else {
    out += fmt::format(" {0:#<{1}}.{0:#<{2}}####", "", pattern.before_point, pattern.after_point);
  }
}

void write_exact_number(const NumberPattern& pattern, const Numeric& value, std::string& out) {
  if (pattern.is_roman) return write_roman(pattern, to_double(round_to(value, 0).value_or(value)), out);
  if (pattern.has_exponent) return write_scientific(pattern, value, out);
  std::string digits = fixed_point_text(value, pattern.after_point + pattern.decimal_shift);
  const bool is_negative = digits.starts_with('-');
  if (is_negative) digits.erase(0, 1);
  if (pattern.decimal_shift > 0) {  // the pattern has no point
    std::erase(digits, '.');
    digits.erase(0, std::min(digits.find_first_not_of('0'), digits.size() - 1));
  }
  write_number(pattern, is_negative, digits, out);
}

std::string float_digits(double value, int places) {
  if (!std::isfinite(value) && handles_edge_cases()) return std::isnan(value) ? "NaN" : "Infinity";
  return fmt::format("{:.{}f}", std::fabs(value), places);
}

// Caches the parsed pattern across rows.
class CachedNumberPattern {
 public:
  // Returns null and fails the row if the pattern is invalid.
  const NumberPattern* of(std::string_view text, Row& row) {
    if (text != text_) {
      text_ = text;
      pattern_ = read_number_pattern(text);
    }
    if (pattern_.error.empty()) return &pattern_;
    row.fail(SqlState::kSyntaxError, pattern_.error);
    return nullptr;
  }

 private:
  std::string text_;
  NumberPattern pattern_;  // initially that of the empty text
};

struct NumericToChar {
  void operator()(Numeric value, std::string_view text, std::string& out, Row& row) {
    const NumberPattern* const pattern = known.of(text, row);
    if (pattern == nullptr) return;
    if (handles_edge_cases()) return write_exact_number(*pattern, value, out);
    if (pattern->is_roman) return write_roman(*pattern, to_double(value), out);
    if (pattern->has_exponent) return write_scientific(*pattern, to_double(value), out);
    auto shown = pattern->decimal_shift > 0 ? multiply(value, power_of_shift(pattern->decimal_shift)) : NumericResult(value);
    if (shown) shown = round_to(*shown, pattern->after_point);
    if (!shown) return row.fail(SqlState::kNumericValueOutOfRange, "value overflows numeric format");
    const std::string digits = text_of(*shown);
    const bool is_negative = digits.starts_with('-');
    write_number(*pattern, is_negative, std::string_view(digits).substr(is_negative ? 1 : 0), out);
  }
  static Numeric power_of_shift(int digits) {
    return Numeric::of(static_cast<__int128>(detail::power_of_ten(std::min(digits, kNumericDigitsMax - 1))));
  }

  CachedNumberPattern known;
};

template <typename T>
struct IntegerToChar {
  void operator()(T value, std::string_view text, std::string& out, Row& row) {
    const NumberPattern* const pattern = known.of(text, row);
    if (pattern == nullptr) return;
    // PostgreSQL rounds the mantissa of an integer like a float8, and that of a bigint like a numeric.
    if (pattern->has_exponent && sizeof(T) == sizeof(int32_t)) return write_scientific(*pattern, static_cast<double>(value), out);
    write_exact_number(*pattern, Numeric::of(value), out);
  }
  CachedNumberPattern known;
};

// A float8 is printed with at most 15 significant digits, and a real with 6.
template <int significant_digits>
struct FloatToChar {
  void operator()(double value, std::string_view text, std::string& out, Row& row) {
    const NumberPattern* const known_pattern = known.of(text, row);
    if (known_pattern == nullptr) return;
    NumberPattern pattern = *known_pattern;
    if (pattern.is_roman) return write_roman(pattern, value, out);
    if (pattern.has_exponent) return write_scientific(pattern, value, out);
    if (pattern.decimal_shift > 0) value *= std::pow(10, pattern.decimal_shift);
    const int whole = static_cast<int>(float_digits(value, 0).size());
    pattern.after_point = std::clamp(significant_digits - whole, 0, pattern.after_point);
    const bool is_negative = std::signbit(value) && !(std::isnan(value) && handles_edge_cases());
    write_number(pattern, is_negative, float_digits(value, pattern.after_point), out);
  }
  CachedNumberPattern known;
};

struct ToNumber {
  std::optional<Numeric> operator()(std::string_view text, std::string_view pattern_text, Row& row) {
    const NumberPattern* const pattern = known.of(pattern_text, row);
    if (pattern == nullptr || pattern_text.empty()) return std::nullopt;
    const auto reject = [&row](SqlState state, std::string reason) {
      row.fail(state, std::move(reason));
      return std::optional<Numeric>();
    };
    if (pattern->has_exponent || (pattern->is_roman && !text.empty()))
      return reject(SqlState::kFeatureNotSupported,
                    fmt::format("\"{}\" not supported for input", pattern->has_exponent ? "EEEE" : "RN"));
    PatternDigits digits = read_pattern_digits(*pattern, text);
    if (digits.whole.empty() && digits.fraction.empty())
      return reject(SqlState::kInvalidTextRepresentation, fmt::format("invalid input syntax for type numeric: \"{}\"", text));
    digits.whole.erase(0, digits.whole.find_first_not_of('0'));
    if (std::ssize(digits.whole) > pattern->before_point)
      return reject(SqlState::kNumericValueOutOfRange, "numeric field overflow");
    const std::optional<Numeric> value =
        parse_numeric(fmt::format("{}0{}.{}", digits.is_negative ? "-" : "", digits.whole, digits.fraction));
    if (!value || pattern->decimal_shift > kNumericScaleMax)
      return reject(SqlState::kNumericValueOutOfRange, "value overflows numeric format");
    if (pattern->decimal_shift == 0) return value;
    constexpr int kShiftedScale = 16;  // that of a power of ten in PostgreSQL
    const Numeric shifted = Numeric::of(value->units(), pattern->decimal_shift);
    return round_to(shifted, std::max(kShiftedScale, pattern->decimal_shift)).value_or(shifted);
  }
  CachedNumberPattern known;
};

constexpr Function kNumberFormats[] = {
    {"to_number", {kText, kText}, kNumeric, each_with<ToNumber>},
    {"to_char", {kInteger, kText}, kText, each_with<IntegerToChar<int32_t>>},
    {"to_char", {kBigint, kText}, kText, each_with<IntegerToChar<int64_t>>},
    {"to_char", {kNumeric, kText}, kText, each_with<NumericToChar>},
    {"to_char", {kFloat4, kText}, kText, each_with<FloatToChar<6>>},
    {"to_char", {kFloat8, kText}, kText, each_with<FloatToChar<15>>},
};

}  // namespace

std::span<const Function> number_format_functions() { return kNumberFormats; }

}  // namespace weir::columnar
