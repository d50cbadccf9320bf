// Reads the tokens of a statement that the session parses itself. No I/O.
//
// Errors: every error carries a position in the statement.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/sql/parser/lexer.h"

namespace weir::pgwire {

class TokenReader {
 public:
  explicit TokenReader(std::string_view text) : text_(text), tokens_(sql::tokens_of(text)) {}

  // Past the end, returns the last token: kEnd or kError.
  const sql::Token& peek(size_t ahead = 0) const { return tokens_[std::min(position_ + ahead, tokens_.size() - 1)]; }
  const sql::Token& take() { return tokens_[is_at_end() ? position_ : position_++]; }
  bool is_at_end() const { return position_ + 1 == tokens_.size(); }
  // Consumes all of the space-separated keywords, or none of them.
  bool take_keywords(std::string_view words);
  bool take_symbol(std::string_view symbol);
  // The text from the next token on.
  std::string_view rest() const { return text_.substr(std::min<size_t>(peek().at.begin, text_.size())); }

  Result<std::string> name(std::string_view expected);
  Result<void> expect_end() const;
  // Consume a parenthesized group and return its contents, whole or split at top-level commas.
  Result<std::string_view> parenthesized();
  Result<std::vector<std::string_view>> parenthesized_list();

  // Builds an error positioned at the next token.
  std::unexpected<Error> reject(SqlState state, std::string_view summary, std::string_view hint = {}) const;
  std::unexpected<Error> unexpected(std::string_view expected) const;

 private:
  // Consumes tokens up to the next top-level closing parenthesis, or up to a top-level comma if `ends_at_comma` is set.
  Result<std::string_view> take_balanced(bool ends_at_comma);

  std::string_view text_;
  std::vector<sql::Token> tokens_;
  size_t position_ = 0;
};

}  // namespace weir::pgwire
