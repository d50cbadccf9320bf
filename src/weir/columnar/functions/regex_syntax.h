// Translates PostgreSQL's regular expressions to RE2's syntax.
#pragma once

#include <string>
#include <string_view>

namespace weir::columnar {

// The word boundaries \y, \m and \M all become \b.
std::string pattern_for_re2(std::string_view pattern);
// Whether the pattern has a non-greedy quantifier (*?), which makes the whole pattern non-greedy. Other patterns find the longest
// match.
bool is_non_greedy(std::string_view pattern);
// After a group, {1,1} makes it greedy and {1,1}? non-greedy. Where the group has a single quantifier and no alternatives, this
// moves that preference to the quantifier.
inline constexpr std::string_view kForcedGreediness = "){1,1}";
std::string with_forced_greediness(std::string_view pattern);
// Translates a SIMILAR TO pattern: % and _ as in LIKE, and | * + ? {} () [] as in regular expressions. `escape` is one character
// or empty.
void append_similar(std::string_view pattern, std::string_view escape, std::string& out);

}  // namespace weir::columnar
