#include "weir/pgwire/cursor_words.h"

#include <algorithm>
#include <charconv>
#include <vector>

#include <fmt/format.h>

#include "weir/pgwire/positions.h"
#include "weir/pgwire/token_reader.h"

namespace weir::pgwire {

namespace {

using sql::TokenKind;

bool is_on(const std::string& value) { return value != "false" && value != "off" && value != "0"; }

Result<void> set_option(TokenReader& words, CopyWords& copy, const std::string& option) {
  if (option == "csv" || option == "text") {
    copy.is_csv = option == "csv";
    return {};
  }
  std::string value;
  const bool has_value = !words.peek().is_symbol(",") && !words.peek().is_symbol(")") && !words.is_at_end();
  if (option == "header") {
    if (has_value && (words.peek().is_word("true") || words.peek().is_word("false") || words.peek().is_word("on") ||
                      words.peek().is_word("off")))
      value = words.take().text;
    copy.has_header = is_on(value);
    return {};
  }
  if (!has_value) return words.unexpected("a value");
  words.take_words("as");
  value = words.take().text;
  if (option == "format") {
    if (value != "csv" && value != "text")
      return fail(ErrorCode::kUnsupportedFeature, fmt::format("COPY has no format {}: there are text and csv", value));
    copy.is_csv = value == "csv";
  } else if (option == "delimiter") {
    if (value.size() != 1) return fail(SqlState::kFeatureNotSupported, "COPY delimiter must be a single one-byte character");
    copy.delimiter = value[0];
  } else if (option == "null") {
    copy.null = value;
  } else if (option != "encoding") {
    return fail_with_hint(SqlState::kSyntaxError, fmt::format("option \"{}\" not recognized", option),
                          "Supported options: FORMAT, HEADER, DELIMITER, NULL.");
  }
  return {};
}

}  // namespace

Result<Declaration> parse_declare(std::string_view text) {
  TokenReader words(text);
  words.take();
  Declaration declared;
  WEIR_TRY(declared.name, words.name("a name for the cursor"));
  while (!words.take_words("cursor")) {
    if (words.take_words("no")) continue;
    if (words.peek().is_word("binary"))
      return words.reject(SqlState::kFeatureNotSupported, "binary cursors are not supported", "omit BINARY");
    if (!words.take_words("scroll") && !words.take_words("insensitive") && !words.take_words("asensitive"))
      return words.unexpected("CURSOR FOR");
  }
  if (words.take_words("with")) {
    declared.is_held = true;
    if (!words.take_words("hold")) return words.unexpected("HOLD");
  } else if (words.take_words("without")) {
    if (!words.take_words("hold")) return words.unexpected("HOLD");
  }
  if (!words.take_words("for")) return words.unexpected("FOR and a query");
  declared.query = words.rest();
  return declared;
}

Result<FetchWords> parse_fetch(std::string_view text) {
  TokenReader words(text);
  FetchWords fetch;
  fetch.is_move = words.take().text == "move";
  const bool is_forward = words.take_words("forward");
  if (words.peek().is_word("backward") || words.peek().is_word("prior") || words.peek().is_word("last") ||
      words.peek().is_word("absolute") || words.peek().is_word("relative")) {
    return words.reject(SqlState::kFeatureNotSupported, "cursor can only scan forward");
  }
  if (words.take_words("all")) {
    fetch.count.reset();
  } else if (words.peek().kind == TokenKind::kNumber) {
    const std::string& number = words.take().text;
    uint64_t count = 0;
    const auto [end, problem] = std::from_chars(number.data(), number.data() + number.size(), count);
    if (problem != std::errc() || end != number.data() + number.size())
      return fail(SqlState::kSyntaxError, fmt::format("\"{}\" is not a valid number of rows", number));
    fetch.count = count;
  } else if (!is_forward && !words.take_words("next")) {
    words.take_words("first");
  }
  if (!words.take_words("from")) words.take_words("in");
  WEIR_TRY(fetch.name, words.name("the name of a cursor"));
  WEIR_CHECK(words.expect_end());
  return fetch;
}

Result<CopyWords> parse_copy(std::string_view text) {
  TokenReader words(text);
  words.take();
  CopyWords copy;
  if (words.peek().is_symbol("(")) {
    WEIR_TRY(const std::string_view query, words.parenthesised());
    copy.query = query;
    copy.source_offset = static_cast<size_t>(query.data() - text.data());
  } else {
    const std::string_view from = words.rest();
    size_t length = 0;
    while (!words.peek().is_word("to") && !words.peek().is_word("from") && !words.is_at_end()) {
      length = words.peek().at.end - (static_cast<size_t>(from.data() - text.data()));
      if (words.peek().is_symbol("("))
        return words.reject(SqlState::kFeatureNotSupported, "COPY with a list of columns is not supported",
                            "write COPY (SELECT ...) TO STDOUT");
      words.take();
    }
    copy.query = "SELECT * FROM ";
    copy.added_bytes = copy.query.size();
    copy.source_offset = static_cast<size_t>(from.data() - text.data());
    copy.query += from.substr(0, length);
  }
  if (words.peek().is_word("from"))
    return words.reject(SqlState::kFeatureNotSupported, "COPY FROM is not supported",
                        "write INSERT, or send records to the topic");
  if (!words.take_words("to") || !words.take_words("stdout")) return words.unexpected("TO STDOUT");
  words.take_words("with");
  const bool is_listed = words.take_symbol("(");
  char delimiter = '\0';
  std::string null = "\n";  // none was given
  std::swap(copy.delimiter, delimiter);
  std::swap(copy.null, null);
  while (!words.is_at_end() && !words.take_symbol(")")) {
    WEIR_TRY(const std::string option, words.name("an option: FORMAT, HEADER, DELIMITER, NULL"));
    WEIR_CHECK(set_option(words, copy, option));
    if (is_listed) words.take_symbol(",");
  }
  if (copy.delimiter == '\0') copy.delimiter = copy.is_csv ? ',' : '\t';
  if (copy.null == "\n") copy.null = copy.is_csv ? "" : "\\N";
  return copy;
}

Error in_copy_statement(const Error& error, const CopyWords& copy, std::string_view text) {
  const std::optional<size_t> offset = error_offset(error, copy.query);
  return offset ? positioned(error, text, copy.source_offset + std::max(*offset, copy.added_bytes) - copy.added_bytes) : error;
}

void CopyLine::add(std::optional<std::string_view> cell) {
  if (!is_first_) line_ += words_.delimiter;
  is_first_ = false;
  if (!cell) {
    line_ += words_.null;
    return;
  }
  if (words_.is_csv) {
    const bool is_quoted = *cell == words_.null || cell->find_first_of("\"\r\n") != std::string_view::npos ||
                           cell->contains(words_.delimiter) || *cell == "\\.";
    if (!is_quoted) {
      line_ += *cell;
      return;
    }
    line_ += '"';
    for (const char c : *cell) line_.append(c == '"' ? 2 : 1, c);
    line_ += '"';
    return;
  }
  constexpr std::string_view kEscaped = "\b\f\n\r\t\v\\";
  constexpr std::string_view kLetters = "bfnrtv\\";
  for (const char c : *cell) {
    const size_t escape = kEscaped.find(c);
    if (escape != std::string_view::npos)
      line_.append({'\\', kLetters[escape]});
    else if (c == words_.delimiter)
      line_.append({'\\', c});
    else
      line_ += c;
  }
}

std::string CopyLine::take() {
  is_first_ = true;
  line_ += '\n';
  return std::exchange(line_, {});
}

}  // namespace weir::pgwire
