// SQL text as tokens, by PostgreSQL's rules.
//
// Holds    - the last token is kEnd, or kBad where the text cannot be read on; tokens before it are right
//          - kEnd lies directly behind the last token, so that an error there points at something
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/sql/parser/source_text.h"

namespace weir::sql {

enum class TokenKind : uint8_t {
  kEnd,
  kError,       // text: what is wrong
  kName,        // text: in lower case; a keyword is one too
  kQuotedName,  // text: as it stands between the quotes
  kString,      // text: the value; pieces on lines of their own are joined
  kNumber,      // text: as written
  kSymbol,      // operator or punctuation; != is <>
  kParameter,   // $1
};

struct Token {
  TokenKind kind = TokenKind::kEnd;
  Span at;
  std::string text;
  std::string_view hint = {};               // kBad
  SqlState state = SqlState::kSyntaxError;  // kBad

  bool is_word(std::string_view word) const { return kind == TokenKind::kName && text == word; }
  bool is_symbol(std::string_view symbol) const { return kind == TokenKind::kSymbol && text == symbol; }
};

inline constexpr size_t kTextBytesMax = size_t{4} << 20;

// A text longer than kTextBytesMax is not read: it gives one kBad token. Tokens take many times the memory of their text.
std::vector<Token> tokens_of(std::string_view text);

// For a text of any length.
Token first_token(std::string_view text);

// The offset of the semicolon that ends the statement at `begin`, for a text of any length and without storing tokens.
// text.size() if there is no semicolon, or if the statement is malformed or longer than kTextBytesMax.
size_t statement_end(std::string_view text, size_t begin);

}  // namespace weir::sql
