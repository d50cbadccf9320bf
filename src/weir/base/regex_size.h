// Measures a regular expression in RE2's syntax without compiling it. RE2 applies its memory limit only after it has parsed and
// expanded a pattern, which can take gigabytes and write thousands of lines to the log.
#pragma once

#include <cstdint>
#include <string_view>

namespace weir {

inline constexpr size_t kRegexBytesMax = 512 << 10;
inline constexpr uint64_t kRegexAtomsMax = 512 << 10;
inline constexpr uint64_t kRegexBranchesMax = 20'000;
inline constexpr uint64_t kRegexUnicodeClassesMax = 2000;
inline constexpr const char* kRegexTooLarge = "regular expression is too large";

struct RegexToken {
  // An atom is a character, a class or an assertion. kQuoted is \Q...\E, and kFlags is a setting such as (?i).
  enum class Kind { kAtom, kQuoted, kFlags, kOpen, kClose, kAlternative, kQuantifier };
  Kind kind;
  std::string_view text;
  uint64_t copies = 1;  // that a quantifier makes of its operand
};

// Removes the first token from a pattern, which may be invalid but not empty.
RegexToken take_regex_token(std::string_view& pattern);

// Atoms and branches are counted after repetitions are expanded, and only until there are too many.
struct RegexSize {
  uint64_t atoms = 0;     // bounds the steps of a match for each byte of text
  uint64_t branches = 0;  // groups and optional parts; compilation can take their square
  uint64_t unicode_classes = 0;
};
RegexSize measure_regex(std::string_view pattern);

// Such a pattern must not be passed to RE2.
bool is_regex_too_large(std::string_view pattern);

}  // namespace weir
