// Unicode character properties: simple case mapping, character classes and width on a terminal. All functions are pure and
// independent of the locale. The tables are utf8proc's (docs/decisions/0024-utf8proc.md); base/utf8.h decodes UTF-8.
//
// Input: any 32-bit value. One that is not an assigned code point has no case and belongs to no class.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace weir::codec {

// Simple case mapping, as in PostgreSQL: one code point maps to one, so the uppercase of U+00DF (sharp s) is itself.
uint32_t to_lowercase(uint32_t code);
uint32_t to_uppercase(uint32_t code);

// Normalization form KC. Text that is not UTF-8 is returned unchanged.
std::string to_nfkc(std::string_view text);

// The major classes of Unicode's general categories.
enum class CharacterClass : uint8_t {
  kLetter,        // L
  kMark,          // M
  kDigit,         // Nd
  kLetterNumber,  // Nl, such as Roman numerals
  kOtherNumber,   // No, such as fractions and superscripts
  kPunctuation,   // P
  kSymbol,        // S
  kSeparator,     // Z
  kOther,         // C: control, format, surrogate, private use and unassigned
};
CharacterClass character_class(uint32_t code);

// The terminal columns of a character: 0 for combining, format and control characters, 2 for East Asian wide characters and
// emoji, otherwise 1.
size_t character_width(uint32_t code);

}  // namespace weir::codec
