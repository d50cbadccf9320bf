#include "weir/console/panel_alert/bound_query.h"

#include <algorithm>
#include <map>
#include <span>

#include <fmt/format.h>

#include "weir/sql/parser/lexer.h"
#include "weir/sql/parser/print.h"

namespace weir::console {
namespace {

constexpr size_t kBoundQueryBytesMax = size_t{1} << 20;

std::map<std::string, std::string> panel_variable_texts(const WatchedPanel& panel, int64_t last_ms) {
  std::map<std::string, std::string> texts;
  texts["time_from"] = last_ms == 0 ? "TIMESTAMPTZ '0001-01-01'" : "(" + range_start_sql(last_ms) + ")";
  texts["time_to"] = last_ms == 0 ? "TIMESTAMPTZ '9999-12-31'" : "now()";
  for (const auto& [name, type, value] : panel.bindings) {
    const std::string literal = value ? sql::print_string(*value) : "NULL";
    texts[name] = type.empty() ? literal : fmt::format("CAST({} AS {})", literal, type);
  }
  return texts;
}

// The index of the first of `words` outside of parentheses, or the number of tokens.
size_t find_outer_word(std::span<const sql::Token> tokens, std::initializer_list<std::string_view> words) {
  int depth = 0;
  for (size_t i = 0; i < tokens.size(); ++i) {
    depth += static_cast<int>(tokens[i].is_symbol("(")) - static_cast<int>(tokens[i].is_symbol(")"));
    if (depth != 0 || (i > 0 && (tokens[i - 1].is_symbol(":") || tokens[i - 1].is_symbol(".") || tokens[i - 1].is_word("as"))))
      continue;
    if (std::ranges::any_of(words, [&](std::string_view word) { return tokens[i].is_word(word); })) return i;
  }
  return tokens.size();
}

// `order` begins with ORDER BY.
bool sorts_newest_first(std::span<const sql::Token> order, const WatchedPanel& panel) {
  if (order.size() < 4 || !order[3].is_word("desc")) return false;
  for (size_t i = 0; i < panel.columns.size(); ++i) {
    if (panel.columns[i].description.role == sql::ColumnRole::kTime)
      return order[2].text == panel.columns[i].name || order[2].text == std::to_string(i + 1);
  }
  return false;
}

// Makes one kParameter token of each :name. A colon in brackets after an operand belongs to an array slice.
std::vector<sql::Token> with_variable_tokens(std::span<const sql::Token> tokens,
                                             const std::map<std::string, std::string>& texts) {
  using enum sql::TokenKind;
  std::vector<sql::Token> joined;
  int brackets = 0;
  for (size_t i = 0; i < tokens.size(); ++i) {
    const bool is_slice =
        brackets > 0 && (tokens[i - 1].kind != kSymbol || tokens[i - 1].is_symbol(")") || tokens[i - 1].is_symbol("]"));
    sql::Token& token = joined.emplace_back(tokens[i]);
    brackets += static_cast<int>(token.is_symbol("[")) - static_cast<int>(token.is_symbol("]"));
    if (!token.is_symbol(":") || is_slice || i + 1 == tokens.size()) continue;
    const sql::Token& name = tokens[i + 1];
    if ((name.kind != kName && name.kind != kQuotedName) || !texts.contains(name.text)) continue;
    token = {.kind = kParameter, .at = {token.at.begin, name.at.end}, .text = name.text};
    ++i;
  }
  return joined;
}

Result<BoundPanelQuery> substitute_panel_variables(std::string_view text, std::span<const sql::Token> tokens,
                                                   const std::map<std::string, std::string>& texts) {
  const auto is_variable = [&](size_t i) {
    return tokens[i].kind == sql::TokenKind::kParameter && texts.contains(tokens[i].text);
  };
  const auto is_null = [&](size_t i) {
    return i < tokens.size() && (tokens[i].is_word("null") || (is_variable(i) && texts.at(tokens[i].text) == "NULL"));
  };
  BoundPanelQuery bound;
  for (size_t i = 0; i < tokens.size(); ++i) {
    const sql::Token& token = tokens[i];
    if (i > 0) bound.sql += text.substr(tokens[i - 1].at.end, token.at.begin - tokens[i - 1].at.end);
    if (is_variable(i)) {
      bound.variables.insert(token.text);
      bound.sql += texts.at(token.text);
    } else if (i > 0 && (token.is_symbol("=") || token.is_symbol("<>")) && (is_null(i - 1) || is_null(i + 1))) {
      // A stored query rejects `x = NULL` as a mistake. `x >= NULL` is NULL too, and needs no cast to the unknown type of x.
      bound.sql += ">=";
    } else {
      bound.sql += text.substr(token.at.begin, token.at.end - token.at.begin);
    }
    if (bound.sql.size() > kBoundQueryBytesMax)
      return fail(ErrorCode::kInvalidArgument, "the query with the values of its variables is longer than 1 MiB");
  }
  return bound;
}

}  // namespace

std::string range_start_sql(int64_t last_ms) { return fmt::format("now() - INTERVAL '{} seconds'", (last_ms + 999) / 1000); }

Result<BoundPanelQuery> bind_panel_variables(const WatchedPanel& panel, int64_t last_ms) {
  const std::vector<sql::Token> all = sql::tokens_of(panel.sql);
  if (all.back().kind == sql::TokenKind::kError) return fail(ErrorCode::kInvalidArgument, all.back().text);
  const std::span<const sql::Token> tokens(all.data(), all.size() - 1);
  if (tokens.empty()) return fail(ErrorCode::kInvalidArgument, "the panel has no query, or you are not permitted to see it");
  const size_t order = find_outer_word(tokens, {"order"});
  const bool has_limit = find_outer_word(tokens, {"limit", "offset", "fetch"}) < tokens.size();
  const std::map<std::string, std::string> texts = panel_variable_texts(panel, last_ms);
  WEIR_TRY(BoundPanelQuery bound,
           substitute_panel_variables(panel.sql, with_variable_tokens(has_limit ? tokens : tokens.first(order), texts), texts));
  bound.is_append_only = panel.is_append_only && !has_limit && (last_ms == 0 || !bound.uses_range());
  bound.is_limited_by_value = has_limit && order < tokens.size() && !sorts_newest_first(tokens.subspan(order), panel);
  return bound;
}

}  // namespace weir::console
