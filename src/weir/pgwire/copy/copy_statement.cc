#include "weir/pgwire/copy/copy_statement.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/pgwire/positions.h"
#include "weir/pgwire/token_reader.h"

namespace weir::pgwire {
namespace {

// The options as written, each with its values.
using WrittenOptions = std::map<std::string, std::vector<std::string>, std::less<>>;

// column, ... or *
Result<std::vector<std::string>> parse_copy_columns(TokenReader& tokens) {
  if (tokens.take_symbol("*")) return std::vector<std::string>(1);
  std::vector<std::string> names;
  do {
    WEIR_TRY(std::string name, tokens.name("a column"));
    names.push_back(std::move(name));
  } while (tokens.take_symbol(","));
  return names;
}

bool is_at_copy_value(const TokenReader& tokens) { return !tokens.is_at_end() && tokens.peek().kind != sql::TokenKind::kSymbol; }

// name [value | (column, ...) | *]
Result<WrittenOptions::value_type> parse_listed_option(TokenReader& tokens) {
  WEIR_TRY(std::string name, tokens.name("an option, such as FORMAT"));
  std::vector<std::string> values;
  tokens.take_keywords("as");
  if (const bool is_list = tokens.take_symbol("("); is_list || tokens.peek().is_symbol("*")) {
    WEIR_TRY(values, parse_copy_columns(tokens));
    if (is_list && !tokens.take_symbol(")")) return tokens.unexpected("\",\" or \")\"");
  } else if (is_at_copy_value(tokens)) {
    values.push_back(tokens.take().text);
  }
  return WrittenOptions::value_type(std::move(name), std::move(values));
}

// The syntax before PostgreSQL 9.0: CSV HEADER DELIMITER AS ';' FORCE NOT NULL a, b
Result<WrittenOptions::value_type> parse_keyword_option(TokenReader& tokens) {
  using Option = WrittenOptions::value_type;
  for (const std::string_view format : {"csv", "binary", "text"}) {
    if (tokens.take_keywords(format)) return Option("format", {std::string(format)});
  }
  for (const std::string_view words : {"force quote", "force not null", "force null"}) {
    if (!tokens.take_keywords(words)) continue;
    std::string name(words);
    std::ranges::replace(name, ' ', '_');
    WEIR_TRY(std::vector<std::string> columns, parse_copy_columns(tokens));
    return Option(std::move(name), std::move(columns));
  }
  constexpr std::string_view kBooleans[] = {"true", "false", "on", "off"};
  if (tokens.peek().is_word("freeze") ||
      (tokens.peek().is_word("header") && !std::ranges::contains(kBooleans, tokens.peek(1).text)))
    return Option(tokens.take().text, {});
  return parse_listed_option(tokens);
}

Result<WrittenOptions> parse_copy_options(TokenReader& tokens) {
  WrittenOptions written;
  tokens.take_keywords("with");
  const bool is_listed = tokens.take_symbol("(");
  for (bool has_more = is_listed || !tokens.is_at_end(); has_more && !tokens.peek().is_word("where");) {
    WEIR_TRY(WrittenOptions::value_type option, is_listed ? parse_listed_option(tokens) : parse_keyword_option(tokens));
    if (!written.insert(std::move(option)).second) return fail(SqlState::kSyntaxError, "conflicting or redundant options");
    has_more = is_listed ? tokens.take_symbol(",") : !tokens.is_at_end();
  }
  if (is_listed && !tokens.take_symbol(")")) return tokens.unexpected("\",\" or \")\"");
  if (tokens.peek().is_word("where"))
    return tokens.reject(SqlState::kFeatureNotSupported, "COPY with WHERE is not supported", "filter the rows in a view");
  WEIR_CHECK(tokens.expect_end());
  return written;
}

// The index of `value` in `choices`, ignoring case.
Result<size_t> copy_choice(std::string_view option, std::string_view value, std::initializer_list<std::string_view> choices) {
  const auto* const found = std::ranges::find(choices, ascii_lower(value));
  if (found != choices.end()) return static_cast<size_t>(found - choices.begin());
  return fail_with_hint(SqlState::kInvalidParameterValue, fmt::format("COPY {} \"{}\" not recognized", option, value),
                        fmt::format("Supported values: {}.", fmt::join(choices, ", ")));
}

Result<void> set_copy_option(CopyOptions& options, const std::string& name, const std::vector<std::string>& values) {
  const bool is_flag = name == "header" || name == "freeze";
  const std::string value = values.empty() ? "true" : values.front();
  if (name == "format") {
    WEIR_TRY(const size_t format, copy_choice(name, value, {"text", "csv", "binary"}));
    options.format = static_cast<CopyOptions::Format>(format);
  } else if (is_flag) {  // FREEZE has no effect on rows that are never vacuumed
    WEIR_TRY(const size_t choice, copy_choice(name, value, {"false", "true", "match", "off", "on", "0", "1"}));
    if (name == "header") options.header = static_cast<CopyOptions::Header>(choice < 3 ? choice : (choice + 1) % 2);
  } else if (name == "delimiter" || name == "quote" || name == "escape") {
    if (value.size() != 1)
      return fail(SqlState::kFeatureNotSupported, fmt::format("COPY {} must be a single one-byte character", name));
    (name == "delimiter" ? options.delimiter : name == "quote" ? options.quote : options.escape) = value[0];
  } else if (name == "null") {
    options.null = value;
  } else if (name == "encoding") {
    WEIR_TRY(const size_t choice,
             copy_choice(name, value, {"utf8", "latin1", "win1252", "utf-8", "iso-8859-1", "windows-1252", "unicode"}));
    options.encoding = std::array{Encoding::kUtf8, Encoding::kLatin1, Encoding::kWindows1252}[choice % 3];
  } else if (name == "decimal") {
    WEIR_TRY(const size_t choice, copy_choice(name, value, {"point", "comma", ".", ","}));
    options.decimal_mark = choice % 2 == 0 ? '.' : ',';
  } else if (name == "date_order") {
    WEIR_TRY(const size_t choice, copy_choice(name, value, {"mdy", "dmy"}));
    options.date_order = choice == 0 ? codec::DateOrder::kMonthFirst : codec::DateOrder::kDayFirst;
  } else if (name == "force_quote" || name == "force_not_null" || name == "force_null") {
    (name == "force_quote" ? options.force_quote : name == "force_null" ? options.force_null : options.force_not_null) = values;
  } else {
    return fail_with_hint(SqlState::kSyntaxError, fmt::format("option \"{}\" not recognized", name),
                          "Supported options: FORMAT, HEADER, DELIMITER, NULL, QUOTE, ESCAPE, FORCE_QUOTE, FORCE_NOT_NULL, "
                          "FORCE_NULL, ENCODING, DECIMAL, DATE_ORDER.");
  }
  if (values.empty() && !is_flag) return fail(SqlState::kSyntaxError, fmt::format("{} requires a parameter", name));
  return {};
}

// Why the options cannot be used together. Empty if they can.
std::string copy_conflict(const CopyOptions& options, const WrittenOptions& written, bool is_from) {
  constexpr std::string_view kCsvOnly[] = {"quote", "escape", "force_quote", "force_not_null", "force_null", "decimal"};
  constexpr std::string_view kInputOnly[] = {"force_not_null", "force_null", "decimal", "date_order"};
  for (const auto& [name, values] : written) {
    if (std::ranges::contains(kCsvOnly, name) && !options.is_csv())
      return fmt::format("COPY {} available only in CSV mode", name);
    if (is_from ? name == "force_quote" : std::ranges::contains(kInputOnly, name))
      return fmt::format("COPY {} only available using COPY {}", name, is_from ? "TO" : "FROM");
  }
  const bool has_header = options.header != CopyOptions::Header::kNone;
  if (options.format == CopyOptions::Format::kBinary && (options.has_delimiter || options.has_null || has_header))
    return "cannot specify DELIMITER, NULL or HEADER in BINARY mode";
  if (!is_from && options.header == CopyOptions::Header::kMatch) return "cannot use \"match\" with HEADER in COPY TO";
  if (!is_from && options.encoding != Encoding::kUtf8) return "COPY TO supports only the encoding UTF8";
  if (options.delimiter == '\n' || options.delimiter == '\r' || options.null.find_first_of("\r\n") != std::string::npos)
    return "COPY delimiter and null representation cannot use newline or carriage return";
  if (!options.is_csv() && std::string_view("\\.abcdefghijklmnopqrstuvwxyz0123456789").contains(options.delimiter))
    return fmt::format("COPY delimiter cannot be \"{}\"", options.delimiter);
  if (options.is_csv() && options.delimiter == options.quote) return "COPY delimiter and quote must be different";
  if (options.null.contains(options.delimiter) || (options.is_csv() && options.null.contains(options.quote)))
    return "COPY delimiter and quote must not appear in the NULL specification";
  return "";
}

Result<CopyOptions> copy_options_of(const WrittenOptions& written, bool is_from) {
  CopyOptions options;
  for (const auto& [name, values] : written) WEIR_CHECK(set_copy_option(options, name, values));
  options.has_delimiter = written.contains("delimiter");
  options.has_null = written.contains("null");
  if (options.is_csv() && !options.has_delimiter) options.delimiter = ',';
  if (options.is_csv() && !options.has_null) options.null.clear();
  if (!written.contains("escape")) options.escape = options.quote;
  const std::string conflict = copy_conflict(options, written, is_from);
  if (!conflict.empty()) return fail(SqlState::kFeatureNotSupported, conflict);
  return options;
}

}  // namespace

Result<CopyStatement> parse_copy(std::string_view text) {
  TokenReader tokens(text);
  tokens.take();
  CopyStatement copy;
  if (tokens.peek().is_symbol("(")) {
    WEIR_TRY(const std::string_view query, tokens.parenthesized());
    copy.query = query;
    copy.source_offset = static_cast<size_t>(query.data() - text.data());
  } else {
    copy.source_offset = tokens.peek().at.begin;
    size_t end = 0;
    do {
      end = tokens.peek().at.end;
      WEIR_CHECK(tokens.name("a relation or a query in parentheses"));
    } while (tokens.take_symbol("."));
    std::string_view columns = "*";
    if (tokens.peek().is_symbol("(")) {
      WEIR_TRY(columns, tokens.parenthesized());
    }
    copy.is_from = tokens.take_keywords("from");
    copy.query = fmt::format("SELECT {} FROM ", columns);
    copy.added_bytes = copy.query.size();
    copy.query += text.substr(copy.source_offset, end - copy.source_offset);
  }
  if (!copy.is_from && !tokens.take_keywords("to")) return tokens.unexpected("TO STDOUT or FROM STDIN");
  if (tokens.peek().kind == sql::TokenKind::kString || tokens.peek().is_word("program"))
    return tokens.reject(SqlState::kFeatureNotSupported, "COPY cannot use the server's files or programs",
                         "use psql's \\copy, which reads and writes the client's files");
  if (!tokens.take_keywords(copy.is_from ? "stdin" : "stdout")) return tokens.unexpected(copy.is_from ? "STDIN" : "STDOUT");
  WEIR_TRY(const WrittenOptions written, parse_copy_options(tokens));
  WEIR_TRY(copy.options, copy_options_of(written, copy.is_from));
  if (copy.is_from) copy.query.clear();
  return copy;
}

Error map_copy_error_position(const Error& error, const CopyStatement& copy, std::string_view text) {
  const std::optional<size_t> offset = error_offset(error, copy.query);
  return offset ? with_position(error, text, copy.source_offset + std::max(*offset, copy.added_bytes) - copy.added_bytes) : error;
}

Result<std::vector<bool>> forced_columns(const std::vector<std::string>& names, const columnar::Schema& columns) {
  std::vector<bool> forced(columns.fields.size(), !names.empty() && names.front().empty());
  for (const std::string& name : names) {
    const std::optional<size_t> column = columns.find(name);
    if (column) forced[*column] = true;
    if (!column && !name.empty())
      return fail(SqlState::kUndefinedColumn, fmt::format("column \"{}\" not referenced by COPY", name));
  }
  return forced;
}

void CopyLine::add(std::optional<std::string_view> cell, bool is_quote_forced) {
  if (!is_first_) line_ += options_.delimiter;
  is_first_ = false;
  if (!cell) {
    line_ += options_.null;
    return;
  }
  if (options_.is_csv()) {
    const char special[] = {options_.quote, options_.delimiter, '\r', '\n'};
    const bool is_quoted = is_quote_forced || *cell == options_.null || *cell == "\\." ||
                           cell->find_first_of(special, 0, sizeof special) != std::string_view::npos;
    if (!is_quoted) {
      line_ += *cell;
      return;
    }
    line_ += options_.quote;
    for (const char c : *cell) {
      if (c == options_.quote || c == options_.escape) line_ += options_.escape;
      line_ += c;
    }
    line_ += options_.quote;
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
