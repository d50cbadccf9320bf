#include "weir/sql/parser/parser.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/sql/parser/keywords.h"
#include "weir/sql/parser/nearest.h"
#include "weir/sql/parser/unsupported_syntax.h"

namespace weir::sql {

const Token& Parser::peek(size_t ahead) const { return tokens_[std::min(place_ + ahead, tokens_.size() - 1)]; }

bool Parser::take_words(std::string_view words) {
  size_t count = 0;
  for (size_t begin = 0; begin <= words.size(); ++count) {
    const size_t end = std::min(words.find(' ', begin), words.size());
    if (!peek(count).is_word(words.substr(begin, end - begin))) return false;
    begin = end + 1;
  }
  place_ += count;
  return true;
}

bool Parser::take_symbol(std::string_view symbol) {
  if (!is_at_symbol(symbol)) return false;
  ++place_;
  return true;
}

Result<void> Parser::expect_words(std::string_view words) {
  if (take_words(words)) return {};
  std::string shown(words);
  std::ranges::transform(shown, shown.begin(), [](char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c; });
  return unexpected(shown);
}

Result<void> Parser::expect_symbol(std::string_view symbol) {
  if (take_symbol(symbol)) return {};
  return unexpected(symbol);
}

Result<void> Parser::expect_list_end() {
  if (take_symbol(")")) return {};
  return unexpected("\",\" or )");
}

Span Parser::since(Span begin) const { return {begin.begin, place_ == 0 ? begin.end : tokens_[place_ - 1].at.end}; }

std::unexpected<Error> Parser::error_at(const Token& at, SqlState state, std::string_view summary, std::string_view hint) const {
  return text_.error_at(at.at, state, summary, hint);
}

std::unexpected<Error> Parser::unexpected(std::string_view expected) const {
  const Token& here = peek();
  if (here.kind == TokenKind::kError) return error_at(here, here.state, here.text, here.hint);
  if (bare_alias_ && *bare_alias_ + 1 == place_) {
    // SELECT a FORM events, SELECT a count(*): the word was taken for a name, and what is wrong is seen too late.
    constexpr std::string_view kAfterNames[] = {"from", "where", "group", "having", "delay", "cooldown", "notify"};
    const Token& alias = tokens_[*bare_alias_];
    const std::string_view meant = here.is_symbol("(") || here.is_symbol(".") ? "" : nearest(alias.text, kAfterNames);
    const std::string hint =
        meant.empty() ? "expected \",\" before it" : fmt::format("expected {}; nearest: {}", expected, meant);
    if (!meant.empty() || here.kind == TokenKind::kSymbol) {
      return error_at(alias, SqlState::kSyntaxError, fmt::format("syntax error at \"{}\"", text_.at(alias.at)), hint);
    }
  }
  if (const UnsupportedSyntax* known = unsupported_clause(rest()))
    return error_at(here, known->state, known->summary, known->hint);
  const std::string hint = fmt::format("expected {}", expected);
  if (here.kind == TokenKind::kEnd) return error_at(here, SqlState::kSyntaxError, "the statement ends too early", hint);
  return error_at(here, SqlState::kSyntaxError, fmt::format("syntax error at \"{}\"", text_.at(here.at)), hint);
}

Identifier Parser::identifier_of(const Token& token) const {
  return {token.text, token.at, token.kind == TokenKind::kQuotedName};
}

Result<Identifier> Parser::name(std::string_view expected) {
  const Token& here = peek();
  if (here.kind == TokenKind::kQuotedName) return identifier_of(take());
  if (here.kind != TokenKind::kName) return unexpected(expected);
  const KeywordCategory kind = keyword_category(here.text);
  if (kind == KeywordCategory::kUnreserved || kind == KeywordCategory::kColumnName) return identifier_of(take());
  if (unsupported_clause(rest()) != nullptr) return unexpected(expected);
  return error_at(here, SqlState::kSyntaxError, fmt::format("{} is a word of SQL", text_.at(here.at)),
                  fmt::format("expected {}; as a name it stands in double quotes: \"{}\"", expected, here.text));
}

Result<Identifier> Parser::relation_name(std::string_view expected) {
  const Span begin = peek().at;
  WEIR_TRY(Identifier word, name(expected));
  if (!is_at_symbol(".") || word.is_quoted) return word;
  const bool is_topic = word.text + "." == kTopicsSchema;
  if (word.text == "pg_catalog" || word.text == "information_schema") {
    take();
    WEIR_TRY(const Identifier table, name("a name"));
    return Identifier{word.text + "." + table.text, since(begin), word.is_quoted};
  }
  if (!is_topic && word.text != "public")
    return error_at(peek(), SqlState::kUndefinedTable, fmt::format("there is no schema {}", word.text),
                    "write the name alone, or topics.NAME for a topic");
  std::string text = is_topic ? std::string(kTopicsSchema) : "";
  // Names of topics have dots themselves.
  for (bool is_first = true; (is_first || is_topic) && take_symbol("."); is_first = false) {
    WEIR_TRY(const Identifier part, name("a name"));
    text += (is_first ? "" : ".") + part.text;
  }
  if (is_topic && is_at_symbol("-"))
    return error_at(peek(), SqlState::kSyntaxError, "a name with this sign stands in quotes", "write topics.\"my-topic\"");
  if (is_topic) topics_.push_back(text);
  return Identifier{std::move(text), since(begin), word.is_quoted};
}

Result<Identifier> Parser::string(std::string_view expected) {
  if (peek().kind != TokenKind::kString) return unexpected(expected);
  return identifier_of(take());
}

Result<std::optional<Statement>> Parser::next() {
  while (take_symbol(";")) {
  }
  if (peek().kind == TokenKind::kEnd) return std::nullopt;
  const Span begin = peek().at;
  may_follow_ = "; or the end";
  WEIR_TRY(Statement statement, this->statement());
  statement.at = since(begin);
  if (peek().kind != TokenKind::kEnd && !take_symbol(";")) return unexpected(may_follow_);
  if (!named_windows_.empty()) {
    return text_.error_at(named_windows_[0].second.at, SqlState::kUndefinedObject, "here a window has no name",
                          "write OVER (PARTITION BY ... ORDER BY ...)");
  }
  return statement;
}

}  // namespace weir::sql
