// Characters of UTF-8 text. Bytes that are no UTF-8 count as a character each and stay as they are.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace weir::columnar {

// Bytes of the character that begins at `at`.
size_t character_bytes(std::string_view text, size_t at);
size_t count_characters(std::string_view text);
// Where character `number` (from 0) begins; the end of the text when it has fewer.
size_t character_begin(std::string_view text, size_t number);

// A letter never becomes two: the large ß is itself.
void append_lower(std::string_view text, std::string& out);
void append_upper(std::string_view text, std::string& out);
// The first letter of each word large, the others small.
void append_initcap(std::string_view text, std::string& out);
// The same with the word boundaries of planner version 1, which treats many symbols and punctuation marks as letters.
void append_initcap_v1(std::string_view text, std::string& out);

uint32_t decode_character(std::string_view character);
// False when there is no such character.
bool append_character(uint32_t code, std::string& out);

}  // namespace weir::columnar
