// Words with a meaning, and where they may be names all the same: PostgreSQL 15's lists (its oracle is the test), and our own.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace weir::sql {

enum class KeywordCategory : uint8_t {
  kUnreserved,    // may be any name
  kColumnName,    // of a column or a relation, not of a function: int, values
  kFunctionName,  // of a function or a type, not of a column: left, join
  kReserved,
};

KeywordCategory keyword_category(std::string_view word);
std::span<const std::string_view> keywords_in(KeywordCategory kind);  // none for kFree
// As the name of a column in SELECT it must stand behind AS.
bool needs_as(std::string_view word);
// What begins a clause of ours is never the name of what stands before it, unless AS says so: KEY, DELAY, NOTIFY, EMIT.
bool begins_clause(std::string_view word);

}  // namespace weir::sql
