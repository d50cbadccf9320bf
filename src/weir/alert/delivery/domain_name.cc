#include "weir/alert/delivery/domain_name.h"

#include <algorithm>
#include <cstdint>
#include <memory>

#include <idn2.h>

namespace weir::alert {

bool is_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return static_cast<uint8_t>(c) < 0x80; });
}

std::optional<std::string> ascii_domain(std::string_view name) {
  const std::string given(name);
  if (is_ascii(name)) return given;
  char* converted = nullptr;
  if (name.contains('\0') || idn2_to_ascii_8z(given.c_str(), &converted, IDN2_NFC_INPUT | IDN2_NONTRANSITIONAL) != IDN2_OK)
    return std::nullopt;
  const std::unique_ptr<char, void (*)(void*)> owner(converted, &idn2_free);
  std::string ascii(converted);
  // The mapping turns some characters into punctuation, such as the fullwidth "@" and "/".
  const auto is_of_name = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '.' || c == '_';
  };
  if (ascii.empty() || !std::ranges::all_of(ascii, is_of_name)) return std::nullopt;
  return ascii;
}

}  // namespace weir::alert
