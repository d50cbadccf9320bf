#include "weir/columnar/json/json_text.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/codec/nested_json.h"
#include "weir/columnar/json/plain_jsonb.h"
#include "weir/columnar/numeric.h"

namespace weir::columnar {

namespace {

using codec::JsonField;
using codec::JsonValue;

constexpr int kJsonbDepthMax = 32;

void append_value(std::string& out, const JsonValue& value);

void append_fields(std::string& out, const std::vector<JsonField>& fields) {
  std::vector<const JsonField*> sorted;
  for (const JsonField& field : fields) sorted.push_back(&field);
  std::ranges::sort(sorted, [](const JsonField* a, const JsonField* b) {
    if (a->name.size() != b->name.size()) return a->name.size() < b->name.size();
    return a->name != b->name ? a->name < b->name : a < b;  // duplicates keep their input order
  });
  out += '{';
  for (size_t i = 0; i < sorted.size(); ++i) {
    if (i + 1 < sorted.size() && sorted[i]->name == sorted[i + 1]->name) continue;
    if (out.back() != '{') out += ", ";
    append_json_string(out, sorted[i]->name);
    out += ": ";
    append_value(out, sorted[i]->value);
  }
  out += '}';
}

// The recursion depth is bounded by the parser's nesting limit.
void append_value(std::string& out, const JsonValue& value) {
  switch (value.kind) {
    case JsonValue::Kind::kNull: out += "null"; break;
    case JsonValue::Kind::kBool: out += value.flag ? "true" : "false"; break;
    case JsonValue::Kind::kText: append_json_string(out, value.text); break;
    case JsonValue::Kind::kObject: append_fields(out, value.fields); break;
    case JsonValue::Kind::kNumber: {
      const auto number = parse_numeric(value.text);
      out += number ? text_of(*number) : value.text;
      break;
    }
    case JsonValue::Kind::kArray:
      out += '[';
      for (const JsonValue& item : value.items) {
        if (&item != value.items.data()) out += ", ";
        append_value(out, item);
      }
      out += ']';
      break;
  }
}

// Parses four hexadecimal digits.
std::optional<uint32_t> read_unit(std::string_view written) {
  constexpr size_t kDigits = 4;
  return written.size() < kDigits ? std::nullopt : parse_integer<uint32_t>(written.substr(0, kDigits), {.base = 16});
}

// Consumes the digits after \u. A code point above U+FFFF is a surrogate pair.
bool take_unicode(std::string& out, std::string_view& rest) {
  constexpr uint32_t kHigh = 0xD800, kLow = 0xDC00, kBehind = 0xE000;
  auto code = read_unit(rest);
  if (!code || (*code >= kLow && *code < kBehind)) return false;
  rest.remove_prefix(4);
  if (*code >= kHigh && *code < kLow) {
    const auto low = rest.starts_with("\\u") ? read_unit(rest.substr(2)) : std::nullopt;
    if (!low || *low < kLow || *low >= kBehind) return false;
    rest.remove_prefix(6);
    code = 0x10000 + ((*code - kHigh) << 10) + (*low - kLow);
  }
  append_utf8(out, *code);
  return true;
}

}  // namespace

bool append_unescaped(std::string& out, std::string_view written) {
  for (;;) {
    const size_t plain = std::min(written.find('\\'), written.size());
    out += written.substr(0, plain);
    if (plain == written.size()) return true;
    if (plain + 1 == written.size()) return false;
    const char escaped = written[plain + 1];
    written.remove_prefix(plain + 2);
    switch (escaped) {
      case '"':
      case '\\':
      case '/': out += escaped; break;
      case 'b': out += '\b'; break;
      case 'f': out += '\f'; break;
      case 'n': out += '\n'; break;
      case 'r': out += '\r'; break;
      case 't': out += '\t'; break;
      case 'u':
        if (!take_unicode(out, written)) return false;
        break;
      default: return false;
    }
  }
}

void append_json_string(std::string& out, std::string_view text) {
  constexpr unsigned char kFirstPlain = 0x20;
  out += '"';
  for (const char c : text) {
    switch (c) {
      case '"': out += "\\\""; break;
      case '\\': out += "\\\\"; break;
      case '\b': out += "\\b"; break;
      case '\f': out += "\\f"; break;
      case '\n': out += "\\n"; break;
      case '\r': out += "\\r"; break;
      case '\t': out += "\\t"; break;
      default:
        if (static_cast<unsigned char>(c) < kFirstPlain)
          out += fmt::format("\\u{:04x}", static_cast<unsigned>(c));
        else
          out += c;
    }
  }
  out += '"';
}

bool is_json_too_deep(std::string_view json) {
  int64_t depth = 0;
  bool is_in_string = false;
  for (size_t at = 0; at < json.size() && depth <= kJsonbDepthMax; at += json[at] == '\\' ? 2 : 1) {
    if (json[at] == '"') is_in_string = !is_in_string;
    if (is_in_string) continue;
    if (json[at] == '[' || json[at] == '{') ++depth;
    if (json[at] == ']' || json[at] == '}') --depth;
  }
  return depth > kJsonbDepthMax;
}

std::string json_depth_message() {
  return fmt::format("jsonb value is nested too deeply; the limit is {} levels", kJsonbDepthMax);
}

std::optional<std::string> jsonb_text(std::string_view json) {
  std::string out;
  if (detail::write_plain_jsonb(json, out)) return out;
  auto value = codec::parse_nested_json(json, kJsonbDepthMax);
  if (!value) return std::nullopt;
  out.clear();
  append_value(out, *value);
  return out;
}

}  // namespace weir::columnar
