// Unicode case conversion for principal mapping rules.
#pragma once

#include <string>
#include <string_view>

namespace weir::tls {

enum class LetterCase : uint8_t { kKept, kLower, kUpper };

// Maps one character to one character: "ß" is unchanged, whereas Java produces "SS".
std::string in_case(std::string_view text, LetterCase wanted);

}  // namespace weir::tls
