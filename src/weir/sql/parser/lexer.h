// Splits SQL text into tokens by PostgreSQL's rules.
//
// Invariants:
// - The last token is kEnd, or kError where lexing failed. All earlier tokens are valid.
// - kEnd is positioned directly after the last token, so that an error at the end points at visible text.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/sql/parser/source_text.h"

namespace weir::sql {

enum class TokenKind : uint8_t {
  kEnd,
  kError,       // text: the error message
  kName,        // text: in lowercase; includes keywords
  kQuotedName,  // text: the name without its quotes
  kString,      // text: the value; literals continued on later lines are joined
  kNumber,      // text: as written
  kSymbol,      // operator or punctuation; != is <>
  kParameter,   // $1
};

struct Token {
  TokenKind kind = TokenKind::kEnd;
  Span at;
  std::string text;
  std::string_view hint = {};               // for kError
  SqlState state = SqlState::kSyntaxError;  // for kError

  bool is_word(std::string_view word) const { return kind == TokenKind::kName && text == word; }
  bool is_symbol(std::string_view symbol) const { return kind == TokenKind::kSymbol && text == symbol; }
};

inline constexpr size_t kTextBytesMax = size_t{4} << 20;

// A text longer than kTextBytesMax gives a single kError token, because tokens take many times the memory of their text.
std::vector<Token> tokens_of(std::string_view text);

// Returns the first token of a text of any length.
Token first_token(std::string_view text);

// The offset of the semicolon that ends the statement at `begin`, for a text of any length and without storing tokens.
// text.size() if there is no semicolon, or if the statement is malformed or longer than kTextBytesMax.
size_t statement_end(std::string_view text, size_t begin);

}  // namespace weir::sql
