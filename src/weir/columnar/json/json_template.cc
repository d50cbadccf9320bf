#include "weir/columnar/json/json_template.h"

#include <bit>
#include <cstring>

#include "weir/columnar/json/json_scan.h"

namespace weir::columnar::detail {

namespace {

// In these functions the zero behind the record ends every scan, and null means that the value is left to the general parser.

inline bool has_template_text(const char* at, const char* text, size_t bytes) {
  for (; bytes > kBlockBytes; at += kBlockBytes, text += kBlockBytes, bytes -= kBlockBytes) {
    if (marked_bits(load_block(at) != load_block(text)) != 0) return false;
  }
  // Adding one clears the bits of the equal bytes before the first difference.
  return static_cast<size_t>(std::countr_zero(marked_bits(load_block(at) == load_block(text)) + 1)) >= bytes;
}

// Marks backslashes, control characters and bytes that are not ASCII.
inline auto unusual_bytes(ByteBlock block) {
  using SignedBlock = signed char __attribute__((vector_size(kBlockBytes)));
  return (std::bit_cast<SignedBlock>(block) < ' ') | (block == '\\');
}

// The first quote or unusual byte.
inline const char* skip_ascii_characters(const char* at) {
  const auto stops_in = [](ByteBlock block) { return marked_bits(unusual_bytes(block) | (block == '"')); };
  for (;; at += 2 * kBlockBytes) {
    const uint32_t stops = stops_in(load_block(at)) | stops_in(load_block(at + kBlockBytes)) << kBlockBytes;
    if (stops != 0) return at + std::countr_zero(stops);
  }
}

// `at` is within a string, but not within an escape. Sets `kind` if there is an escape.
[[gnu::noinline]] const char* skip_rest_of_string(const char* at, JsonGap::Kind& kind, bool& is_ascii) {
  StringScanner scanner;
  while (*at != '"') {
    if (static_cast<unsigned char>(*at) >= ' ' && *at != '\\') {
      at = scanner.find_special(at, at + JsonTemplate::kPaddingBytes);
      continue;
    }
    if (*at != '\\' || at[1] < ' ' || at[1] > '~') return nullptr;
    kind = JsonGap::Kind::kOther;
    at += 2;
  }
  is_ascii = is_ascii && scanner.is_ascii();
  return at + 1;
}

// A number, true, false or null. The column that reads it validates it.
inline const char* skip_gap_token(const char* begin) {
  for (const char* at = begin;; at += kBlockBytes) {
    const ByteBlock block = load_block(at);
    const auto is_digit = (block - '0') <= 9;
    const auto is_letter = ((block | ' ') - 'a') <= 'z' - 'a';
    const size_t length = first_marked(~(is_digit | is_letter | (block == '-') | (block == '.') | (block == '+')));
    if (length < kBlockBytes) return at + length == begin ? nullptr : at + length;
  }
}

// Moves `at`, which is outside a string, to the next bracket or unusual byte. Returns whether that is within a string.
inline bool skip_to_bracket(const char*& at) {
  for (uint32_t quote_parity = 0;; at += kBlockBytes) {
    const ByteBlock block = load_block(at);
    const uint32_t quotes = marked_bits(block == '"');
    const uint32_t stops = marked_bits(unusual_bytes(block) | ((block | ' ') == '{') | ((block | ' ') == '}'));
    if (stops != 0) {
      at += std::countr_zero(stops);
      return std::popcount(quote_parity ^ (quotes & (stops ^ (stops - 1)))) % 2 != 0;
    }
    quote_parity ^= quotes;
  }
}

// Brackets are only counted, as in the general parser.
[[gnu::noinline]] const char* skip_gap_container(const char* at, bool& is_ascii) {
  JsonGap::Kind ignored = JsonGap::Kind::kOther;
  ++at;
  for (size_t depth = 1; depth > 0 && at != nullptr;) {
    if (skip_to_bracket(at)) {
      at = skip_rest_of_string(at, ignored, is_ascii);
      continue;
    }
    const char c = *at++;
    if (c == '{' || c == '[') {
      ++depth;
    } else if (c == '}' || c == ']') {
      --depth;
    } else if (c != '\n' && c != '\r' && c != '\t') {
      return nullptr;
    }
  }
  return at;
}

// Sets `kind` if the value is one of the special kinds.
inline const char* skip_gap_value(const char* at, ObjectMatcher* objects, JsonGap::Kind& kind, bool& is_ascii) {
  if (*at == '"') {
    kind = JsonGap::Kind::kPlainString;
    at = skip_ascii_characters(at + 1);
    return *at == '"' ? at + 1 : skip_rest_of_string(at, kind, is_ascii);
  }
  if (*at >= '0' && *at <= '9') {
    const size_t digits = first_marked((load_block(at) - '0') > 9);
    const char next = at[digits];
    if ((next != ',' && next != '}' && next > ' ') || (*at == '0' && digits > 1)) return skip_gap_token(at);
    kind = JsonGap::Kind::kDigits;
    return at + digits;
  }
  // If the token continues, the template's next text does not match.
  if (constexpr std::string_view kNull = "null"; std::string_view(at, kNull.size()) == kNull) {
    kind = JsonGap::Kind::kNull;
    return at + kNull.size();
  }
  if (*at != '{' && *at != '[') return skip_gap_token(at);
  const char* const end = *at == '{' && objects != nullptr ? objects->match(at, is_ascii) : nullptr;
  if (end == nullptr) return skip_gap_container(at, is_ascii);
  kind = JsonGap::Kind::kMatchedObject;
  return end;
}

}  // namespace

uint32_t JsonTemplate::add_gap(std::string_view record, size_t begin, size_t end, ObjectMatcher* objects) {
  const size_t bytes = begin - learned_bytes_;
  is_within_limits_ = is_within_limits_ && steps_.size() < kGapsMax && text_.size() + bytes <= kTextBytesMax;
  if (!is_within_limits_) return 0;
  text_.insert(text_.size() - kPaddingBytes, record.substr(learned_bytes_, bytes));
  steps_.push_back({static_cast<uint32_t>(bytes), end != begin, objects});
  learned_bytes_ = end;
  return static_cast<uint32_t>(steps_.size() - 1);
}

const char* JsonTemplate::match(const char* at, JsonGap* gaps, bool& is_ascii) const {
  const char* text = text_.data();
  for (const Step& step : steps_) {
    if (!has_template_text(at, text, step.text_bytes)) return nullptr;
    text += step.text_bytes;
    at += step.text_bytes;
    JsonGap& gap = *gaps++;
    gap.begin = at;
    gap.kind = JsonGap::Kind::kOther;
    if (step.has_value) at = skip_gap_value(at, step.objects, gap.kind, is_ascii);
    if (at == nullptr) return nullptr;
    gap.end = at;
  }
  return at;
}

}  // namespace weir::columnar::detail
