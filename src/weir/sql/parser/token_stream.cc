#include "weir/sql/parser/token_stream.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/base/text.h"
#include "weir/columnar/keywords.h"
#include "weir/sql/parser/nearest.h"
#include "weir/sql/parser/unsupported_syntax.h"

namespace weir::sql {

Identifier identifier_of(const Token& token) { return {token.text, token.at, token.kind == TokenKind::kQuotedName}; }

TokenStream::TokenStream(const SourceText& text) : text_(text), tokens_(tokens_of(text.all())) {
  WEIR_ASSERT(!tokens_.empty());
  WEIR_ASSERT(tokens_.back().kind == TokenKind::kEnd || tokens_.back().kind == TokenKind::kError);
}

TokenStream::TokenStream(const SourceText& text, std::span<const Token> tokens)
    : text_(text), tokens_(tokens.begin(), tokens.end()) {
  WEIR_ASSERT(!tokens.empty());
  const uint32_t end = tokens.back().at.end;
  if (tokens.back().kind != TokenKind::kError) tokens_.push_back({TokenKind::kEnd, {end, end}, ""});
}

const Token& TokenStream::take() {
  WEIR_ASSERT(position_ < tokens_.size(), position_);
  return tokens_[position_++];
}

void TokenStream::skip(size_t count) {
  WEIR_ASSERT(position_ + count <= tokens_.size(), position_, count);
  position_ += count;
}

void TokenStream::put_back() {
  WEIR_ASSERT(position_ > 0);
  --position_;
}

const Token& TokenStream::peek(size_t ahead) const { return tokens_[std::min(position_ + ahead, tokens_.size() - 1)]; }

bool TokenStream::take_words(std::string_view words) {
  size_t count = 0;
  for (size_t begin = 0; begin <= words.size(); ++count) {
    const size_t end = std::min(words.find(' ', begin), words.size());
    if (!peek(count).is_word(words.substr(begin, end - begin))) return false;
    begin = end + 1;
  }
  position_ += count;
  return true;
}

bool TokenStream::take_symbol(std::string_view symbol) {
  if (!is_at_symbol(symbol)) return false;
  ++position_;
  return true;
}

Result<void> TokenStream::expect_words(std::string_view words) {
  if (take_words(words)) return {};
  return unexpected(ascii_upper(words));
}

Result<void> TokenStream::expect_symbol(std::string_view symbol) {
  if (take_symbol(symbol)) return {};
  return unexpected(fmt::format("\"{}\"", symbol));
}

Result<void> TokenStream::expect_list_end() {
  if (take_symbol(")")) return {};
  return unexpected("\",\" or \")\"");
}

Span TokenStream::since(Span begin) const { return {begin.begin, position_ == 0 ? begin.end : tokens_[position_ - 1].at.end}; }

std::unexpected<Error> TokenStream::error_at(const Token& at, SqlState state, std::string_view summary,
                                             std::string_view hint) const {
  return text_.error_at(at.at, state, summary, hint);
}

std::unexpected<Error> TokenStream::unexpected(std::string_view expected) const {
  const Token& here = peek();
  if (here.kind == TokenKind::kError) return error_at(here, here.state, here.text, here.hint);
  const bool follows_alias = bare_alias_ && *bare_alias_ + 1 == position_;
  for (size_t at = position_ - (follows_alias ? 1 : 0); at <= position_; ++at) {
    if (const UnsupportedSyntax* known = unsupported_alias_clause(std::span(tokens_).subspan(at)))
      return error_at(tokens_[at], known->state, known->summary, known->hint);
  }
  if (follows_alias) {
    // In SELECT a FORM events or SELECT a count(*), the word was parsed as an alias, so the error is detected one token late.
    constexpr std::string_view kAfterNames[] = {"from", "where", "group", "having", "delay", "cooldown", "notify"};
    const Token& alias = tokens_[position_ - 1];
    const std::string_view meant = here.is_symbol("(") || here.is_symbol(".") ? "" : nearest(alias.text, kAfterNames);
    const std::string hint =
        meant.empty() ? "expected \",\" before it" : fmt::format("expected {}; {}", expected, did_you_mean(meant));
    if (!meant.empty() || here.kind == TokenKind::kSymbol) {
      return error_at(alias, SqlState::kSyntaxError, fmt::format("syntax error at or near \"{}\"", text_.at(alias.at)), hint);
    }
  }
  if (const UnsupportedSyntax* known = unsupported_clause(rest()))
    return error_at(here, known->state, known->summary, known->hint);
  const std::string hint = fmt::format("expected {}", expected);
  if (here.kind == TokenKind::kEnd) return error_at(here, SqlState::kSyntaxError, "syntax error at end of input", hint);
  return error_at(here, SqlState::kSyntaxError, fmt::format("syntax error at or near \"{}\"", text_.at(here.at)), hint);
}

Result<Identifier> TokenStream::expect_name(std::string_view expected) {
  const Token& here = peek();
  if (here.kind == TokenKind::kQuotedName) return identifier_of(take());
  if (here.kind != TokenKind::kName) return unexpected(expected);
  const columnar::KeywordCategory kind = columnar::keyword_category(here.text);
  if (kind == columnar::KeywordCategory::kUnreserved || kind == columnar::KeywordCategory::kColumnName)
    return identifier_of(take());
  if (unsupported_clause(rest()) != nullptr) return unexpected(expected);
  return error_at(here, SqlState::kSyntaxError, fmt::format("syntax error at or near \"{}\"", text_.at(here.at)),
                  fmt::format("expected {}; to use a reserved word as a name, quote it: \"{}\"", expected, here.text));
}

Result<std::vector<Identifier>> TokenStream::expect_names(std::string_view expected) {
  std::vector<Identifier> names;
  do {
    WEIR_TRY(names.emplace_back(), expect_name(expected));
  } while (take_symbol(","));
  return names;
}

Result<std::vector<Identifier>> TokenStream::expect_name_list(std::string_view expected) {
  WEIR_CHECK(expect_symbol("("));
  WEIR_TRY(std::vector<Identifier> names, expect_names(expected));
  WEIR_CHECK(expect_list_end());
  return names;
}

Result<Identifier> TokenStream::expect_string(std::string_view expected) {
  if (peek().kind != TokenKind::kString) return unexpected(expected);
  return identifier_of(take());
}

}  // namespace weir::sql
