#include "weir/sql/parser/quoted.h"

#include <cctype>

#include "weir/base/utf8.h"

namespace weir::sql {

namespace {

Quoted malformed(size_t at, std::string error, std::string_view hint, SqlState state = SqlState::kSyntaxError) {
  return {.end = at, .error = std::move(error), .error_offset = at, .hint = hint, .state = state};
}

// Reads at most `most` digits of `base` at `at`, and advances `at` past them.
uint32_t digits(std::string_view sql, size_t& at, int base, size_t most) {
  uint32_t value = 0;
  for (size_t i = 0; i < most && at < sql.size(); ++i, ++at) {
    const auto c = static_cast<unsigned char>(std::tolower(static_cast<unsigned char>(sql[at])));
    const int digit = std::isdigit(c) != 0 ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : base;
    if (digit >= base) break;
    value = value * static_cast<uint32_t>(base) + static_cast<uint32_t>(digit);
  }
  return value;
}

// Decodes the escape sequence whose backslash is at `at`, and advances `at` past it. Returns false for an invalid code point.
bool append_escape(std::string& out, std::string_view sql, size_t& at) {
  const char c = sql[++at];
  const size_t begin = at++;
  switch (c) {
    case 'b': out += '\b'; return true;
    case 'f': out += '\f'; return true;
    case 'n': out += '\n'; return true;
    case 'r': out += '\r'; return true;
    case 't': out += '\t'; return true;
    case 'x':
    case 'u':
    case 'U': {
      const size_t most = c == 'x' ? 2 : c == 'u' ? 4 : 8;
      const uint32_t code = digits(sql, at, 16, most);
      const size_t count = at - begin - 1;
      if (c == 'x' && count == 0)
        out += 'x';
      else if (c == 'x')
        out += static_cast<char>(code);
      else if (count != most || code == 0 || code > 0x10ffff || (code >= 0xd800 && code < 0xe000))
        return false;
      else
        append_utf8(out, code);
      return true;
    }
    default:
      if (c < '0' || c > '7') {
        out += c;
        return true;
      }
      at = begin;
      out += static_cast<char>(digits(sql, at, 8, 3));
      return true;
  }
}

// The offset of the quote that continues a string literal, or npos. Only whitespace and comments may precede it, and they must
// include a newline.
size_t continuation(std::string_view sql, size_t at) {
  bool has_line_end = false;
  for (; at < sql.size(); ++at) {
    const char c = sql[at];
    if (c == '\'') return has_line_end ? at : std::string_view::npos;
    if (sql.substr(at).starts_with("--")) {
      at = sql.find_first_of("\r\n", at);
      if (at == std::string_view::npos) return at;
      has_line_end = true;
    } else if (c == '\n' || c == '\r') {
      has_line_end = true;
    } else if (c != ' ' && (c < '\t' || c > '\r')) {
      return std::string_view::npos;
    }
  }
  return std::string_view::npos;
}

// `at` is the offset after the opening quote.
Quoted between(std::string_view sql, size_t begin, size_t at, char quote, bool has_escapes) {
  Quoted out;
  while (true) {
    const size_t stop = sql.find_first_of(has_escapes ? "'\\" : quote == '"' ? "\"" : "'", at);
    if (stop == std::string_view::npos) {
      return malformed(begin, quote == '"' ? "unterminated quoted identifier" : "unterminated quoted string",
                       quote == '"' ? "expected \"" : "expected '");
    }
    out.text += sql.substr(at, stop - at);
    at = stop;
    if (sql[at] == '\\') {
      if (at + 1 == sql.size()) return malformed(begin, "unterminated quoted string", "expected '");
      if (const size_t escape = at; !append_escape(out.text, sql, at)) {
        return malformed(escape, "invalid Unicode escape", "expected \\uXXXX or \\UXXXXXXXX");
      }
      continue;
    }
    ++at;
    if (at < sql.size() && sql[at] == quote) {
      out.text += quote;
      ++at;
      continue;
    }
    const size_t next = quote == '\'' ? continuation(sql, at) : std::string_view::npos;
    if (next == std::string_view::npos) break;
    at = next + 1;
  }
  out.end = at;
  return out;
}

std::optional<Quoted> dollars(std::string_view sql, size_t begin) {
  size_t at = begin + 1;
  while (at < sql.size()) {
    const auto c = static_cast<unsigned char>(sql[at]);
    if (c < 0x80 && std::isalpha(c) == 0 && c != '_' && (at == begin + 1 || std::isdigit(c) == 0)) break;
    ++at;
  }
  if (at >= sql.size() || sql[at] != '$') return std::nullopt;
  const std::string_view tag = sql.substr(begin, at + 1 - begin);
  const size_t end = sql.find(tag, at + 1);
  if (end == std::string_view::npos)
    return malformed(begin, "unterminated dollar-quoted string", "close it with the tag that opens it");
  return Quoted{.text = std::string(sql.substr(at + 1, end - at - 1)), .end = end + tag.size()};
}

}  // namespace

std::optional<Quoted> read_quoted(std::string_view sql, size_t begin) {
  const char c = sql[begin];
  if (c == '$') {
    auto quoted = dollars(sql, begin);
    if (quoted && quoted->error.empty() && !is_utf8(quoted->text))
      return malformed(begin, "invalid byte sequence for encoding \"UTF8\"", "save the file as UTF-8",
                       SqlState::kCharacterNotInRepertoire);
    return quoted;
  }
  if (c == 'b' || c == 'B' || c == 'x' || c == 'X')
    return malformed(begin, "bit string constants are not supported", "use a string or a number", SqlState::kFeatureNotSupported);
  const bool has_prefix = c != '\'' && c != '"';
  Quoted quoted = between(sql, begin, begin + (has_prefix ? 2 : 1), c == '"' ? '"' : '\'', c == 'e' || c == 'E');
  if (!quoted.error.empty()) return quoted;
  if (!is_utf8(quoted.text))
    return malformed(begin, "invalid byte sequence for encoding \"UTF8\"", "save the file as UTF-8",
                     SqlState::kCharacterNotInRepertoire);
  if (quoted.text.contains('\0'))
    return malformed(begin, "invalid byte sequence for encoding \"UTF8\": 0x00", "", SqlState::kCharacterNotInRepertoire);
  if (c == '"' && quoted.text.empty())
    return malformed(begin, "zero-length delimited identifier", "use single quotes for an empty string: ''");
  return quoted;
}

}  // namespace weir::sql
