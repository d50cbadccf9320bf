// Template patterns of to_char and to_number, such as '9,999.99', 'FM0000' and 'S99'. A pattern is parsed once and applied to
// each row.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace weir::columnar {

struct NumberPattern {
  enum class Kind : uint8_t {
    kDigit,         // 9
    kZero,          // 0
    kPoint,         // . and D
    kGroup,         // , and G
    kCurrency,      // L
    kMinus,         // MI
    kPlus,          // PL
    kSign,          // SG
    kOrdinal,       // th
    kOrdinalUpper,  // TH
    kRoman,         // rn
    kRomanUpper,    // RN
    kText,
  };
  enum class SignPosition : uint8_t { kNone, kBefore, kAfter };  // the position of S

  struct FormatNode {
    Kind kind = Kind::kText;
    std::string text;
  };
  std::vector<FormatNode> nodes;
  int before_point = 0;  // digit positions
  int after_point = 0;
  int first_zero = 0;  // the first zero-padded position before the point, from 1; 0 if none
  int last_zero = 0;
  int decimal_shift = 0;  // V: the value is multiplied by 10^decimal_shift
  int digits_before_sign = 0;
  bool has_point = false;
  bool is_padded = true;  // false with FM
  bool has_minus = false;
  bool has_plus = false;
  bool is_bracketed = false;  // PR
  bool is_roman = false;
  bool is_lowercase_roman = false;
  bool has_exponent = false;  // EEEE
  SignPosition sign = SignPosition::kNone;
  std::string error;  // empty if the pattern is valid
};

NumberPattern read_number_pattern(std::string_view text);
// `digits` is the absolute value, rounded to `after_point` places: "12.50".
void write_number(const NumberPattern& pattern, bool is_negative, std::string_view digits, std::string& out);

// The digits that to_number reads from a text.
struct PatternDigits {
  bool is_negative = false;
  std::string whole;
  std::string fraction;
};

// As in PostgreSQL, each position of the pattern consumes a character even if it does not match, and the rest is ignored.
PatternDigits read_pattern_digits(const NumberPattern& pattern, std::string_view text);

}  // namespace weir::columnar
