// Character operations on UTF-8 strings. Each invalid byte counts as one character and is left unchanged.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace weir::columnar {

// The length in bytes of the character that starts at `at`.
size_t char_length_at(std::string_view text, size_t at);
bool is_all_ascii(std::string_view text);
size_t count_characters(std::string_view text);
// Returns the byte offset of the character with 0-based index `number`, or text.size() if `text` has fewer characters.
size_t char_offset(std::string_view text, size_t number);

// Simple case mapping: one character maps to one, so the uppercase of ß is ß.
void append_lower(std::string_view text, std::string& out);
void append_upper(std::string_view text, std::string& out);
// Converts the first letter of each word to uppercase and the rest to lowercase.
void append_initcap(std::string_view text, std::string& out);
// Like append_initcap(), with the word boundaries of planner version 1, which treats many symbols and punctuation marks as
// letters.
void append_initcap_v1(std::string_view text, std::string& out);

uint32_t decode_character(std::string_view character);
// Returns false if `code` is zero or not a valid code point.
bool append_character(uint32_t code, std::string& out);

// Consumes the literal text that starts a pattern of to_char: one byte, or a text in double quotes, in which a backslash escapes
// the next character. `pattern` must not be empty.
std::string take_pattern_literal(std::string_view& pattern);

}  // namespace weir::columnar
