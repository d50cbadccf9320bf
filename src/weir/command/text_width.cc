#include "weir/command/text_width.h"

#include <algorithm>
#include <cstddef>

#include <fmt/format.h>

#include "weir/base/utf8.h"
#include "weir/codec/unicode.h"

namespace weir::command {

namespace {

size_t columns_of(const Character& one) {
  if (!one.is_valid || one.code < 0xa0) return 1;  // ASCII and control characters
  return codec::character_width(one.code);
}

}  // namespace

size_t columns_of(std::string_view text) {
  size_t columns = 0;
  while (!text.empty()) {
    const Character one = first_character(text);
    columns += columns_of(one);
    text.remove_prefix(one.bytes);
  }
  return columns;
}

std::string cut_columns(std::string text, size_t width) {
  if (columns_of(text) <= width) return text;
  const size_t dots = std::min<size_t>(3, width);
  const size_t room = width - dots;
  size_t at = 0;
  for (size_t columns = 0; at < text.size();) {
    const Character one = first_character(std::string_view(text).substr(at));
    columns += columns_of(one);
    if (columns > room) break;
    at += one.bytes;
  }
  text.resize(at);
  return text + std::string(dots, '.');
}

std::string printable(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const Character one = first_character(text);
    const bool is_control = one.code < 0x20 || one.code == 0x7f || (one.is_valid && one.code >= 0x80 && one.code < 0xa0);
    if (one.is_valid && !is_control) out += text.substr(0, one.bytes);
    else if (text[0] == '\n') out += "\\n";
    else if (text[0] == '\t') out += "\\t";
    else for (size_t i = 0; i < one.bytes; ++i) out += fmt::format("\\x{:02x}", static_cast<unsigned char>(text[i]));
    text.remove_prefix(one.bytes);
  }
  return out;
}

}  // namespace weir::command
