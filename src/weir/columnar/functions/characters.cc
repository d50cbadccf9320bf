#include "weir/columnar/functions/characters.h"

#include <algorithm>
#include <cstring>
#include <span>

#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/codec/unicode.h"

namespace weir::columnar {
namespace {

struct CodeRange {
  uint32_t first;
  uint32_t last;
};

bool is_in_ranges(std::span<const CodeRange> ranges, uint32_t code) {
  return std::ranges::any_of(ranges, [code](CodeRange range) { return code >= range.first && code <= range.last; });
}

// Combining marks that belong to no script, and variation selectors.
constexpr CodeRange kGenericMarks[] = {{0x300, 0x36F}, {0x20D0, 0x20FF}, {0xFE00, 0xFE2F}};

// The non-ASCII characters that end a word in planner version 1. Stored views depend on this table: do not change it.
constexpr CodeRange kWordSeparatorsV1[] = {
    {0x80, 0xA9},     {0xAB, 0xB4},     {0xB6, 0xB9},     {0xBB, 0xBF},     {0xD7, 0xD7},
    {0xF7, 0xF7},     {0x2EF, 0x344},   {0x346, 0x36F},   {0x2000, 0x2070}, {0x2074, 0x207E},
    {0x2080, 0x208E}, {0x20A0, 0x2101}, {0x2140, 0x2144}, {0x2189, 0x24B5}, {0x24EA, 0x2BFF},
    {0x2E00, 0x2E2E}, {0x2E30, 0x3004}, {0x3008, 0x3020}, {0xFE00, 0xFE6F}, {0x1F000, 0x1FAFF},
};

bool is_ascii(char c) { return static_cast<unsigned char>(c) < 0x80; }

void append_case(std::string_view character, bool to_lower, std::string& out) {
  if (character.size() == 1) {
    out += to_lower ? ascii_lower(character[0]) : ascii_upper(character[0]);
    return;
  }
  const uint32_t code = decode_character(character);
  // An overlong encoding of an ASCII letter is not a letter.
  const uint32_t changed = code < 0x80 ? code : to_lower ? codec::to_lowercase(code) : codec::to_uppercase(code);
  if (changed == code) {
    out += character;
  } else {
    append_character(changed, out);
  }
}

// Most strings are pure ASCII and need only the first loop, which the compiler vectorizes.
void append_case_of_all(std::string_view text, bool to_lower, std::string& out) {
  const char first = to_lower ? 'A' : 'a';
  const size_t begin = out.size();
  out += text;
  unsigned char seen = 0;
  char* const made = out.data() + begin;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = made[i];
    seen |= static_cast<unsigned char>(c);
    made[i] = static_cast<char>(c ^ (static_cast<unsigned char>(c - first) < 26 ? 32 : 0));
  }
  if (seen < 0x80) return;
  out.resize(begin);
  for (size_t at = 0; at < text.size();) {
    const size_t bytes = char_length_at(text, at);
    append_case(text.substr(at, bytes), to_lower, out);
    at += bytes;
  }
}

// PostgreSQL tests for digits and Unicode's Alphabetic property, which utf8proc lacks. The approximation differs only in some
// marks and enclosed letters.
bool is_word_character(uint32_t code) {
  if (codec::to_lowercase(code) != codec::to_uppercase(code)) return true;
  switch (codec::character_class(code)) {
    case codec::CharacterClass::kLetter:
    case codec::CharacterClass::kDigit:
    case codec::CharacterClass::kLetterNumber: return true;
    case codec::CharacterClass::kMark: return !is_in_ranges(kGenericMarks, code);
    default: return false;
  }
}

bool is_word_character_v1(uint32_t code) { return !is_in_ranges(kWordSeparatorsV1, code); }

bool is_ascii_alphanumeric(char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }

// `continues_word` classifies the non-ASCII characters.
template <bool (*continues_word)(uint32_t)>
void capitalize_words(std::string_view text, std::string& out) {
  bool is_in_word = false;
  for (size_t at = 0; at < text.size();) {
    const std::string_view character = text.substr(at, char_length_at(text, at));
    append_case(character, is_in_word, out);
    is_in_word = character.size() == 1 ? is_ascii_alphanumeric(character[0]) : continues_word(decode_character(character));
    at += character.size();
  }
}

}  // namespace

size_t char_length_at(std::string_view text, size_t at) {
  if (is_ascii(text[at])) return 1;
  const auto lead = static_cast<unsigned char>(text[at]);
  const size_t bytes = lead >= 0xF0 ? 4 : lead >= 0xE0 ? 3 : lead >= 0xC2 ? 2 : 1;
  if (lead > 0xF4 || at + bytes > text.size()) return 1;
  for (size_t i = 1; i < bytes; ++i) {
    if (!is_utf8_continuation(text[at + i])) return 1;
  }
  return bytes;
}

bool is_all_ascii(std::string_view text) {
  uint64_t seen = 0;
  uint64_t word = 0;
  if (text.size() < sizeof word) return std::ranges::all_of(text, is_ascii);
  for (size_t at = 0; at + sizeof word < text.size(); at += sizeof word) {
    std::memcpy(&word, text.data() + at, sizeof word);
    seen |= word;
  }
  std::memcpy(&word, text.data() + text.size() - sizeof word, sizeof word);
  return ((seen | word) & 0x8080808080808080) == 0;
}

size_t count_characters(std::string_view text) {
  if (is_all_ascii(text)) return text.size();
  size_t count = 0;
  for (size_t at = 0; at < text.size(); at += char_length_at(text, at)) ++count;
  return count;
}

size_t char_offset(std::string_view text, size_t number) {
  size_t at = 0;
  while (number > 0 && at < text.size()) {
    at += char_length_at(text, at);
    --number;
  }
  return at;
}

void append_lower(std::string_view text, std::string& out) { append_case_of_all(text, true, out); }
void append_upper(std::string_view text, std::string& out) { append_case_of_all(text, false, out); }

void append_initcap(std::string_view text, std::string& out) { capitalize_words<is_word_character>(text, out); }
void append_initcap_v1(std::string_view text, std::string& out) { capitalize_words<is_word_character_v1>(text, out); }

uint32_t decode_character(std::string_view character) {
  const auto byte = [&](size_t i) { return static_cast<uint32_t>(static_cast<unsigned char>(character[i])); };
  switch (character.size()) {
    case 2: return (byte(0) & 0x1F) << 6 | (byte(1) & 0x3F);
    case 3: return (byte(0) & 0x0F) << 12 | (byte(1) & 0x3F) << 6 | (byte(2) & 0x3F);
    case 4: return (byte(0) & 0x07) << 18 | (byte(1) & 0x3F) << 12 | (byte(2) & 0x3F) << 6 | (byte(3) & 0x3F);
    default: return byte(0);
  }
}

bool append_character(uint32_t code, std::string& out) {
  if (code == 0 || code > 0x10FFFF || (code >= 0xD800 && code < 0xE000)) return false;
  append_utf8(out, code);
  return true;
}

std::string take_pattern_literal(std::string_view& pattern) {
  std::string text;
  if (pattern[0] == '"') {
    for (pattern.remove_prefix(1); !pattern.empty() && pattern[0] != '"'; pattern.remove_prefix(1)) {
      if (pattern[0] == '\\' && pattern.size() > 1) pattern.remove_prefix(1);
      text += pattern[0];
    }
    if (!pattern.empty()) pattern.remove_prefix(1);
  } else {
    if (pattern.starts_with("\\\"")) pattern.remove_prefix(1);
    text = pattern[0];
    pattern.remove_prefix(1);
  }
  return text;
}

}  // namespace weir::columnar
