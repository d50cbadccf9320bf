#include "weir/columnar/json/plain_jsonb.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <span>

#include "weir/base/utf8.h"
#include "weir/columnar/json/json_scan.h"

namespace weir::columnar::detail {

namespace {

class PlainJsonbWriter {
 public:
  // `out` has room for the result, and `scratch` for a copy of it.
  PlainJsonbWriter(std::string_view json, char* out, char* scratch)
      : at_(json.data()), end_(json.data() + json.size()), out_(out), scratch_(scratch) {}

  // Returns the end of the result, or null.
  char* write() {
    const std::string_view json(at_, end_);
    if (!value(0)) return nullptr;
    skip_spaces();
    return at_ == end_ && (scanner_.is_ascii() || is_utf8(json)) ? out_ : nullptr;
  }

 private:
  static constexpr size_t kDepthMax = 16;
  static constexpr size_t kMembersMax = 128;  // of all open objects
  static constexpr size_t kNumberBytesMax = 30;

  // A field in the output: its quoted name, a colon and its value.
  struct Member {
    const char* begin;
    size_t name_bytes;
    size_t bytes;

    bool precedes(const Member& other) const {
      return name_bytes != other.name_bytes ? name_bytes < other.name_bytes : std::memcmp(begin, other.begin, name_bytes) < 0;
    }
  };

  void skip_spaces() {
    while (at_ != end_ && (*at_ == ' ' || *at_ == '\n' || *at_ == '\r' || *at_ == '\t')) ++at_;
  }
  bool take(char c) {
    skip_spaces();
    if (at_ == end_ || *at_ != c) return false;
    ++at_;
    return true;
  }
  void put(std::string_view text) { out_ += text.copy(out_, text.size()); }
  bool word(std::string_view word) {
    if (!std::string_view(at_, end_).starts_with(word)) return false;
    at_ += word.size();
    put(word);
    return true;
  }
  bool digits() {
    const char* const begin = at_;
    while (at_ != end_ && *at_ >= '0' && *at_ <= '9') ++at_;
    return at_ != begin;
  }

  bool number() {
    const char* const begin = at_;
    if (*at_ == '-') ++at_;
    const char* const whole = at_;
    if (!digits() || (*whole == '0' && at_ - whole > 1)) return false;
    if (at_ != end_ && *at_ == '.') {
      ++at_;
      if (!digits()) return false;
    }
    const std::string_view text(begin, at_);
    if (text.size() > kNumberBytesMax || (*begin == '-' && text.find_first_not_of("-0.") == std::string_view::npos)) return false;
    put(text);
    return true;
  }

  bool string() {
    if (!take('"')) return false;
    const char* const quote = scanner_.find_special(at_, end_);
    if (quote == end_ || *quote != '"') return false;
    put(std::string_view(at_ - 1, quote + 1));
    at_ = quote + 1;
    return true;
  }

  bool array(size_t depth) {
    put("[");
    for (bool is_first = true; !take(']'); is_first = false) {
      if (!is_first && !take(',')) return false;
      if (!is_first) put(", ");
      if (!value(depth + 1)) return false;
    }
    put("]");
    return true;
  }

  bool object(size_t depth) {
    put("{");
    char* const body = out_;
    const size_t first = member_count_;
    while (!take('}')) {
      if (member_count_ == kMembersMax || (member_count_ != first && !take(','))) return false;
      if (member_count_ != first) put(", ");
      Member& member = members_[member_count_++];
      member.begin = out_;
      if (!string() || !take(':')) return false;
      member.name_bytes = static_cast<size_t>(out_ - member.begin);
      put(": ");
      if (!value(depth + 1)) return false;
      member.bytes = static_cast<size_t>(out_ - member.begin);
    }
    const std::span<Member> members(members_.data() + first, member_count_ - first);
    member_count_ = first;
    if (!sort(members, body)) return false;
    put("}");
    return true;
  }

  // Rewrites the output from `body` on in the order of the names. Returns false if two names are equal.
  bool sort(std::span<Member> members, char* body) {
    const auto is_misplaced = [](const Member& a, const Member& b) { return !a.precedes(b); };
    if (std::ranges::adjacent_find(members, is_misplaced) == members.end()) return true;
    std::ranges::sort(members, &Member::precedes);
    if (std::ranges::adjacent_find(members, is_misplaced) != members.end()) return false;
    std::memcpy(scratch_, body, static_cast<size_t>(out_ - body));
    out_ = body;
    for (const Member& member : members) {
      if (out_ != body) put(", ");
      put({scratch_ + (member.begin - body), member.bytes});
    }
    return true;
  }

  bool value(size_t depth) {
    skip_spaces();
    if (at_ == end_ || depth > kDepthMax) return false;
    switch (*at_) {
      case '"': return string();
      case '{': ++at_; return object(depth);
      case '[': ++at_; return array(depth);
      case 't': return word("true");
      case 'f': return word("false");
      case 'n': return word("null");
      default: return number();
    }
  }

  const char* at_;
  const char* end_;
  char* out_;
  char* scratch_;
  StringScanner scanner_;
  std::array<Member, kMembersMax> members_;  // NOLINT(cppcoreguidelines-pro-type-member-init): written before it is read
  size_t member_count_ = 0;
};

}  // namespace

bool is_canonical_json_token(std::string_view json) {
  std::array<char, 32> copy = {};
  if (json.empty() || json.size() > copy.size() || json[0] <= '"' || json[0] == '{' || json[0] == '[') return false;
  return PlainJsonbWriter(json, copy.data(), nullptr).write() == copy.data() + json.size();
}

bool write_plain_jsonb(std::string_view json, std::string& out) {
  constexpr size_t kPlainBytesMax = size_t{1} << 20;
  if (json.size() > kPlainBytesMax) return false;
  const size_t room = 2 * json.size();  // no byte of the input adds more than a space
  out.resize_and_overwrite(2 * room, [&](char* bytes, size_t) {
    const char* const end = PlainJsonbWriter(json, bytes, bytes + room).write();
    return end == nullptr ? 0 : static_cast<size_t>(end - bytes);
  });
  return !out.empty();
}

}  // namespace weir::columnar::detail
