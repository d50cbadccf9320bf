#include "weir/columnar/functions/number_pattern.h"

#include <algorithm>
#include <optional>

#include "weir/base/text.h"
#include "weir/columnar/functions/characters.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {

namespace {

using Kind = NumberPattern::Kind;
using SignPosition = NumberPattern::SignPosition;

// The keywords of a pattern. In the table, a keyword precedes any keyword that is its prefix.
enum class Word : uint8_t { kPiece, kNothing, kFill, kSignWord, kBracket, kRoman, kShift, kExponent };
struct PatternWord {
  std::string_view name;
  Word word;
  Kind kind = Kind::kText;
};
constexpr PatternWord kWords[] = {
    {",", Word::kPiece, Kind::kGroup},
    {".", Word::kPiece, Kind::kPoint},
    {"0", Word::kPiece, Kind::kZero},
    {"9", Word::kPiece, Kind::kDigit},
    {"EEEE", Word::kExponent},
    {"FM", Word::kFill},
    {"B", Word::kNothing},
    {"C", Word::kNothing},
    {"D", Word::kPiece, Kind::kPoint},
    {"G", Word::kPiece, Kind::kGroup},
    {"L", Word::kPiece, Kind::kCurrency},
    {"MI", Word::kPiece, Kind::kMinus},
    {"PL", Word::kPiece, Kind::kPlus},
    {"PR", Word::kBracket},
    {"RN", Word::kRoman},
    {"SG", Word::kPiece, Kind::kSign},
    {"SP", Word::kNothing},
    {"S", Word::kSignWord},
    {"TH", Word::kPiece, Kind::kOrdinal},
    {"V", Word::kShift},
};

bool begins_with_word(std::string_view text, std::string_view word) {
  text = text.substr(0, word.size());
  return equals_ignore_case(text, word) && (text == word || text == ascii_lower(word) || !handles_edge_cases());
}

void add_digit_place(NumberPattern& pattern, bool is_zero) {
  if (pattern.is_bracketed) pattern.error = is_zero ? "\"0\" must be ahead of \"PR\"" : "\"9\" must be ahead of \"PR\"";
  if (pattern.decimal_shift > 0 && !is_zero) {
    ++pattern.decimal_shift;
    return;
  }
  if (is_zero && pattern.first_zero == 0 && !pattern.has_point) pattern.first_zero = pattern.before_point + 1;
  ++(pattern.has_point ? pattern.after_point : pattern.before_point);
  if (is_zero) pattern.last_zero = pattern.before_point + pattern.after_point;
}

void add_sign(NumberPattern& pattern) {
  if (pattern.sign != SignPosition::kNone) pattern.error = "cannot use \"S\" twice";
  if (pattern.has_minus || pattern.has_plus || pattern.is_bracketed)
    pattern.error = "cannot use \"S\" and \"PL\"/\"MI\"/\"SG\"/\"PR\" together";
  pattern.sign = pattern.has_point ? SignPosition::kAfter : SignPosition::kBefore;
  pattern.digits_before_sign = pattern.before_point;
}

void add_piece(NumberPattern& pattern, Kind kind, bool is_uppercase) {
  if (kind == Kind::kDigit || kind == Kind::kZero) add_digit_place(pattern, kind == Kind::kZero);
  if (kind == Kind::kPoint) {
    if (pattern.has_point) pattern.error = "multiple decimal points";
    if (pattern.decimal_shift > 0) pattern.error = "cannot use \"V\" and decimal point together";
    pattern.has_point = true;
  }
  const bool is_sign = kind == Kind::kMinus || kind == Kind::kPlus || kind == Kind::kSign;
  if (is_sign && pattern.sign != SignPosition::kNone) pattern.error = "cannot use \"S\" and \"PL\"/\"MI\"/\"SG\"/\"PR\" together";
  pattern.has_minus = pattern.has_minus || kind == Kind::kMinus || kind == Kind::kSign;
  pattern.has_plus = pattern.has_plus || kind == Kind::kPlus || kind == Kind::kSign;
  pattern.nodes.push_back({kind == Kind::kOrdinal && is_uppercase ? Kind::kOrdinalUpper : kind, {}});
}

void add_word(NumberPattern& pattern, const PatternWord& word, bool is_uppercase) {
  if (pattern.has_exponent) pattern.error = "\"EEEE\" must be the last pattern used";
  switch (word.word) {
    case Word::kPiece: return add_piece(pattern, word.kind, is_uppercase);
    case Word::kNothing: return;
    case Word::kFill: pattern.is_padded = false; return;
    case Word::kSignWord: return add_sign(pattern);
    case Word::kBracket:
      if (pattern.sign != SignPosition::kNone || pattern.has_plus || pattern.has_minus)
        pattern.error = "cannot use \"PR\" and \"S\"/\"PL\"/\"MI\"/\"SG\" together";
      pattern.is_bracketed = true;
      return;
    case Word::kRoman:
      pattern.is_roman = true;
      pattern.is_lowercase_roman = !is_uppercase;
      pattern.nodes.push_back({is_uppercase ? Kind::kRomanUpper : Kind::kRoman, {}});
      return;
    case Word::kShift:
      if (pattern.has_point) pattern.error = "cannot use \"V\" and decimal point together";
      pattern.decimal_shift = 1;  // one more than the digits after V
      return;
    case Word::kExponent: pattern.has_exponent = true; return;
  }
}

// Writes a number digit by digit and places its sign. `digits` may have fewer integer digits than the pattern.
class NumberWriter {
 public:
  NumberWriter(const NumberPattern& pattern, bool is_negative, std::string digits, std::string& out)
      : pattern_(pattern), is_negative_(is_negative), digits_(std::move(digits)), out_(out), sign_(pattern.sign) {
    const size_t point = std::min(digits_.find('.'), digits_.size());
    missing_ = std::max(0, pattern.before_point - static_cast<int>(point));
    if (static_cast<int>(point) > pattern.before_point) {  // overflow
      digits_.assign(static_cast<size_t>(pattern.before_point + pattern.after_point) + 1, '#');
      digits_[static_cast<size_t>(pattern.before_point)] = '.';
    }
    is_bracketed_ = pattern.is_bracketed && (is_negative || pattern.is_padded);
    if (pattern.has_plus || pattern.has_minus) {
      is_sign_written_ = !(pattern.has_plus && !pattern.has_minus);
    } else {
      is_sign_written_ = !is_negative && !pattern.is_padded && sign_ == SignPosition::kNone;
      if (sign_ == SignPosition::kBefore && pattern.before_point == pattern.digits_before_sign) sign_ = SignPosition::kAfter;
    }
    places_ = pattern.after_point + pattern.before_point - 1;
    if (!pattern.is_padded && pattern.has_point) last_relevant_ = find_last_relevant();
    if (!is_sign_written_ && missing_ == 0) ++places_;
  }

