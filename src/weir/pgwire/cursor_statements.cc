#include "weir/pgwire/cursor_statements.h"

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

Result<void> set_option(TokenReader& tokens, CopyStatement& copy, const std::string& option) {
  if (option == "csv" || option == "text") {
    copy.is_csv = option == "csv";
    return {};
  }
  std::string value;
  const bool has_value = !tokens.peek().is_symbol(",") && !tokens.peek().is_symbol(")") && !tokens.is_at_end();
  if (option == "header") {
    if (has_value && (tokens.peek().is_word("true") || tokens.peek().is_word("false") || tokens.peek().is_word("on") ||
                      tokens.peek().is_word("off")))
      value = tokens.take().text;
    copy.has_header = is_on(value);
    return {};
  }
  if (!has_value) return tokens.unexpected("a value");
  tokens.take_keywords("as");
  value = tokens.take().text;
  if (option == "format") {
    if (value != "csv" && value != "text")
      return fail(ErrorCode::kUnsupportedFeature,
                  fmt::format("COPY format \"{}\" is not supported; supported formats: text, csv", value));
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
  } else if (tokens.peek().kind == TokenKind::kNumber) {
    const std::string& number = tokens.take().text;
    uint64_t count = 0;
    const auto [end, problem] = std::from_chars(number.data(), number.data() + number.size(), count);
    if (problem != std::errc() || end != number.data() + number.size())
      return fail(SqlState::kSyntaxError, fmt::format("\"{}\" is not a valid number of rows", number));
    fetch.count = count;
  } else if (!is_forward && !tokens.take_keywords("next")) {
    tokens.take_keywords("first");
  }
  if (!tokens.take_keywords("from")) tokens.take_keywords("in");
  WEIR_TRY(fetch.name, tokens.name("a cursor name"));
  WEIR_CHECK(tokens.expect_end());
  return fetch;
}

Result<CopyStatement> parse_copy(std::string_view text) {
  TokenReader tokens(text);
  tokens.take();
  CopyStatement copy;
  if (tokens.peek().is_symbol("(")) {
    WEIR_TRY(const std::string_view query, tokens.parenthesized());
    copy.query = query;
    copy.source_offset = static_cast<size_t>(query.data() - text.data());
  } else {
    const std::string_view from = tokens.rest();
    size_t length = 0;
    while (!tokens.peek().is_word("to") && !tokens.peek().is_word("from") && !tokens.is_at_end()) {
      length = tokens.peek().at.end - (static_cast<size_t>(from.data() - text.data()));
      if (tokens.peek().is_symbol("("))
        return tokens.reject(SqlState::kFeatureNotSupported, "COPY with a list of columns is not supported",
                             "use COPY (SELECT ...) TO STDOUT");
      tokens.take();
    }
    copy.query = "SELECT * FROM ";
    copy.added_bytes = copy.query.size();
    copy.source_offset = static_cast<size_t>(from.data() - text.data());
    copy.query += from.substr(0, length);
  }
  if (tokens.peek().is_word("from"))
    return tokens.reject(SqlState::kFeatureNotSupported, "COPY FROM is not supported",
                         "use INSERT, or produce records to the topic");
  if (!tokens.take_keywords("to") || !tokens.take_keywords("stdout")) return tokens.unexpected("TO STDOUT");
  tokens.take_keywords("with");
  const bool is_listed = tokens.take_symbol("(");
  char delimiter = '\0';
  std::string null = "\n";  // marks the option as not given
  std::swap(copy.delimiter, delimiter);
  std::swap(copy.null, null);
  while (!tokens.is_at_end() && !tokens.take_symbol(")")) {
    WEIR_TRY(const std::string option, tokens.name("an option: FORMAT, HEADER, DELIMITER, NULL"));
    WEIR_CHECK(set_option(tokens, copy, option));
    if (is_listed) tokens.take_symbol(",");
  }
  if (copy.delimiter == '\0') copy.delimiter = copy.is_csv ? ',' : '\t';
  if (copy.null == "\n") copy.null = copy.is_csv ? "" : "\\N";
  return copy;
}

Error map_copy_error_position(const Error& error, const CopyStatement& copy, std::string_view text) {
  const std::optional<size_t> offset = error_offset(error, copy.query);
  return offset ? with_position(error, text, copy.source_offset + std::max(*offset, copy.added_bytes) - copy.added_bytes) : error;
}

void CopyLine::add(std::optional<std::string_view> cell) {
  if (!is_first_) line_ += options_.delimiter;
  is_first_ = false;
  if (!cell) {
    line_ += options_.null;
    return;
  }
  if (options_.is_csv) {
    const bool is_quoted = *cell == options_.null || cell->find_first_of("\"\r\n") != std::string_view::npos ||
                           cell->contains(options_.delimiter) || *cell == "\\.";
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
    else if (c == options_.delimiter)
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
