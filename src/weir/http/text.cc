#include "weir/http/text.h"

#include <algorithm>

#include "weir/base/parse_prefix.h"
#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/codec/percent.h"

namespace weir::http {
namespace {

// Parses "0.85" as thousandths. An invalid value counts as 1, as in browsers.
int quality(std::string_view text) {
  if (!text.starts_with("0")) return 1000;
  std::string digits(text.substr(std::min<size_t>(text.size(), 2), 3));
  digits.resize(3, '0');
  return parse_prefix<int>(digits);
}

// How specifically `range` matches `type`; 0 if it does not.
int exactness(std::string_view range, std::string_view type) {
  if (equals_ignore_case(range, type)) return 3;
  if (range == "*/*" || range == "*") return 1;
  if (!range.ends_with("/*")) return 0;
  const std::string_view family = range.substr(0, range.size() - 1);
  return equals_ignore_case(type.substr(0, family.size()), family) ? 2 : 0;
}

}  // namespace

// Rejects overlong encodings, surrogates and code points above U+10FFFF.
size_t utf8_bytes(std::string_view text) {
  const auto byte = [&](size_t i) { return i < text.size() ? static_cast<uint8_t>(text[i]) : 0u; };
  const auto follows = [&](size_t i, unsigned least = 0x80, unsigned most = 0xbf) { return byte(i) >= least && byte(i) <= most; };
  const unsigned first = byte(0);
  if (first < 0x80) return text.empty() ? 0 : 1;
  if (first >= 0xc2 && first <= 0xdf) return follows(1) ? 2 : 0;
  if (first >= 0xe0 && first <= 0xef) {
    return follows(1, first == 0xe0 ? 0xa0 : 0x80, first == 0xed ? 0x9f : 0xbf) && follows(2) ? 3 : 0;
  }
  if (first < 0xf0 || first > 0xf4) return 0;
  return follows(1, first == 0xf0 ? 0x90 : 0x80, first == 0xf4 ? 0x8f : 0xbf) && follows(2) && follows(3) ? 4 : 0;
}

std::string sanitize_utf8(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const size_t bytes = utf8_bytes(text);
    out.append(bytes == 0 ? "\xef\xbf\xbd" : text.substr(0, bytes));
    text.remove_prefix(std::max<size_t>(bytes, 1));
  }
  return out;
}

std::string_view trimmed(std::string_view text) { return trim(text, " \t"); }

std::vector<std::string_view> list_elements(const std::vector<Field>& fields, std::string_view name) {
  std::vector<std::string_view> elements;
  for (const Field& field : fields) {
    if (!equals_ignore_case(field.name, name)) continue;
    for (std::string_view rest = field.value; !rest.empty();) {
      if (const std::string_view element = trimmed(take_part(rest, ',')); !element.empty()) elements.push_back(element);
    }
  }
  return elements;
}

std::optional<std::vector<Field>> parse_query(std::string_view query) {
  std::vector<Field> fields;
  while (!query.empty()) {
    std::string_view value = take_part(query, '&');
    if (value.empty()) continue;
    const std::string_view name = take_part(value, '=');
    auto decoded_name = codec::percent_decoded(name, true);
    auto decoded_value = codec::percent_decoded(value, true);
    if (!decoded_name || !decoded_value) return std::nullopt;
    fields.push_back({std::move(*decoded_name), std::move(*decoded_value)});
  }
  return fields;
}

std::string media_type(std::string_view content_type) {
  return ascii_lower(trimmed(content_type.substr(0, content_type.find(';'))));
}

int accept_quality(std::string_view accept, std::string_view media_type) {
  int best = 0;
  int wanted = 0;
  while (!accept.empty()) {
    std::string_view rest = take_part(accept, ',');
    const int exact = exactness(trimmed(take_part(rest, ';')), media_type);
    if (exact <= best) continue;
    best = exact;
    wanted = 1000;
    while (!rest.empty()) {
      const std::string_view parameter = trimmed(take_part(rest, ';'));
      if (parameter.starts_with("q=") || parameter.starts_with("Q=")) wanted = quality(parameter.substr(2));
    }
  }
  return wanted;
}

}  // namespace weir::http
