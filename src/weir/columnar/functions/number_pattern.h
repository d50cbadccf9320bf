// The patterns of to_char for numbers: '9,999.99', 'FM0000', 'S99'. Read once, written for each row.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace weir::columnar {

struct NumberPattern {
  enum class Kind : uint8_t {
    kDigit,      // 9
    kZero,       // 0
    kPoint,      // . and D
    kGroup,      // , and G
    kCurrency,   // L
    kMinus,      // MI
    kPlus,       // PL
    kSign,       // SG
    kOrdinal,    // th
    kOrdinalUp,  // TH
    kText,
  };
  enum class SignPlace : uint8_t { kNone, kBefore, kAfter };  // of S

  struct Piece {
    Kind kind = Kind::kText;
    std::string text;
  };
  std::vector<Piece> pieces;
  int before_point = 0;  // places for digits
  int after_point = 0;
  int first_zero = 0;  // the place before the point from which on zeros are written, from 1; 0: nowhere
  int last_zero = 0;
  int shifted = 0;  // V: digits that the number is moved up
  int digits_before_sign = 0;
  bool has_point = false;
  bool is_padded = true;  // without FM
  bool has_minus = false;
  bool has_plus = false;
  bool is_bracketed = false;  // PR
  bool is_roman = false;
  bool is_lowercase_roman = false;
  bool has_exponent = false;  // EEEE
  SignPlace sign = SignPlace::kNone;
  std::string error;  // why it is no pattern
};

NumberPattern read_number_pattern(std::string_view text);
// `digits` is the number without its sign, rounded to `after_point` places: "12.50".
void write_number(const NumberPattern& pattern, bool is_negative, std::string_view digits, std::string& out);

}  // namespace weir::columnar