  void write() {
    for (const NumberPattern::FormatNode& node : pattern_.nodes) write_node(node);
  }

 private:
  bool has_zero() const { return pattern_.first_zero > 0; }
  int zero_from() const { return pattern_.first_zero - 1; }
  // The last digit that FM keeps. Trailing fractional zeros are dropped unless the pattern has a 0 there.
  std::optional<size_t> find_last_relevant() const {
    const size_t point = digits_.find('.');
    if (point == std::string::npos) return std::nullopt;
    size_t last = digits_.find_last_not_of('0');
    if (pattern_.last_zero > missing_) {
      last = std::max(last, std::min(digits_.size() - 1, static_cast<size_t>(pattern_.last_zero - missing_)));
    }
    return last;
  }
  bool ends_at_point() const { return last_relevant_ && digits_[*last_relevant_] == '.'; }
  // The leading zero of 0.5 is printed as a space.
  bool is_at_leading_zero() const { return !has_zero() && next_ == 0 && digits_[0] == '0' && pattern_.after_point != 0; }

  void fill(char c) {
    if (pattern_.is_padded) out_ += c;
  }

  void write_node(const NumberPattern::FormatNode& node) {
    switch (node.kind) {
      case Kind::kDigit:
      case Kind::kZero:
      case Kind::kPoint: return write_place(node.kind == Kind::kZero);
      case Kind::kGroup: return is_in_number_ ? out_.push_back(',') : fill(' ');
      case Kind::kCurrency: out_ += ' '; return;
      case Kind::kMinus: return is_negative_ ? out_.push_back('-') : fill(' ');
      case Kind::kPlus: return is_negative_ ? fill(' ') : out_.push_back('+');
      case Kind::kSign: out_ += is_negative_ ? '-' : '+'; return;
      case Kind::kOrdinal:
      case Kind::kOrdinalUpper: return write_ordinal(node.kind == Kind::kOrdinalUpper);
      case Kind::kRoman:
      case Kind::kRomanUpper:
      case Kind::kText: out_ += node.text; return;
    }
  }

