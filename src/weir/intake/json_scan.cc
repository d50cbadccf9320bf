#include "weir/intake/json_scan.h"

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/codec/json.h"
#include "weir/http/text.h"

namespace weir::intake {
namespace {

bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool is_hex_digit(char c) { return is_digit(c) || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F'); }

// Scans one value. Each function returns false on an error; `expected_` then describes what should be at `at_`.
class JsonScanner {
 public:
  JsonScanner(std::string_view text, std::vector<RawMember>* members) : text_(text), members_(members) {}

  Result<void> walk() {
    if (value(0) && at_ == text_.size()) return {};
    if (expected_.empty()) expected_ = "the end of the input";
    const std::string found = at_ >= text_.size() ? "the end of the input" : codec::json_string(shown());
    return fail(ErrorCode::kInvalidArgument, fmt::format("expected {} at byte {}, found {}", expected_, at_ + 1, found));
  }

  // After a failed scan: whether the input ended inside the value.
  bool is_truncated() const { return at_ >= text_.size(); }

 private:
  bool value(int depth) {
    if (depth > kDepthMax) return expected("at most 200 levels of nesting");
    switch (here()) {
      case '{': return object(depth);
      case '[': return array(depth);
      case '"': return string();
      case 't': return word("true");
      case 'f': return word("false");
      case 'n': return word("null");
      default: return number();
    }
  }

  bool object(int depth) {
    ++at_;
    skip_space();
    if (take('}')) return true;
    for (;;) {
      const size_t name_at = at_;
      if (here() != '"') return expected("a quoted field name");
      if (!string()) return false;
      const std::string_view name = text_.substr(name_at, at_ - name_at);
      skip_space();
      if (!take(':')) return expected("\":\"");
      skip_space();
      const size_t value_at = at_;
      if (!value(depth + 1)) return false;
      if (depth == 0 && members_ != nullptr) members_->push_back({name, text_.substr(value_at, at_ - value_at)});
      skip_space();
      if (take('}')) return true;
      if (!take(',')) return expected("\",\" or \"}\"");
      skip_space();
    }
  }

  bool array(int depth) {
    ++at_;
    skip_space();
    if (take(']')) return true;
    for (;;) {
      if (!value(depth + 1)) return false;
      skip_space();
      if (take(']')) return true;
      if (!take(',')) return expected("\",\" or \"]\"");
      skip_space();
    }
  }

  bool string() {
    ++at_;
    while (at_ < text_.size()) {
      const char c = text_[at_];
      if (c == '"') return ++at_, true;
      if (c == '\\') {
        if (!escape()) return false;
      } else if (static_cast<uint8_t>(c) < 0x20) {
        return expected("an escape sequence instead of a control character");
      } else if (static_cast<uint8_t>(c) < 0x80) {
        ++at_;
      } else {
        const size_t bytes = http::utf8_bytes(text_.substr(at_));
        if (bytes == 0) return expected("valid UTF-8");
        at_ += bytes;
      }
    }
    return expected("a closing quote");
  }

  bool escape() {
    ++at_;
    if (here() != 'u') {
      if (at_ >= text_.size() || !std::string_view("\"\\/bfnrt").contains(here())) return expected("a valid escape sequence");
      ++at_;
      return true;
    }
    ++at_;
    const int unit = four_digits();
    if (unit < 0) return expected("four hexadecimal digits");
    if (unit < 0xd800 || unit > 0xdfff) return true;
    if (unit < 0xdc00 && take('\\') && take('u')) {
      const int second = four_digits();
      if (second >= 0xdc00 && second <= 0xdfff) return true;
    }
    return expected("a complete surrogate pair");
  }

  // Returns -1 unless four hexadecimal digits follow.
  int four_digits() {
    int value = 0;
    for (int i = 0; i < 4; ++i, ++at_) {
      const char c = here();
      if (!is_hex_digit(c)) return -1;
      value = value * 16 + (is_digit(c) ? c - '0' : (c | 0x20) - 'a' + 10);
    }
    return value;
  }

  bool number() {
    const size_t begin = at_;
    take('-');
    if (!take('0') && !digits()) return at_ == begin ? expected("a value") : expected("a digit");
    if (take('.') && !digits()) return expected("a digit");
    if (here() != 'e' && here() != 'E') return true;
    ++at_;
    if (!take('+')) take('-');
    return digits() || expected("a digit");
  }

  bool digits() {
    const size_t begin = at_;
    while (is_digit(here())) ++at_;
    return at_ > begin;
  }

  bool word(std::string_view word) {
    if (!text_.substr(at_).starts_with(word)) return expected("a value");
    at_ += word.size();
    return true;
  }

  char here() const { return at_ < text_.size() ? text_[at_] : '\0'; }
  bool take(char c) {
    if (here() != c) return false;
    ++at_;
    return true;
  }
  void skip_space() {
    for (char c = here(); c == ' ' || c == '\t' || c == '\r' || c == '\n'; c = here()) ++at_;
  }
  bool expected(std::string_view what) {
    expected_ = what;
    return false;
  }
  // The text at the error, for the message. Never splits a character.
  std::string_view shown() const {
    constexpr size_t kShownMax = 12;
    size_t bytes = 0;
    while (at_ + bytes < text_.size() && bytes < kShownMax) {
      const size_t next = http::utf8_bytes(text_.substr(at_ + bytes));
      if (next == 0) break;
      bytes += next;
    }
    return text_.substr(at_, bytes);
  }

  std::string_view text_;
  std::vector<RawMember>* members_;
  size_t at_ = 0;
  std::string_view expected_;
};

}  // namespace

Result<void> check_json(std::string_view text, std::vector<RawMember>* members) { return JsonScanner(text, members).walk(); }

bool is_json_prefix(std::string_view text) {
  JsonScanner walk(text, nullptr);
  return walk.walk() || walk.is_truncated();
}

std::string text_of_string(std::string_view raw) {
  WEIR_ASSERT(raw.size() >= 2 && raw.front() == '"', raw.size());
  if (!raw.contains('\\')) return std::string(raw.substr(1, raw.size() - 2));
  Result<codec::JsonValue> value = codec::parse_json(raw);
  return value ? std::move(value->text) : std::string();
}

}  // namespace weir::intake
