#include "weir/base/text_file.h"

#include <algorithm>

namespace weir {
namespace {

enum class Encoding : uint8_t { kUtf8, kUtf16Little, kUtf16Big, kUtf32 };

struct Found {
  Encoding encoding = Encoding::kUtf8;
  size_t mark = 0;  // bytes of the byte order mark
};

constexpr size_t kLookedAt = 256;  // bytes examined when there is no byte order mark

// In UTF-16, every other byte of Latin text is zero.
bool has_zeros_at(std::string_view bytes, size_t first) {
  const size_t end = std::min(bytes.size(), kLookedAt) / 2 * 2;
  if (end < 4) return false;
  for (size_t i = 0; i < end; ++i) {
    if ((bytes[i] == '\0') != (i % 2 == first)) return false;
  }
  return true;
}

Found encoding_of(std::string_view bytes) {
  using namespace std::string_view_literals;
  if (bytes.starts_with("\xEF\xBB\xBF"sv)) return {Encoding::kUtf8, 3};
  if (bytes.starts_with("\xFF\xFE\0\0"sv) || bytes.starts_with("\0\0\xFE\xFF"sv)) return {Encoding::kUtf32, 4};
  if (bytes.starts_with("\xFF\xFE"sv)) return {Encoding::kUtf16Little, 2};
  if (bytes.starts_with("\xFE\xFF"sv)) return {Encoding::kUtf16Big, 2};
  if (has_zeros_at(bytes, 1)) return {Encoding::kUtf16Little, 0};
  if (has_zeros_at(bytes, 0)) return {Encoding::kUtf16Big, 0};
  return {};
}

std::unexpected<Error> malformed(const char* why) { return fail(ErrorCode::kMalformedFile, why); }

bool is_high_surrogate(uint32_t unit) { return unit >= 0xD800 && unit < 0xDC00; }
bool is_low_surrogate(uint32_t unit) { return unit >= 0xDC00 && unit < 0xE000; }

Result<std::string> from_utf16(std::string_view bytes, bool is_big) {
  constexpr const char* kDamaged = "invalid or truncated UTF-16; save the file as UTF-8";
  if (bytes.size() % 2 != 0) return malformed(kDamaged);
  std::string text;
  text.reserve(bytes.size() / 2);
  const auto unit_at = [&](size_t at) {
    const auto first = static_cast<uint8_t>(bytes[at]);
    const auto second = static_cast<uint8_t>(bytes[at + 1]);
    return static_cast<uint32_t>(is_big ? first << 8 | second : second << 8 | first);
  };
  for (size_t at = 0; at < bytes.size(); at += 2) {
    uint32_t code = unit_at(at);
    if (is_high_surrogate(code)) {
      if (at + 2 >= bytes.size() || !is_low_surrogate(unit_at(at + 2))) return malformed(kDamaged);
      at += 2;
      code = 0x10000 + ((code - 0xD800) << 10) + (unit_at(at) - 0xDC00);
    } else if (is_low_surrogate(code)) {
      return malformed(kDamaged);
    }
    append_utf8(text, code);
  }
  return text;
}

}  // namespace

void append_utf8(std::string& to, uint32_t code) {
  const auto tail = [&](int shift) { to += static_cast<char>(0x80 | ((code >> shift) & 0x3F)); };
  if (code < 0x80) {
    to += static_cast<char>(code);
  } else if (code < 0x800) {
    to += static_cast<char>(0xC0 | (code >> 6));
    tail(0);
  } else if (code < 0x10000) {
    to += static_cast<char>(0xE0 | (code >> 12));
    tail(6);
    tail(0);
  } else {
    to += static_cast<char>(0xF0 | (code >> 18));
    tail(12);
    tail(6);
    tail(0);
  }
}

Result<std::string> text_of_file(std::string bytes) {
  const Found found = encoding_of(bytes);
  if (found.encoding == Encoding::kUtf32) return malformed("UTF-32 is not supported; save the file as UTF-8");
  if (found.encoding != Encoding::kUtf8) {
    WEIR_TRY(bytes, from_utf16(std::string_view(bytes).substr(found.mark), found.encoding == Encoding::kUtf16Big));
  } else if (found.mark > 0) {
    bytes.erase(0, found.mark);
  }
  if (bytes.contains('\0')) return malformed("not a text file: it contains a zero byte");
  return bytes;
}

Result<std::string_view> text_of_first_piece(std::string_view bytes) {
  const Found found = encoding_of(bytes);
  if (found.encoding == Encoding::kUtf32)
    return malformed("UTF-32 input is not supported; save it as UTF-8, or pipe it through iconv -f UTF-32 -t UTF-8");
  if (found.encoding != Encoding::kUtf8)
    return malformed("UTF-16 input is not supported; save it as UTF-8, or pipe it through iconv -f UTF-16 -t UTF-8");
  return bytes.substr(found.mark);
}

}  // namespace weir
