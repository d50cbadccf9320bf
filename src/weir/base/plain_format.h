// A minimal fmt formatter for types that print as one number or string. It supports only "{}", without format specifiers.
//
// Deriving from fmt::formatter<int> would pull all of fmt's formatting code into each file that prints an id, which adds 0.6 s of
// compile time per file.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include <fmt/core.h>

namespace weir {

class DecimalText {
 public:
  explicit DecimalText(int64_t value);
  std::string_view view() const { return {text_.data(), size_}; }

 private:
  std::array<char, 24> text_;
  size_t size_;
};

struct PlainFormatter {
  constexpr auto parse(fmt::format_parse_context& context) const { return context.begin(); }
  template <typename Context>
  static auto write(Context& context, std::string_view text) {
    auto out = context.out();
    for (const char one : text) *out++ = one;
    return out;
  }
};

}  // namespace weir
