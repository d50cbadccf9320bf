// Reads a number from text with a template pattern, for to_number.
#include <algorithm>
#include <bit>
#include <utility>

#include "weir/columnar/functions/number_pattern.h"

namespace weir::columnar {
namespace {

class PatternDigitReader {
 public:
  PatternDigitReader(const NumberPattern& pattern, std::string_view text) : pattern_(pattern), rest_(text) {}

  PatternDigits read() {
    for (const NumberPattern::FormatNode& node : pattern_.nodes) read_node(node);
    return std::move(digits_);
  }

 private:
  void read_node(const NumberPattern::FormatNode& node) {
    using enum NumberPattern::Kind;
    switch (node.kind) {
      case kDigit:
      case kZero: return read_place(true);
      case kPoint: return read_place(false);
      case kGroup:
        if (pattern_.is_padded) take(',');
        return;
      case kCurrency: return skip_symbol();
      case kMinus: return read_sign_place("-");
      case kPlus: return read_sign_place("+");
      case kSign: return read_sign_place("+-");
      case kOrdinal:
      case kOrdinalUpper:
        if (pattern_.has_point) return;
        skip_symbol();
        return skip_symbol();
      case kRoman:
      case kRomanUpper:
      case kText:
        for (const char byte : node.text) {
          if (leading_ones(byte) != 1) skip_character();
        }
    }
  }

  void read_place(bool may_have_sign) {
    take(' ');
    if (may_have_sign && !has_sign_ && !has_digits()) take_sign(pattern_.is_bracketed ? "+-<" : "+-");
    if (rest_.empty()) return;
    const char next = rest_[0];
    const bool is_figure = next >= '0' && next <= '9';
    const bool is_point = next == '.' && pattern_.has_point && !is_in_fraction_;
    const bool is_excess = is_figure && is_in_fraction_ && std::ssize(digits_.fraction) == pattern_.after_point;
    if (is_figure && !is_excess) (is_in_fraction_ ? digits_.fraction : digits_.whole) += next;
    if (is_point) is_in_fraction_ = true;
    const bool may_end_with_sign = !has_sign_ && has_digits() && !is_excess;
    const bool matches = is_figure || is_point;
    if (may_end_with_sign && !matches && (pattern_.has_minus || pattern_.has_plus) && take_sign("+-")) return;
    rest_.remove_prefix(1);
    if (may_end_with_sign && matches && pattern_.sign != NumberPattern::SignPosition::kNone) take_sign("+-");
  }

  void read_sign_place(std::string_view signs) {
    if (!take_sign(signs)) skip_symbol();
  }

  bool take_sign(std::string_view signs) {
    if (rest_.empty() || !signs.contains(rest_[0])) return false;
    has_sign_ = true;
    digits_.is_negative = rest_[0] != '+';
    rest_.remove_prefix(1);
    return true;
  }

  void take(char expected) {
    if (rest_.starts_with(expected)) rest_.remove_prefix(1);
  }
  // Skips a character that cannot be part of a number.
  void skip_symbol() {
    if (rest_.substr(0, 1).find_first_of("0123456789.,+-") == std::string_view::npos) skip_character();
  }
  void skip_character() {
    if (!rest_.empty()) rest_.remove_prefix(std::clamp<size_t>(leading_ones(rest_[0]), 1, rest_.size()));
  }

  // In UTF-8: 0 for ASCII, 1 for a continuation byte, and otherwise the length of the character.
  static size_t leading_ones(char byte) { return static_cast<size_t>(std::countl_one(static_cast<unsigned char>(byte))); }
  bool has_digits() const { return !digits_.whole.empty() || !digits_.fraction.empty(); }

  const NumberPattern& pattern_;
  std::string_view rest_;
  PatternDigits digits_;
  bool has_sign_ = false;
  bool is_in_fraction_ = false;
};

}  // namespace

PatternDigits read_pattern_digits(const NumberPattern& pattern, std::string_view text) {
  return PatternDigitReader(pattern, text).read();
}

}  // namespace weir::columnar
