// to_char for numbers.
#include <algorithm>
#include <cmath>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/functions/number_pattern.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

constexpr int kRomanWidth = 15;

void write_roman(const NumberPattern& pattern, double value, std::string& out) {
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
  if (pattern.is_lowercase_roman) roman = ascii_lower(roman);
  out += pattern.is_padded ? fmt::format("{:>{}}", roman, kRomanWidth) : roman;
}

// Caches the parsed pattern across rows.
class CachedNumberPattern {
 public:
  // Returns null and fails the row if the pattern is invalid.
  const NumberPattern* of(std::string_view text, Row& row) {
    if (!is_known_ || text != text_) {
      text_ = text;
      pattern_ = read_number_pattern(text);
      is_known_ = true;
    }
    if (pattern_.error.empty()) return &pattern_;
    row.fail(SqlState::kSyntaxError, pattern_.error);
    return nullptr;
  }

 private:
  std::string text_;
  NumberPattern pattern_;
  bool is_known_ = false;
};

struct NumericToChar {
  void operator()(Numeric value, std::string_view text, std::string& out, Row& row) {
    const NumberPattern* const pattern = known.of(text, row);
    if (pattern == nullptr) return;
    if (pattern->is_roman) return write_roman(*pattern, to_double(value), out);
    if (pattern->has_exponent) {
      out += fmt::format("{: .{}e}", to_double(value), pattern->after_point);
      return;
    }
    auto shown = pattern->decimal_shift > 0 ? multiply(value, power_of_shift(pattern->decimal_shift)) : NumericResult(value);
    if (shown) shown = round_to(*shown, pattern->after_point);
    if (!shown) return row.fail(SqlState::kNumericValueOutOfRange, "value overflows numeric format");
    const std::string digits = text_of(*shown);
    const bool is_negative = digits.starts_with('-');
    write_number(*pattern, is_negative, std::string_view(digits).substr(is_negative ? 1 : 0), out);
  }
  static Numeric power_of_shift(int digits) {
    Numeric power = Numeric::of(1);
    for (int i = 0; i < std::min(digits, kNumericDigitsMax - 1); ++i) power = Numeric::of(power.units() * 10);
    return power;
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
    if (pattern.has_exponent) {
      out += fmt::format("{: .{}e}", value, pattern.after_point);
      return;
    }
    if (pattern.decimal_shift > 0) value *= std::pow(10, pattern.decimal_shift);
    const int whole = static_cast<int>(fmt::format("{:.0f}", std::fabs(value)).size());
    pattern.after_point = std::clamp(significant_digits - whole, 0, pattern.after_point);
    const std::string digits = fmt::format("{:.{}f}", std::fabs(value), pattern.after_point);
    write_number(pattern, std::signbit(value), digits, out);
  }
  CachedNumberPattern known;
};

constexpr Function kNumberFormats[] = {
    {"to_char", {kNumeric, kText}, kText, each_with<NumericToChar>},
    {"to_char", {kFloat4, kText}, kText, each_with<FloatToChar<6>>},
    {"to_char", {kFloat8, kText}, kText, each_with<FloatToChar<15>>},
};

}  // namespace

std::span<const Function> number_format_functions() { return kNumberFormats; }

}  // namespace weir::columnar
