#include "weir/pgwire/script.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/parse_prefix.h"
#include "weir/pgwire/positions.h"
#include "weir/sql/parser/lexer.h"

namespace weir::pgwire {
namespace {

using sql::Token;
using sql::TokenKind;

constexpr std::string_view kCommandWords[] = {"set",      "reset",  "begin",     "start",   "commit",  "end",
                                              "rollback", "abort",  "savepoint", "release", "discard", "deallocate",
                                              "unlisten", "listen", "close",     "lock"};

// EXPLAIN [(options) | ANALYZE | VERBOSE] EXECUTE
bool explains_execute(const std::vector<Token>& tokens) {
  size_t at = 1;
  if (tokens[at].is_symbol("(")) {
    while (at + 1 < tokens.size() && !tokens[at - 1].is_symbol(")")) ++at;
  }
  while (tokens[at].is_word("analyze") || tokens[at].is_word("analyse") || tokens[at].is_word("verbose")) ++at;
  return tokens[at].is_word("execute");
}

bool is_create_table(const std::vector<Token>& tokens) { return tokens.front().is_word("create") && tokens[1].is_word("table"); }

// In a plain CREATE TABLE, AS occurs only inside parentheses.
bool is_create_table_as(const std::vector<Token>& tokens) {
  if (!is_create_table(tokens)) return false;
  int depth = 0;
  return std::ranges::any_of(tokens, [&](const Token& token) {
    depth += token.is_symbol("(") ? 1 : token.is_symbol(")") ? -1 : 0;
    return depth == 0 && token.is_word("as");
  });
}

StatementKind kind_of(const std::vector<Token>& tokens) {
  const Token& word = tokens.front();
  if (word.is_word("select") || word.is_word("with") || word.is_word("values") || word.is_word("subscribe") ||
      word.is_word("backtest") || word.is_symbol("("))
    return StatementKind::kQuery;
  if (word.kind != TokenKind::kName) return StatementKind::kOther;
  constexpr std::string_view kWriteWords[] = {"insert", "update", "delete", "truncate", "refresh", "test", "grant", "revoke"};
  const bool is_about_role = (word.is_word("create") || word.is_word("drop")) && tokens[1].is_word("role");
  if (std::ranges::contains(kWriteWords, word.text) || is_create_table_as(tokens) || is_about_role) return StatementKind::kWrite;
  if (word.is_word("declare")) return StatementKind::kDeclare;
  if (word.is_word("fetch") || word.is_word("move")) return StatementKind::kFetch;
  if (word.is_word("copy")) return StatementKind::kCopy;
  if (word.is_word("prepare")) return StatementKind::kPrepare;
  if (word.is_word("execute") || (word.is_word("explain") && explains_execute(tokens))) return StatementKind::kExecute;
  if (std::ranges::contains(kCommandWords, word.text)) return StatementKind::kCommand;
  // The engine executes SHOW SOURCES; the session executes SHOW timezone.
  constexpr std::string_view kObjects[] = {"create",       "sources", "tables",     "sinks",      "views",
                                           "materialized", "alerts",  "indexes",    "statistics", "connectors",
                                           "dashboards",   "jobs",    "watermarks", "waiting",    "functions",
                                           "warnings",     "schemas", "roles",      "grants",     "endpoints"};
  return word.is_word("show") && !std::ranges::contains(kObjects, tokens[1].text) ? StatementKind::kCommand
                                                                                  : StatementKind::kOther;
}

// Enough tokens for kind_of(). Tokenizes only the start of the statement where that suffices.
std::vector<Token> first_tokens(std::string_view statement) {
  constexpr size_t kBeginningBytes = 128;
  std::vector<Token> tokens = sql::tokens_of(statement.substr(0, kBeginningBytes));
  const bool suffices = statement.size() <= kBeginningBytes ||
                        (tokens.size() > 3 && !tokens.front().is_word("explain") && !is_create_table(tokens));
  return suffices ? std::move(tokens) : sql::tokens_of(statement);
}

Result<size_t> parameter_number(std::string_view text, const Token& parameter, size_t limit) {
  const std::string_view written = text.substr(parameter.at.begin, parameter.at.end - parameter.at.begin);
  const auto number = parse_prefix<size_t>(written.substr(1));
  if (number >= 1 && number <= limit) return number;
  return sql::SourceText(text).error_at(parameter.at, SqlState::kUndefinedParameter,
                                        fmt::format("there is no parameter {}", written),
                                        fmt::format("parameters are numbered from $1 to ${}", kParametersMax));
}

}  // namespace

std::optional<ScriptStatement> Script::next() {
  for (;;) {
    const size_t begin = text_.find_first_not_of("; \t\r\n", position_);
    if (begin == std::string_view::npos) return std::nullopt;
    const size_t end = sql::statement_end(text_, begin);
    const std::string_view text = text_.substr(begin, end - begin);
    const bool is_first = std::exchange(position_, end) == 0;
    if (text.size() > sql::kTextBytesMax) return ScriptStatement{text, StatementKind::kOther};
    // A script of DDL that ends in a malformed statement is still one unit, and fails as a whole.
    const bool may_be_malformed = !is_first && end == text_.size();
    const std::vector<Token> tokens = may_be_malformed ? sql::tokens_of(text) : first_tokens(text);
    if (tokens.front().kind == TokenKind::kEnd) continue;
    const bool is_malformed = may_be_malformed && tokens.back().kind == TokenKind::kError;
    return ScriptStatement{text.substr(tokens.front().at.begin), is_malformed ? StatementKind::kOther : kind_of(tokens)};
  }
}

Result<std::optional<ScriptStatement>> first_statement(std::string_view text) { return Script(text).next(); }

Result<void> check_statement_size(size_t bytes) {
  if (bytes <= sql::kTextBytesMax) return {};
  return fail_with_hint(SqlState::kProgramLimitExceeded,
                        fmt::format("the statement is longer than {} MiB", sql::kTextBytesMax >> 20),
                        "Split it into several statements. Parameter values count toward the limit.");
}

Result<size_t> parameter_count(std::string_view text) {
  size_t limit = 0;
  if (!text.contains('$')) return limit;
  for (const Token& token : sql::tokens_of(text)) {
    if (token.kind != TokenKind::kParameter) continue;
    WEIR_TRY(const size_t number, parameter_number(text, token, kParametersMax));
    limit = std::max(limit, number);
  }
  return limit;
}

Result<BoundText> BoundText::of(std::string original, const std::vector<std::string>& literals) {
  BoundText bound;
  bound.original_ = std::move(original);
  if (literals.empty()) return bound;
  const std::string_view text = bound.original_;
  size_t copied = 0;
  for (const Token& token : sql::tokens_of(text)) {
    if (token.kind != TokenKind::kParameter) continue;
    WEIR_TRY(const size_t number, parameter_number(text, token, literals.size()));
    bound.text_ += text.substr(copied, token.at.begin - copied);
    const size_t begin = bound.text_.size();
    bound.text_ += literals[number - 1];
    WEIR_CHECK(check_statement_size(bound.text_.size()));
    bound.replacements_.push_back({begin, bound.text_.size(), token.at.begin, token.at.end});
    copied = token.at.end;
  }
  bound.text_ += text.substr(copied);
  return bound;
}

Error BoundText::map_error_position(const Error& error) const {
  const std::optional<size_t> offset = error_offset(error, text());
  if (!offset) return error;
  const auto next = std::ranges::upper_bound(replacements_, *offset, {}, &Replacement::begin);
  if (next == replacements_.begin()) return error;
  const Replacement& last = *std::prev(next);
  return with_position(error, original_, *offset < last.end ? last.original_begin : last.original_end + (*offset - last.end));
}

}  // namespace weir::pgwire
