#include "weir/coordinator/share/offset_reset.h"

#include "weir/base/iso_duration.h"

namespace weir::coordinator::share {
namespace {

constexpr std::string_view kByDuration = "by_duration:";

}  // namespace

std::optional<OffsetReset> parse_offset_reset(std::string_view text) {
  if (text == "latest") return OffsetReset{.strategy = OffsetReset::Strategy::kLatest};
  if (text == "earliest") return OffsetReset{.strategy = OffsetReset::Strategy::kEarliest};
  if (!text.starts_with(kByDuration)) return std::nullopt;
  const std::optional<int64_t> back = parse_iso_duration_ms(text.substr(kByDuration.size()));
  if (!back) return std::nullopt;
  return OffsetReset{.strategy = OffsetReset::Strategy::kByDuration, .duration_ms = *back};
}

}  // namespace weir::coordinator::share
