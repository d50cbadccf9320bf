#include "weir/console/firing_query.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <system_error>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace weir::console {
namespace {

// One bit for each name in the comma-separated list `value`, by its position in `names`.
Result<uint32_t> firing_filter_bits(std::string_view name, std::string_view value, const std::vector<std::string_view>& names) {
  uint32_t bits = 0;
  for (size_t begin = 0; begin <= value.size();) {
    const std::string_view word = value.substr(begin, value.find(',', begin) - begin);
    const auto found = std::ranges::find(names, word);
    if (found == names.end())
      return fail(ErrorCode::kInvalidArgument, fmt::format("invalid {} \"{}\"; use {}", name, word, fmt::join(names, ", ")));
    bits |= 1U << (found - names.begin());
    begin += word.size() + 1;
  }
  return bits;
}

template <typename Enum>
std::vector<std::string_view> firing_names_up_to(Enum last) {
  std::vector<std::string_view> names;
  for (int i = 0; i <= std::to_underlying(last); ++i) names.push_back(name_of(static_cast<Enum>(i)));
  return names;
}

}  // namespace

Result<void> set_firing_filter(alert::FiringFilter& filter, std::string_view name, std::string_view value) {
  if (name == "state") {
    WEIR_TRY(filter.states, firing_filter_bits(name, value, firing_names_up_to(alert::Firing::State::kWithdrawn)));
  } else if (name == "kind") {
    WEIR_TRY(filter.kinds, firing_filter_bits(name, value, firing_names_up_to(alert::Firing::Kind::kReminder)));
  } else if (name == "messages") {
    using enum alert::FiringFilter::Messages;
    WEIR_TRY(const uint32_t bits, firing_filter_bits(name, value, {"email", "webhook"}));
    filter.messages = bits == 1 ? kEmail : bits == 2 ? kWebhook : kAny;
  } else if (name == "key") {
    filter.key = value;
  } else {
    const char* const end = value.data() + value.size();
    auto parsed = std::from_chars(value.data(), end, filter.after_appeared);
    const bool has_time = parsed.ec == std::errc() && parsed.ptr != end && *parsed.ptr == '_';
    if (has_time) parsed = std::from_chars(parsed.ptr + 1, end, filter.after_id, 16);
    if (!has_time || parsed.ec != std::errc() || parsed.ptr != end)
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("invalid position \"{}\"; use \"next\" of the previous response", value));
  }
  return {};
}

std::string position_after(const alert::Firing& firing) { return fmt::format("{}_{:016x}", firing.appeared, firing.id); }

}  // namespace weir::console
