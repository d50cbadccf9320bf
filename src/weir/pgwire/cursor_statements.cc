#include "weir/pgwire/cursor_statements.h"

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/pgwire/token_reader.h"

namespace weir::pgwire {

Result<DeclareStatement> parse_declare(std::string_view text) {
  TokenReader tokens(text);
  tokens.take();
  DeclareStatement declared;
  WEIR_TRY(declared.name, tokens.name("a cursor name"));
  while (!tokens.take_keywords("cursor")) {
    if (tokens.take_keywords("no")) continue;
    if (tokens.peek().is_word("binary"))
      return tokens.reject(SqlState::kFeatureNotSupported, "binary cursors are not supported", "omit BINARY");
    if (!tokens.take_keywords("scroll") && !tokens.take_keywords("insensitive") && !tokens.take_keywords("asensitive"))
      return tokens.unexpected("CURSOR FOR");
  }
  if (tokens.take_keywords("with")) {
    declared.is_holdable = true;
    if (!tokens.take_keywords("hold")) return tokens.unexpected("HOLD");
  } else if (tokens.take_keywords("without")) {
    if (!tokens.take_keywords("hold")) return tokens.unexpected("HOLD");
  }
  if (!tokens.take_keywords("for")) return tokens.unexpected("FOR and a query");
  declared.query = tokens.rest();
  return declared;
}

Result<FetchStatement> parse_fetch(std::string_view text) {
  TokenReader tokens(text);
  FetchStatement fetch;
  fetch.is_move = tokens.take().text == "move";
  const bool is_forward = tokens.take_keywords("forward");
  if (tokens.peek().is_word("backward") || tokens.peek().is_word("prior") || tokens.peek().is_word("last") ||
      tokens.peek().is_word("absolute") || tokens.peek().is_word("relative")) {
    return tokens.reject(SqlState::kFeatureNotSupported, "cursor can only scan forward");
  }
  if (tokens.take_keywords("all")) {
    fetch.count.reset();
  } else if (tokens.peek().kind == sql::TokenKind::kNumber) {
    const std::string& number = tokens.take().text;
    fetch.count = parse_integer<uint64_t>(number);
    if (!fetch.count) return fail(SqlState::kSyntaxError, fmt::format("\"{}\" is not a valid number of rows", number));
  } else if (!is_forward && !tokens.take_keywords("next")) {
    tokens.take_keywords("first");
  }
  if (!tokens.take_keywords("from")) tokens.take_keywords("in");
  WEIR_TRY(fetch.name, tokens.name("a cursor name"));
  WEIR_CHECK(tokens.expect_end());
  return fetch;
}

}  // namespace weir::pgwire
