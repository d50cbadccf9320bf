// The word that somebody may have meant.
#pragma once

#include <span>
#include <string_view>

namespace weir::sql {

// Letters to change, add, leave out or swap with their neighbour, until one word is the other.
size_t edit_distance(std::string_view a, std::string_view b);
// The one of `words` that is nearest to `wanted`; empty when each is another word altogether.
std::string_view nearest(std::string_view wanted, std::span<const std::string_view> words);

}  // namespace weir::sql
