// Unicode case conversion for principal mapping rules.
#pragma once

#include <string>
#include <string_view>

namespace weir::tls {

enum class LetterCase : uint8_t { kUnchanged, kLower, kUpper };

// Maps one character to one character: "ß" is unchanged, whereas Java produces "SS".
std::string convert_case(std::string_view text, LetterCase target);

}  // namespace weir::tls
