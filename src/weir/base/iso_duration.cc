#include "weir/base/iso_duration.h"

#include <charconv>
#include <cmath>

#include "weir/base/text.h"

namespace weir {
namespace {

constexpr double kMillisecondsMax = 1e15;

}  // namespace

// The syntax is PnDTnHnMn.nS, with at least one component.
std::optional<int64_t> parse_iso_duration_ms(std::string_view text) {
  if (text.empty() || ascii_upper(text.front()) != 'P') return std::nullopt;
  text.remove_prefix(1);
  double total = 0;
  bool is_time = false;
  std::string_view units = "D";
  bool has_part = false;
  while (!text.empty()) {
    if (ascii_upper(text.front()) == 'T' && !is_time) {
      is_time = true;
      units = "HMS";
      text.remove_prefix(1);
      if (text.empty()) return std::nullopt;
      continue;
    }
    double number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, std::chars_format::fixed);
    if (error != std::errc() || end == text.data() + text.size() || number < 0) return std::nullopt;
    const char unit = ascii_upper(*end);
    const size_t place = units.find(unit);
    if (place == std::string_view::npos || (unit != 'S' && number != std::floor(number))) return std::nullopt;
    units.remove_prefix(place + 1);
    total += number * (unit == 'D' ? 86'400'000 : unit == 'H' ? 3'600'000 : unit == 'M' ? 60'000 : 1'000);
    has_part = true;
    text.remove_prefix(static_cast<size_t>(end - text.data()) + 1);
  }
  if (!has_part || !(total <= kMillisecondsMax)) return std::nullopt;  // also rejects NaN
  return static_cast<int64_t>(total);
}

}  // namespace weir
