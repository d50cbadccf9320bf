#include "weir/sql/parser/source_text.h"

#include <algorithm>
#include <functional>

#include <fmt/format.h>

#include "weir/base/utf8.h"
#include "weir/codec/unicode.h"

namespace weir::sql {

namespace {

// A long line is truncated around the position.
constexpr size_t kBeforeMax = 80;
constexpr size_t kShownMax = 160;

constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

bool ends_line(char c) { return c == '\n' || c == '\r'; }

size_t line_number(std::string_view before) {
  size_t lines = 1;
  for (size_t i = 0; i < before.size(); ++i) {
    lines += before[i] == '\n' || (before[i] == '\r' && (i + 1 == before.size() || before[i + 1] != '\n')) ? 1 : 0;
  }
  return lines;
}

// The text with control characters replaced, and blanks of the same display width.
struct DisplayText {
  std::string text;
  std::string blanks;
};
DisplayText displayed(std::string_view text) {
  DisplayText out;
  while (!text.empty()) {
    const Character one = first_character(text);
    const bool is_control = one.code < 0x20 || (one.code >= 0x7f && one.code < 0xa0) || !one.is_valid;
    if (one.code == '\t') {
      out.text += '\t';
      out.blanks += '\t';
    } else if (is_control) {
      out.text += '?';
      out.blanks += ' ';
    } else {
      out.text += text.substr(0, one.bytes);
      out.blanks.append(codec::character_width(one.code), ' ');
    }
    text.remove_prefix(one.bytes);
  }
  return out;
}

}  // namespace

std::unexpected<Error> SourceText::error_at(Span at, SqlState state, std::string_view summary, std::string_view hint) const {
  return relation_error_at(at, {}, state, summary, hint);
}

std::unexpected<Error> SourceText::relation_error_at(Span at, std::string_view relation, SqlState state, std::string_view summary,
                                                     std::string_view hint) const {
  const size_t place = std::min<size_t>(at.begin, text_.size());
  size_t begin = place;
  while (begin > 0 && !ends_line(text_[begin - 1])) --begin;
  size_t end = place;
  while (end < text_.size() && !ends_line(text_[end])) ++end;
  if (begin == 0 && text_.starts_with(kByteOrderMark)) begin = std::min(kByteOrderMark.size(), place);

  const std::string_view line = text_.substr(begin, end - begin);
  const size_t column = place - begin;
  const size_t from = column > kBeforeMax ? character_start(line, column - kBeforeMax / 2) : 0;
  const size_t to = line.size() - from > kShownMax ? character_start(line, from + kShownMax) : line.size();
  const DisplayText before = displayed(line.substr(from, column - from));
  const DisplayText after = displayed(line.substr(column, to - column));

  const std::string label = fmt::format("line {}: {}", line_number(text_.substr(0, begin)), from > 0 ? "..." : "");
  std::string message = fmt::format("{}\n{}{}{}{}\n{}{}^", summary, label, before.text, after.text, to < line.size() ? "..." : "",
                                    std::string(label.size(), ' '), before.blanks);
  if (!hint.empty()) message += fmt::format(" {}", hint);
  const auto characters = static_cast<uint32_t>(std::ranges::count_if(text_.substr(0, place), std::not_fn(is_utf8_continuation)));
  return fail(Error(state, std::move(message))
                  .with(SqlDetail{.summary = std::string(summary),
                                  .hint = std::string(hint),
                                  .position = characters + 1,
                                  .object = std::string(relation)}));
}

std::unexpected<Error> SourceText::error_at(Span at, const Error& error, std::string_view hint) const {
  const SqlDetail* const detail = error.sql_detail();
  if (detail == nullptr) return error_at(at, sql_state_of(error), error.message(), hint);
  return relation_error_at(at, detail->object, sql_state_of(error), detail->summary, hint.empty() ? detail->hint : hint);
}

std::string summary_of(const Error& error) {
  return error.sql_detail() != nullptr ? error.sql_detail()->summary : error.message();
}

Error without_position(const Error& error) {
  if (error.sql_detail() == nullptr) return error;
  SqlDetail detail = *error.sql_detail();
  detail.position = 0;
  return error.with(std::move(detail));
}

}  // namespace weir::sql
