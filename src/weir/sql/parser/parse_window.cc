// OVER (PARTITION BY ... ORDER BY ... ROWS or RANGE BETWEEN ... AND ...)
#include <algorithm>
#include <string>

#include "weir/base/text.h"
#include "weir/sql/parser/grammar.h"

namespace weir::sql {
namespace {

// Returns the offset in rows, or nullopt for UNBOUNDED.
Result<std::optional<int64_t>> parse_frame_bound(TokenStream& in, bool is_begin) {
  if (in.take_words("current row")) return std::optional<int64_t>(0);
  if (in.take_words("unbounded")) {
    WEIR_CHECK(in.expect_words(is_begin ? "preceding" : "following"));
    return std::optional<int64_t>();
  }
  if (in.is_at_symbol("-") && in.peek(1).kind == TokenKind::kNumber) {
    if (parse_integer<int64_t>(in.peek(1).text).value_or(1) != 0)
      return in.error_at(in.peek(), SqlState::kInvalidPrecedingOrFollowingSize, "frame offset must not be negative");
    in.take();
  }
  if (in.is_at("null")) return in.error_at(in.peek(), SqlState::kNullValueNotAllowed, "frame offset must not be null");
  const auto rows = parse_integer<int64_t>(in.peek().text);
  if (in.peek().kind != TokenKind::kNumber || !rows) return in.unexpected("UNBOUNDED, CURRENT ROW or a number of rows");
  in.take();
  if (in.take_words("following")) return rows;
  if (!in.take_words("preceding")) return in.unexpected("PRECEDING or FOLLOWING");
  return std::optional(-*rows);
}

// A bound of RANGE. With an offset, it returns -1 or 1. An offset of 0 is CURRENT ROW, which any ORDER BY accepts.
Result<std::optional<int64_t>> parse_range_bound(TokenStream& in, ParseState& state, bool is_begin, ExprPtr& offset) {
  const bool is_zero = in.peek().kind == TokenKind::kNumber && in.peek().text.find_first_not_of('0') == std::string::npos &&
                       (in.peek(1).is_word("preceding") || in.peek(1).is_word("following"));
  if (is_zero || in.is_at("unbounded") || (in.is_at("current") && in.peek(1).is_word("row")))
    return parse_frame_bound(in, is_begin);
  WEIR_TRY(offset, parse_expression(in, state));
  if (in.take_words("following")) return std::optional<int64_t>(1);
  if (!in.take_words("preceding")) return in.unexpected("PRECEDING or FOLLOWING");
  return std::optional<int64_t>(-1);
}

Result<void> parse_frame(TokenStream& in, ParseState& state, WindowSpec& window) {
  const Token& kind = in.take();
  const bool is_range = kind.text == "range";
  const auto parse_bound = [&](bool is_begin, ExprPtr& offset) {
    return is_range ? parse_range_bound(in, state, is_begin, offset) : parse_frame_bound(in, is_begin);
  };
  window.has_frame = true;
  window.counts_rows = kind.text == "rows";
  window.end = 0;
  const bool has_end = in.take_words("between");
  WEIR_TRY(window.begin, parse_bound(true, window.begin_offset));
  if (has_end) {
    WEIR_CHECK(in.expect_words("and"));
    WEIR_TRY(window.end, parse_bound(false, window.end_offset));
  }
  if (is_range && window.begin && window.end && *window.begin > *window.end) {
    return in.error_at(kind, SqlState::kWindowingError,
                       *window.begin == 0 ? "frame starting from current row cannot have preceding rows"
                                          : "frame starting from following row cannot have preceding rows",
                       "write the earlier bound first, as in RANGE BETWEEN 5 PRECEDING AND CURRENT ROW");
  }
  const bool has_distance = window.begin.value_or(0) != 0 || window.end.value_or(0) != 0;
  if (!window.counts_rows && !is_range && has_distance)
    return in.error_at(kind, SqlState::kFeatureNotSupported, "GROUPS with offset PRECEDING/FOLLOWING is not supported",
                       "use ROWS or RANGE, as in ROWS BETWEEN 5 PRECEDING AND CURRENT ROW");
  if (in.is_at("exclude")) return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "EXCLUDE is not supported", "remove it");
  return {};
}

bool begins_window_part(const Token& token) {
  return token.is_word("partition") || token.is_word("order") || token.is_word("rows") || token.is_word("range") ||
         token.is_word("groups");
}

// Whether a window definition starts with the name of another window, as in (w ORDER BY ...). A misspelled keyword does not.
bool is_at_base_window(const TokenStream& in) {
  return in.peek().kind == TokenKind::kName && !begins_window_part(in.peek()) &&
         (in.peek(1).is_symbol(")") || begins_window_part(in.peek(1)));
}

}  // namespace

Result<std::shared_ptr<WindowSpec>> parse_window_spec(TokenStream& in, ParseState& state) {
  const Span begin = in.peek().at;
  if (!in.is_at_symbol("(")) return in.unexpected("(PARTITION BY ... ORDER BY ...) or a window name");
  in.take();
  if (is_at_base_window(in))
    return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "a window definition cannot refer to a named window",
                       "use OVER name without parentheses, or repeat the definition");
  auto window = std::make_shared<WindowSpec>();
  if (in.take_words("partition")) {
    WEIR_CHECK(in.expect_words("by"));
    WEIR_CHECK(parse_expression_list(in, state, window->partition));
  }
  if (in.take_words("order")) WEIR_CHECK(parse_order_by(in, state, window->order));
  if (in.is_at("rows") || in.is_at("range") || in.is_at("groups")) WEIR_CHECK(parse_frame(in, state, *window));
  if (!in.take_symbol(")")) return in.unexpected("PARTITION BY, ORDER BY, ROWS or \")\"");
  window->at = in.since(begin);
  return window;
}

// Parses WINDOW name AS (...), ... and resolves the window references from index `first` on.
Result<void> parse_window_clause(TokenStream& in, ParseState& state, size_t first) {
  std::vector<std::pair<std::string, std::shared_ptr<WindowSpec>>> known;
  if (in.is_at("window") && in.peek(2).is_word("as")) {
    in.take();
    do {
      WEIR_TRY(const Identifier word, in.expect_name("a window name"));
      WEIR_CHECK(in.expect_words("as"));
      WEIR_TRY(std::shared_ptr<WindowSpec> window, parse_window_spec(in, state));
      known.emplace_back(word.text, std::move(window));
    } while (in.take_symbol(","));
  }
  for (size_t i = first; i < state.window_references.size(); ++i) {
    const auto& [expr, word] = state.window_references[i];
    const auto found = std::ranges::find(known, word.text, &std::pair<std::string, std::shared_ptr<WindowSpec>>::first);
    if (found == known.end())
      return in.text().error_at(word.at, SqlState::kUndefinedObject, "window \"" + word.text + "\" does not exist",
                                "add WINDOW " + word.text + " AS (PARTITION BY ... ORDER BY ...)");
    expr->over = found->second;
  }
  state.window_references.resize(first);
  return {};
}

}  // namespace weir::sql
