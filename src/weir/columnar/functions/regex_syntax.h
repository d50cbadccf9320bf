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
// Translates a SIMILAR TO pattern: % and _ as in LIKE, and | * + ? {} () [] as in regular expressions. `escape` is one character
// or empty.
void append_similar(std::string_view pattern, std::string_view escape, std::string& out);

}  // namespace weir::columnar
