// Spelling suggestions for names and keywords.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace weir::sql {

// The element of `words` with the least edit distance to `target`, or empty if none is similar.
std::string_view nearest(std::string_view target, std::span<const std::string_view> words);

// The hint that suggests `word`. The web console recognizes it (web/src/lib/error_position.ts).
std::string did_you_mean(std::string_view word);

}  // namespace weir::sql
