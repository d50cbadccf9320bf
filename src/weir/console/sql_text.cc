#include "weir/console/sql_text.h"

#include <algorithm>
#include <vector>

#include "weir/base/text_file.h"
#include "weir/sql/parser/lexer.h"

namespace weir::console {
namespace {

// curl -d labels every body as a form. A real form is not valid SQL.
constexpr std::string_view kSqlTypes[] = {"application/sql", "application/x-www-form-urlencoded", ""};
constexpr size_t kSqlBytesMax = 1 << 20;

}  // namespace

http::RouteOptions sql_body() { return {.content_types = kSqlTypes, .body_bytes_max = kSqlBytesMax}; }

Result<std::string> sql_of(http::Request& request) {
  Result<std::string> sql = text_of_file(request.body);
  if (!sql) return fail(SqlState::kCharacterNotInRepertoire, "could not read the SQL text: " + sql.error().message());
  return sql;
}

bool is_query(std::string_view sql) {
  const std::vector<sql::Token> tokens = sql::tokens_of(sql);
  const sql::Token& first = tokens.front();
  if (!first.is_word("select") && !first.is_word("with") && !first.is_word("values") && !first.is_word("subscribe") &&
      !first.is_word("backtest") && !first.is_symbol("("))
    return false;
  const auto end = std::ranges::find_if(tokens, [](const sql::Token& token) { return token.is_symbol(";"); });
  return std::all_of(end, tokens.end(),
                     [](const sql::Token& token) { return token.is_symbol(";") || token.kind == sql::TokenKind::kEnd; });
}

}  // namespace weir::console
