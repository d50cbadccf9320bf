// SQL keywords and where they may be used as identifiers. Covers the keywords of PostgreSQL 15, which the parser's oracle test
// verifies, and Weir-specific keywords.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace weir::columnar {

enum class KeywordCategory : uint8_t {
  kUnreserved,    // valid as any name
  kColumnName,    // valid for a column or a relation, but not for a function: int, values
  kFunctionName,  // valid for a function or a type, but not for a column: left, join
  kReserved,
};

KeywordCategory keyword_category(std::string_view word);
std::span<const std::string_view> keywords_in(KeywordCategory kind);  // empty for kUnreserved
// Whether the word requires AS when it is used as a column alias.
bool requires_as_keyword(std::string_view word);
// Whether the word starts a Weir-specific clause, such as KEY, DELAY, NOTIFY or EMIT. Such a word is an alias only after AS.
bool begins_clause(std::string_view word);

}  // namespace weir::columnar
