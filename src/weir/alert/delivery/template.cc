#include "weir/alert/delivery/template.h"

#include "weir/alert/delivery/link_scanner.h"
#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/codec/percent.h"

#include <algorithm>
#include <optional>

#include <fmt/core.h>

namespace weir::alert {
namespace {

using columnar::Type;
using columnar::TypeKind;
using columnar::Value;

constexpr size_t kNpos = std::string_view::npos;
// Values are never truncated below this length, so that numbers and timestamps stay intact.
constexpr size_t kValueBytesMin = 64;

std::string json_text(std::string_view text) { return json_of(Value{Type{TypeKind::kText}, std::string(text)}); }

// Whether the position after `text` is inside a JSON string. `quoted` is the state before it.
bool is_quoted_after(std::string_view text, bool quoted) {
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"') {
      quoted = !quoted;
    } else if (quoted && text[i] == '\\') {
      ++i;
    }
  }
  return quoted;
}

std::string markup_escaped(std::string_view text) {
  std::string result;
  for (const char c : text) {
    if (std::string_view("&<>\"'").contains(c)) {
      result += fmt::format("&#{};", static_cast<int>(c));
    } else {
      result += static_cast<uint8_t>(c) < 0x20 && c != '\n' && c != '\r' && c != '\t' ? ' ' : c;
    }
  }
  return result;
}

// A truncated value becomes a string, whatever its type.
std::string render_value(const Value& value, EscapeMode mode, bool is_quoted, size_t bytes_max) {
  std::string text = text_of(value);
  const bool is_long = text.size() > bytes_max;
  if (is_long) text = std::string(truncate_text(text, bytes_max)) + "…";
  switch (mode) {
    case EscapeMode::kMailText:
    case EscapeMode::kText: return text;
    case EscapeMode::kLine: return one_line(std::move(text));
    case EscapeMode::kUrl: return codec::percent_encoded(text);
    case EscapeMode::kMailHtml:
    case EscapeMode::kMarkup: return markup_escaped(text);
    case EscapeMode::kJson: break;
  }
  if (!is_quoted) return is_long ? json_text(text) : json_of(value);
  text = json_text(text);
  return text.substr(1, text.size() - 2);
}

struct Placeholder {
  size_t begin;
  size_t end;
  const Value* value;  // null if the row has no such column
};

std::optional<Placeholder> first_placeholder(std::string_view text, const Row& row) {
  const size_t open = text.find("{{");
  const size_t close = open == kNpos ? open : text.find("}}", open);
  if (close == kNpos) return std::nullopt;
  const auto cell = std::ranges::find(row, trim(text.substr(open + 2, close - open - 2), " "), &Row::value_type::first);
  return Placeholder{open, close + 2, cell == row.end() ? nullptr : &cell->second};
}

// Returns nullopt as soon as the result exceeds `bytes_max`.
std::optional<std::string> fill_within(std::string_view text, const Row& row, EscapeMode mode, size_t value_bytes_max,
                                       size_t bytes_max) {
  std::string result;
  bool is_quoted = false;
  const bool has_links = mode == EscapeMode::kMailText || mode == EscapeMode::kMailHtml;
  LinkScanner links(mode == EscapeMode::kMailHtml);
  const auto add_plain = [&](std::string_view plain) {
    if (has_links) links.add_literal(plain);
    if (mode == EscapeMode::kJson) is_quoted = is_quoted_after(plain, is_quoted);
    result += mode == EscapeMode::kLine || mode == EscapeMode::kUrl ? one_line(std::string(plain)) : std::string(plain);
  };
  while (const std::optional<Placeholder> next = first_placeholder(text, row)) {
    add_plain(text.substr(0, next->value == nullptr ? next->end : next->begin));
    if (next->value != nullptr) {
      const std::string value =
          render_value(*next->value, links.is_after_host() ? EscapeMode::kUrl : mode, is_quoted, value_bytes_max);
      if (has_links) links.add_value(value);
      result += value;
    }
    if (result.size() > bytes_max) return std::nullopt;
    text.remove_prefix(next->end);
  }
  add_plain(text);
  if (result.size() > bytes_max) return std::nullopt;
  return result;
}

// The offset of the first of `characters` at or after `from` that is outside a placeholder, or the size of the text.
size_t find_literal(std::string_view text, std::string_view characters, size_t from) {
  for (; from < text.size() && !characters.contains(text[from]); ++from) {
    const size_t close = text.substr(from).starts_with("{{") ? text.find("}}", from) : kNpos;
    if (close != kNpos) from = close + 1;
  }
  return from;
}

