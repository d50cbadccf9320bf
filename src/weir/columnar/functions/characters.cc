#include "weir/columnar/functions/characters.h"

#include <algorithm>

namespace weir::columnar {
namespace {

struct Codes {
  uint32_t first;
  uint32_t last;
};
// Signs, not letters, in places where people write texts; the rest behind ASCII counts as letters.
constexpr Codes kSigns[] = {
    {0x80, 0xA9},     {0xAB, 0xB4},     {0xB6, 0xB9},     {0xBB, 0xBF},     {0xD7, 0xD7},
    {0xF7, 0xF7},     {0x2EF, 0x344},   {0x346, 0x36F},   {0x2000, 0x2070}, {0x2074, 0x207E},
    {0x2080, 0x208E}, {0x20A0, 0x2101}, {0x2140, 0x2144}, {0x2189, 0x24B5}, {0x24EA, 0x2BFF},
    {0x2E00, 0x2E2E}, {0x2E30, 0x3004}, {0x3008, 0x3020}, {0xFE00, 0xFE6F}, {0x1F000, 0x1FAFF},
};

bool is_ascii(char c) { return static_cast<unsigned char>(c) < 0x80; }

void append_case(std::string_view character, bool to_lower, std::string& out) {
  if (character.size() == 1) {
    const char c = character[0];
    const bool changes = to_lower ? c >= 'A' && c <= 'Z' : c >= 'a' && c <= 'z';
    out += static_cast<char>(changes ? c ^ 32 : c);
    return;
  }
  const uint32_t code = decode_character(character);
  const uint32_t changed = to_lower ? small_letter(code) : large_letter(code);
  if (changed == code) {
    out += character;
  } else {
    append_character(changed, out);
  }
}

// Most texts are all ASCII: those take one loop, which the compiler makes into vector instructions.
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
    const size_t bytes = character_bytes(text, at);
    append_case(text.substr(at, bytes), to_lower, out);
    at += bytes;
  }
}

bool is_word_character(std::string_view character) {
  if (character.size() > 1) {
    const uint32_t code = decode_character(character);
    return std::none_of(std::begin(kSigns), std::end(kSigns), [&](Codes c) { return code >= c.first && code <= c.last; });
  }
  const char c = character[0];
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

}  // namespace

size_t character_bytes(std::string_view text, size_t at) {
  if (is_ascii(text[at])) return 1;
  const auto lead = static_cast<unsigned char>(text[at]);
  const size_t bytes = lead >= 0xF0 ? 4 : lead >= 0xE0 ? 3 : lead >= 0xC2 ? 2 : 1;
  if (lead > 0xF4 || at + bytes > text.size()) return 1;
  for (size_t i = 1; i < bytes; ++i) {
    if ((static_cast<unsigned char>(text[at + i]) & 0xC0) != 0x80) return 1;
  }
  return bytes;
}

size_t count_characters(std::string_view text) {
  if (std::all_of(text.begin(), text.end(), is_ascii)) return text.size();
  size_t count = 0;
  for (size_t at = 0; at < text.size(); at += character_bytes(text, at)) ++count;
  return count;
}

size_t character_begin(std::string_view text, size_t number) {
  size_t at = 0;
  while (number > 0 && at < text.size()) {
    at += character_bytes(text, at);
    --number;
  }
  return at;
}

void append_lower(std::string_view text, std::string& out) { append_case_of_all(text, true, out); }
void append_upper(std::string_view text, std::string& out) { append_case_of_all(text, false, out); }

void append_initcap(std::string_view text, std::string& out) {
  bool is_inside = false;
  for (size_t at = 0; at < text.size();) {
    const std::string_view character = text.substr(at, character_bytes(text, at));
    append_case(character, is_inside, out);
    is_inside = is_word_character(character);
    at += character.size();
  }
}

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
  const auto add = [&](uint32_t byte) { out += static_cast<char>(byte); };
  const auto follow = [&](int shift) { add(0x80 | ((code >> shift) & 0x3F)); };
  if (code < 0x80) {
    add(code);
  } else if (code < 0x800) {
    add(0xC0 | code >> 6);
    follow(0);
  } else if (code < 0x10000) {
    add(0xE0 | code >> 12);
    follow(6);
    follow(0);
  } else {
    add(0xF0 | code >> 18);
    follow(12);
    follow(6);
    follow(0);
  }
  return true;
}

}  // namespace weir::columnar
