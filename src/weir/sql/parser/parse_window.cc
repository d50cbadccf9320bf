// OVER (PARTITION BY ... ORDER BY ... ROWS BETWEEN ... AND ...)
#include <algorithm>
#include <charconv>

#include "weir/sql/parser/parser.h"

namespace weir::sql {

Result<std::shared_ptr<WindowSpec>> Parser::window_spec() {
  const Span begin = peek().at;
  if (!is_at_symbol("(")) return unexpected("(PARTITION BY ... ORDER BY ...) or the name of a window");
  take();
  auto window = std::make_shared<WindowSpec>();
  if (take_words("partition")) {
    WEIR_CHECK(expect_words("by"));
    do {
      WEIR_TRY(ExprPtr by, expression());
      window->partition.push_back(std::move(by));
    } while (take_symbol(","));
  }
  if (take_words("order")) WEIR_CHECK(order_by(window->order));
  if (is_at("rows") || is_at("range") || is_at("groups")) WEIR_CHECK(frame(*window));
  if (!take_symbol(")")) return unexpected("PARTITION BY, ORDER BY, ROWS or )");
  window->at = since(begin);
  return window;
}

// WINDOW name AS (...), ...: gives them to the terms from number `first` on that name them.
Result<void> Parser::named_windows(size_t first) {
  std::vector<std::pair<std::string, std::shared_ptr<WindowSpec>>> known;
  if (is_at("window") && peek(2).is_word("as")) {
    take();
    do {
      WEIR_TRY(const Identifier word, name("a name for the window"));
      WEIR_CHECK(expect_words("as"));
      WEIR_TRY(std::shared_ptr<WindowSpec> window, window_spec());
      known.emplace_back(word.text, std::move(window));
    } while (take_symbol(","));
  }
  for (size_t i = first; i < named_windows_.size(); ++i) {
    const auto& [expr, word] = named_windows_[i];
    const auto found = std::ranges::find(known, word.text, &std::pair<std::string, std::shared_ptr<WindowSpec>>::first);
    if (found == known.end())
      return text_.error_at(word.at, SqlState::kUndefinedObject, "window \"" + word.text + "\" does not exist",
                            "write WINDOW " + word.text + " AS (PARTITION BY ... ORDER BY ...)");
    expr->over = found->second;
  }
  named_windows_.resize(first);
  return {};
}

Result<void> Parser::frame(WindowSpec& window) {
  const Token& kind = take();
  window.has_frame = true;
  window.counts_rows = kind.text == "rows";
  window.end = 0;
  if (!take_words("between")) {
    WEIR_TRY(window.begin, frame_edge(true));
  } else {
    WEIR_TRY(window.begin, frame_edge(true));
    WEIR_CHECK(expect_words("and"));
    WEIR_TRY(window.end, frame_edge(false));
  }
  const bool has_distance = window.begin.value_or(0) != 0 || window.end.value_or(0) != 0;
  if (!window.counts_rows && has_distance)
    return error_at(kind, SqlState::kFeatureNotSupported, "RANGE and GROUPS with a distance are not there yet",
                    "write ROWS BETWEEN 5 PRECEDING AND CURRENT ROW");
  if (is_at("exclude")) return error_at(peek(), SqlState::kFeatureNotSupported, "EXCLUDE is not there yet", "leave it out");
  return {};
}

// Nothing for UNBOUNDED.
Result<std::optional<int64_t>> Parser::frame_edge(bool is_begin) {
  if (take_words("current row")) return std::optional<int64_t>(0);
  if (take_words("unbounded")) {
    WEIR_CHECK(expect_words(is_begin ? "preceding" : "following"));
    return std::optional<int64_t>();
  }
  if (is_at_symbol("-") && peek(1).kind == TokenKind::kNumber) {
    return error_at(peek(), SqlState::kInvalidPrecedingOrFollowingSize, "frame offset must not be negative");
  }
  if (is_at("null")) return error_at(peek(), SqlState::kNullValueNotAllowed, "frame offset must not be null");
  const Token& number = peek();
  int64_t rows = 0;
  const auto [end, problem] = std::from_chars(number.text.data(), number.text.data() + number.text.size(), rows);
  if (number.kind != TokenKind::kNumber || problem != std::errc() || end != number.text.data() + number.text.size()) {
    return unexpected("UNBOUNDED, CURRENT ROW or a number of rows");
  }
  take();
  if (take_words("following")) return std::optional(rows);
  if (!take_words("preceding")) return unexpected("PRECEDING or FOLLOWING");
  return std::optional(-rows);
}

}  // namespace weir::sql
