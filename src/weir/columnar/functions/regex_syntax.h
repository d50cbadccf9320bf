// Patterns of PostgreSQL as RE2 writes them.
#pragma once

#include <string>
#include <string_view>

namespace weir::columnar {

// \y, \m and \M, the borders of words, are \b.
std::string pattern_for_re2(std::string_view pattern);
// Whether some quantifier takes as little as it can (*?): then the whole pattern does. Else it finds the longest match.
bool is_reluctant(std::string_view pattern);
// Of SIMILAR TO: % and _ as LIKE has them, and | * + ? {} () [] as regular expressions do. `escape`: one character or none.
void append_similar(std::string_view pattern, std::string_view escape, std::string& out);

}  // namespace weir::columnar