  void write_ordinal(bool is_uppercase) {
    if (digits_[0] == '#' || is_negative_ || pattern_.has_point) return;
    const char last = digits_.back();
    if ((last < '0' || last > '9') && handles_edge_cases()) return;
    const bool is_teen = digits_.size() > 1 && digits_[digits_.size() - 2] == '1';
    const std::string_view small = is_teen || last > '3' || last == '0' ? "th" : last == '1' ? "st" : last == '2' ? "nd" : "rd";
    for (const char c : small) out_ += is_uppercase ? ascii_upper(c) : c;
  }

  void write_sign() {
    const bool has_begun = place_ >= missing_ || (has_zero() && zero_from() == place_);
    if (is_sign_written_ || !has_begun || (is_at_leading_zero() && !ends_at_point())) return;
    if (sign_ == SignPosition::kAfter) return;
    if (sign_ == SignPosition::kBefore)
      out_ += is_negative_ ? '-' : '+';
    else if (is_bracketed_)
      out_ += is_negative_ ? '<' : ' ';
    else if (is_negative_)
      out_ += '-';
    else
      fill(' ');
    is_sign_written_ = true;
  }

  void write_digit(bool is_zero) {
    const char digit = next_ < digits_.size() ? digits_[next_] : '\0';
    if (digit == '.') {
      out_ += '.';
    } else if (last_relevant_ && next_ > *last_relevant_ && !is_zero) {
      // FM drops this trailing zero.
    } else if (is_at_leading_zero()) {
      if (pattern_.is_padded)
        out_ += ' ';
      else if (ends_at_point())
        out_ += '0';
    } else if (digit != '\0') {
      out_ += digit;
      is_in_number_ = true;
    }
    if (next_ < digits_.size()) ++next_;
  }

  void write_place(bool is_zero) {
    is_in_number_ = false;
    write_sign();
    const bool has_zeros_here = has_zero() && zero_from() <= place_;
    if (place_ < missing_ && !has_zeros_here) {
      fill(' ');
    } else if (place_ < missing_) {
      out_ += '0';
      is_in_number_ = true;
    } else {
      write_digit(is_zero);
    }
    int end = places_ + (missing_ > 0 ? 1 : 0) + (pattern_.has_point ? 1 : 0);
    if (last_relevant_ && *last_relevant_ == next_) end = place_;
    if (place_ + 1 == end) {
      if (is_sign_written_ && is_bracketed_)
        out_ += is_negative_ ? '>' : ' ';
      else if (sign_ == SignPosition::kAfter)
        out_ += is_negative_ ? '-' : '+';
    }
    ++place_;
  }

  const NumberPattern& pattern_;
  bool is_negative_;
  std::string digits_;
  std::string& out_;
  SignPosition sign_;
  bool is_bracketed_ = false;
  bool is_sign_written_ = false;
  bool is_in_number_ = false;
  int missing_ = 0;  // unused positions before the first digit
  int places_ = 0;
  int place_ = 0;
  size_t next_ = 0;  // index into digits_
  std::optional<size_t> last_relevant_;
};

}  // namespace

NumberPattern read_number_pattern(std::string_view rest) {
  NumberPattern pattern;
  while (!rest.empty()) {
    const auto* const word =
        std::ranges::find_if(kWords, [&](const PatternWord& one) { return begins_with_word(rest, one.name); });
    if (word == std::end(kWords)) {
      pattern.nodes.push_back({Kind::kText, take_pattern_literal(rest)});
      continue;
    }
    add_word(pattern, *word, rest[0] < 'a');
    rest.remove_prefix(word->name.size());
  }
  if (pattern.decimal_shift > 0) --pattern.decimal_shift;
  pattern.before_point += pattern.decimal_shift;
  return pattern;
}

void write_number(const NumberPattern& pattern, bool is_negative, std::string_view digits, std::string& out) {
  NumberWriter(pattern, is_negative, std::string(digits), out).write();
}

}  // namespace weir::columnar
