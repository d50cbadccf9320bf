// A cursor over the tokens of one SQL text, with the syntax errors that depend only on its position. The grammar is in the free
// functions of grammar.h.
//
// Owner: the caller of `parse_statement`. The SourceText must outlive it.
//
// Invariants:
// - The last token is kEnd or kError, and `peek` returns it for every position beyond it.
// - The tokens never change, so references to them stay valid.
//
// Errors: kInvalidArgument, as built by `SourceText::error_at`.
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "weir/sql/parser/lexer.h"
#include "weir/sql/parser/source_text.h"
#include "weir/sql/parser/syntax.h"

namespace weir::sql {

class TokenStream {
 public:
  explicit TokenStream(const SourceText& text);
  // A stream of some of the tokens of `text`. `tokens` is not empty.
  TokenStream(const SourceText& text, std::span<const Token> tokens);

  const SourceText& text() const { return text_; }
  const Token& peek(size_t ahead = 0) const;
  // The token consumed last, or null at the start.
  const Token* previous() const { return position_ == 0 ? nullptr : &tokens_[position_ - 1]; }
  // The tokens that have not been consumed.
  std::span<const Token> rest() const { return std::span(tokens_).subspan(position_); }
  bool is_at(std::string_view word) const { return peek().is_word(word); }
  bool is_at_symbol(std::string_view symbol) const { return peek().is_symbol(symbol); }
  // The span from `begin` to the end of the token consumed last.
  Span since(Span begin) const;

  const Token& take();
  void skip(size_t count);
  void put_back();
  // Consumes `words` (lowercase, separated by single spaces) if all of them come next, and otherwise nothing.
  bool take_words(std::string_view words);
  bool take_symbol(std::string_view symbol);

  // These consume the expected tokens or return a syntax error. `expected` describes the token in the error's hint.
  Result<void> expect_words(std::string_view words);
  Result<void> expect_symbol(std::string_view symbol);
  Result<void> expect_list_end();                             // the closing parenthesis of a comma-separated list
  Result<Identifier> expect_name(std::string_view expected);  // the name of a relation or a column
  Result<Identifier> expect_string(std::string_view expected);
  Result<std::vector<Identifier>> expect_names(std::string_view expected);      // separated by commas
  Result<std::vector<Identifier>> expect_name_list(std::string_view expected);  // the same in parentheses

  // Records that the next token is an alias without AS. A syntax error right after it is often a misspelled keyword or a missing
  // comma, and is then reported at the alias.
  void mark_bare_alias() { bare_alias_ = position_; }
  // Builds the error for an unexpected next token: a lexer error, an entry of unsupported_syntax.h, or a generic syntax error.
  [[nodiscard]] std::unexpected<Error> unexpected(std::string_view expected) const;
  [[nodiscard]] std::unexpected<Error> error_at(const Token& at, SqlState state, std::string_view summary,
                                                std::string_view hint = {}) const;

 private:
  const SourceText& text_;
  std::vector<Token> tokens_;
  size_t position_ = 0;
  std::optional<size_t> bare_alias_;  // the position of the last alias without AS
};

Identifier identifier_of(const Token& token);

}  // namespace weir::sql
