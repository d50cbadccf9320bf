#include "weir/pgwire/copy/copy_splitter.h"

#include <algorithm>
#include <charconv>

#include "weir/base/sql_state.h"
#include "weir/pgwire/positions.h"

namespace weir::pgwire {
namespace {

bool ends_copy_field(char c, char delimiter) { return c == delimiter || c == '\n' || c == '\r'; }

// Decodes the escape sequence that follows a backslash at `at`, and advances `at` past it.
char unescaped_byte(std::string_view input, size_t& at) {
  const bool is_hex = input[at] == 'x';
  const std::string_view digits = input.substr(at + (is_hex ? 1 : 0), is_hex ? 2 : 3);
  unsigned value = 0;
  const auto [end, problem] = std::from_chars(digits.data(), digits.data() + digits.size(), value, is_hex ? 16 : 8);
  if (problem == std::errc()) {
    at = static_cast<size_t>(end - input.data());
    return static_cast<char>(value);
  }
  constexpr std::string_view kLetters = "bfnrtv";
  const size_t letter = kLetters.find(input[at++]);
  return letter == std::string_view::npos ? input[at - 1] : "\b\f\n\r\t\v"[letter];
}

// Both return the position after the field, or npos if the input ends inside quotes.
size_t split_text_field(std::string_view input, size_t at, const CopyOptions& options, CopyField& field) {
  const size_t begin = at;
  while (at < input.size() && !ends_copy_field(input[at], options.delimiter)) {
    const char c = input[at++];
    field.text += c == '\\' && at < input.size() ? unescaped_byte(input, at) : c;
  }
  field.is_null = input.substr(begin, at - begin) == options.null;
  return at;
}

size_t split_csv_field(std::string_view input, size_t at, const CopyOptions& options, CopyField& field) {
  bool is_inside = false;
  while (at < input.size() && (is_inside || !ends_copy_field(input[at], options.delimiter))) {
    const char c = input[at++];
    if (is_inside && c == options.escape && at < input.size() && (input[at] == options.quote || input[at] == options.escape)) {
      field.text += input[at++];
    } else if (c == options.quote) {
      is_inside = !is_inside;
      field.is_quoted = true;
    } else {
      field.text += c;
    }
  }
  field.is_null = !field.is_quoted && field.text == options.null;
  return is_inside ? std::string_view::npos : at;
}

}  // namespace

Result<bool> CopySplitter::next(std::string_view& input, bool is_last, const CopyOptions& options, CopyRow& row) {
  constexpr size_t kFieldsMax = 16'384;
  if (input.empty()) return false;
  row.fields.clear();
  row.line = line_;
  size_t at = 0;
  do {
    if (row.fields.size() == kFieldsMax) return fail(SqlState::kBadCopyFileFormat, "extra data after last expected column");
    const size_t begin = row.fields.empty() ? 0 : at + 1;
    at = (options.is_csv() ? split_csv_field : split_text_field)(input, begin, options, row.fields.emplace_back());
  } while (at < input.size() && input[at] == options.delimiter);
  // The next piece may continue the field, or complete a CR LF.
  if (!is_last && (at >= input.size() || input.substr(at) == "\r")) return false;
  if (at == std::string_view::npos) return fail(SqlState::kBadCopyFileFormat, "unterminated CSV quoted field");
  const std::string_view ending = input.substr(at, input.substr(at, 2) == "\r\n" ? 2 : 1);
  if (ending == "\r" && has_line_feeds_) {
    return fail_with_hint(SqlState::kBadCopyFileFormat, "carriage return found in data",
                          options.is_csv() ? "Quote the field." : "Use \"\\r\" to represent carriage return.");
  }
  has_line_feeds_ = has_line_feeds_ || ending.ends_with('\n');
  row.is_end_marker = input.substr(0, at) == "\\.";
  line_ += 1 + static_cast<uint64_t>(std::ranges::count(input.substr(0, at), '\n'));
  input.remove_prefix(at + ending.size());
  return true;
}

}  // namespace weir::pgwire
