#include "weir/codec/unicode.h"

#include <cstdlib>
#include <memory>

#include <utf8proc.h>

#include "weir/base/utf8.h"

namespace weir::codec {
namespace {

constexpr uint32_t kSharpS = 0xdf;

// utf8proc treats a negative value, like one above U+10FFFF, as unassigned.
utf8proc_int32_t as_utf8proc(uint32_t code) { return static_cast<utf8proc_int32_t>(code); }

}  // namespace

uint32_t to_lowercase(uint32_t code) { return static_cast<uint32_t>(utf8proc_tolower(as_utf8proc(code))); }

uint32_t to_uppercase(uint32_t code) {
  // utf8proc maps it to U+1E9E; Unicode's simple mapping and PostgreSQL do not.
  if (code == kSharpS) return code;
  return static_cast<uint32_t>(utf8proc_toupper(as_utf8proc(code)));
}

std::string to_nfkc(std::string_view text) {
  utf8proc_uint8_t* normalized = nullptr;
  const utf8proc_ssize_t size =
      utf8proc_map(reinterpret_cast<const utf8proc_uint8_t*>(text.data()), static_cast<utf8proc_ssize_t>(text.size()),
                   &normalized, static_cast<utf8proc_option_t>(UTF8PROC_STABLE | UTF8PROC_COMPOSE | UTF8PROC_COMPAT));
  const std::unique_ptr<utf8proc_uint8_t, decltype(&std::free)> owner(normalized, &std::free);
  return size < 0 ? std::string(text) : std::string(normalized, normalized + size);
}

CharacterClass character_class(uint32_t code) {
  const char* const category = utf8proc_category_string(as_utf8proc(code));
  switch (category[0]) {
    case 'L': return CharacterClass::kLetter;
    case 'M': return CharacterClass::kMark;
    case 'N':
      if (category[1] == 'd') return CharacterClass::kDigit;
      return category[1] == 'l' ? CharacterClass::kLetterNumber : CharacterClass::kOtherNumber;
    case 'P': return CharacterClass::kPunctuation;
    case 'S': return CharacterClass::kSymbol;
    case 'Z': return CharacterClass::kSeparator;
    default: return CharacterClass::kOther;
  }
}

size_t character_width(uint32_t code) { return static_cast<size_t>(utf8proc_charwidth(as_utf8proc(code))); }

}  // namespace weir::codec
