#include "weir/base/terminal_text.h"

#include <fmt/format.h>

#include "weir/base/utf8.h"

namespace weir {
namespace {

// `first` is the first character of `text`.
bool is_safe_on_terminal(const Character& first, std::string_view text) {
  if (!first.is_valid) return false;
  if (first.code < 0x20) return first.code == '\t' || first.code == '\n' || text.starts_with("\r\n");
  return first.code < 0x7f || first.code >= 0xa0;
}

// Calls `escape(character, its bytes)` for the replacement of each character that is not safe.
template <typename Escape>
std::string replace_unsafe(std::string_view text, const Escape& escape) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const Character first = first_character(text);
    const std::string_view bytes = text.substr(0, first.bytes);
    if (is_safe_on_terminal(first, text))
      out += bytes;
    else
      out += escape(first, bytes);
    text.remove_prefix(first.bytes);
  }
  return out;
}

}  // namespace

std::string escape_controls(std::string_view text) {
  return replace_unsafe(text, [](const Character&, std::string_view bytes) {
    std::string escaped;
    for (const char byte : bytes) escaped += fmt::format("\\x{:02x}", static_cast<unsigned char>(byte));
    return escaped;
  });
}

std::string escape_controls_in_json(std::string_view json) {
  return replace_unsafe(json, [](const Character& character, std::string_view) {
    // In valid JSON a bare carriage return is white space between values.
    if (character.code == '\r') return std::string(" ");
    return fmt::format("\\u{:04x}", character.is_valid ? character.code : 0xfffd);
  });
}

}  // namespace weir
