#include "weir/pgwire/token_reader.h"

#include <fmt/format.h>

#include "weir/base/split.h"

namespace weir::pgwire {

bool TokenReader::take_keywords(std::string_view words) {
  size_t count = 0;
  for (; !words.empty(); ++count) {
    if (!peek(count).is_word(take_part(words, ' '))) return false;
  }
  position_ += count;
  return true;
}

bool TokenReader::take_symbol(std::string_view symbol) {
  if (!peek().is_symbol(symbol)) return false;
  ++position_;
  return true;
}

Result<std::string> TokenReader::name(std::string_view expected) {
  if (peek().kind != sql::TokenKind::kName && peek().kind != sql::TokenKind::kQuotedName) return unexpected(expected);
  return take().text;
}

Result<void> TokenReader::expect_end() const {
  if (peek().kind == sql::TokenKind::kEnd) return {};
  return unexpected("the end of the statement");
}

Result<std::string_view> TokenReader::take_balanced(bool ends_at_comma) {
  const uint32_t begin = peek().at.begin;
  for (int depth = 0; depth > 0 || !(peek().is_symbol(")") || (ends_at_comma && peek().is_symbol(",")));) {
    if (is_at_end()) return unexpected(")");
    const sql::Token& token = take();
    if (token.is_symbol("(") || token.is_symbol("[")) ++depth;
    if (token.is_symbol(")") || token.is_symbol("]")) --depth;
  }
  if (peek().at.begin == begin) return unexpected("a value");
  return text_.substr(begin, tokens_[position_ - 1].at.end - begin);
}

Result<std::string_view> TokenReader::parenthesized() {
  take();
  WEIR_TRY(const std::string_view inside, take_balanced(false));
  take();
  return inside;
}

Result<std::vector<std::string_view>> TokenReader::parenthesized_list() {
  std::vector<std::string_view> items;
  take();
  do {
    WEIR_TRY(const std::string_view item, take_balanced(true));
    items.push_back(item);
  } while (take().is_symbol(","));
  return items;
}

std::unexpected<Error> TokenReader::reject(SqlState state, std::string_view summary, std::string_view hint) const {
  return sql::SourceText(text_).error_at(peek().at, state, summary, hint);
}

std::unexpected<Error> TokenReader::unexpected(std::string_view expected) const {
  const sql::Token& next = peek();
  if (next.kind == sql::TokenKind::kError) return reject(next.state, next.text, next.hint);
  constexpr size_t kShownBytesMax = 80;
  const size_t size = next.at.end - next.at.begin;
  const std::string summary = next.kind == sql::TokenKind::kEnd ? "syntax error at end of input"
                              : size > kShownBytesMax
                                  ? "syntax error"
                                  : fmt::format("syntax error at or near \"{}\"", text_.substr(next.at.begin, size));
  return reject(SqlState::kSyntaxError, summary, fmt::format("expected {}", expected));
}

}  // namespace weir::pgwire