// Servers resolve dot segments, even if percent-encoded, and merge slashes.
bool is_unsafe_segment(std::string segment) {
  for (const std::string_view dot : {"%2e", "%2E"}) {
    for (size_t at = segment.find(dot); at != kNpos; at = segment.find(dot)) segment.replace(at, dot.size(), ".");
  }
  return segment.empty() || segment == "." || segment == "..";
}

// Detects "api.example{{x}}", where the value was meant to start the path.
bool extends_host(std::string_view authority, const Row& row) {
  const size_t open = authority.rfind("{{");
  if (open == kNpos || open == 0 || !authority.ends_with("}}") || std::string_view(".@:}").contains(authority[open - 1]))
    return false;
  return fill(authority.substr(open), row, EscapeMode::kUrl).contains('.');
}

// Whether a comma after `before` is part of a name, as in "Shop, Inc. <a@x>" and "{{last}}, {{first}} <{{mail}}>".
bool is_within_name(std::string_view before, std::string_view after) {
  if (before.contains('@') || before.contains('>')) return false;
  const size_t open = after.find_first_of("<@");
  if (open == kNpos || after[open] != '<') return false;
  const std::string_view rest_of_name = after.substr(0, open);
  return !before.contains("{{") || (rest_of_name.contains("{{") && !rest_of_name.contains(','));
}

}  // namespace

std::string one_line(std::string text) {
  for (char& c : text) {
    if (static_cast<uint8_t>(c) < 0x20 || c == 0x7f) c = ' ';
  }
  return text;
}

bool has_placeholder(std::string_view text, std::string_view name) {
  const Row row{{std::string(name), {}}};
  while (const std::optional<Placeholder> next = first_placeholder(text, row)) {
    if (next->value != nullptr) return true;
    text.remove_prefix(next->end);
  }
  return false;
}

Row slack_escaped(Row row) {
  for (auto& [name, value] : row) {
    const std::string text = text_of(value);
    if (text.find_first_of("&<>") == kNpos) continue;
    std::string escaped;
    for (const char& c : text) escaped += c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '>' ? "&gt;" : std::string_view(&c, 1);
    value = {{value.type.kind == TypeKind::kJsonb ? TypeKind::kJsonb : TypeKind::kText}, std::move(escaped)};
  }
  return row;
}

std::string fill(std::string_view text, const Row& row, EscapeMode mode, size_t bytes_max) {
  for (size_t value_bytes_max = bytes_max; value_bytes_max > kValueBytesMin; value_bytes_max -= value_bytes_max / 4) {
    if (std::optional<std::string> result = fill_within(text, row, mode, value_bytes_max, bytes_max)) return *std::move(result);
  }
  return fill_within(text, row, mode, kValueBytesMin, SIZE_MAX).value_or("");
}

Result<std::string> fill_url(std::string_view text, const Row& row) {
  const size_t scheme_end = text.find("://");
  const size_t host = scheme_end == kNpos ? 0 : scheme_end + 3;
  size_t at = find_literal(text, "/?#", host);
  if (extends_host(text.substr(host, at - host), row))
    return fail(ErrorCode::kInvalidArgument, "a value would change the domain of the URL");
  while (at < text.size() && text[at] == '/') {
    const size_t end = find_literal(text, "/?#", at + 1);
    const std::string_view segment = text.substr(at + 1, end - at - 1);
    if (segment.contains("{{") && is_unsafe_segment(fill(segment, row, EscapeMode::kUrl))) {
      return fail(ErrorCode::kInvalidArgument,
                  "a value would change the path of the URL: a segment cannot be empty, \".\" or \"..\"");
    }
    at = end;
  }
  return fill(text, row, EscapeMode::kUrl);
}

bool can_fill(std::string_view text, const Row& row) {
  while (const std::optional<Placeholder> next = first_placeholder(text, row)) {
    if (next->value == nullptr) return false;
    text.remove_prefix(next->end);
  }
  return true;
}

std::vector<std::string_view> split_recipients(std::string_view text) {
  std::vector<std::string_view> recipients;
  size_t begin = 0;
  bool is_quoted = false;
  for (size_t at = 0; at <= text.size(); ++at) {
    at = find_literal(text, ",;\"", at);
    std::string_view recipient = text.substr(begin, at - begin);
    if (at < text.size()) {
      if (text[at] == '"') is_quoted = !is_quoted;
      if (text[at] == '"' || is_quoted || is_within_name(recipient, text.substr(at + 1))) continue;
    }
    begin = at + 1;
    recipient = trim(recipient, " \t\r\n");
    if (!recipient.empty()) recipients.push_back(recipient);
  }
  if (recipients.empty()) recipients.push_back(text);
  return recipients;
}

std::string_view truncate_text(std::string_view text, size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  bytes_max = character_start(text, bytes_max);
  return text.substr(0, bytes_max);
}

}  // namespace weir::alert
