#include "weir/coordinator/share/offset_reset.h"

#include "weir/base/iso_duration.h"

namespace weir::coordinator::share {
namespace {

constexpr std::string_view kByDuration = "by_duration:";

}  // namespace

std::optional<Reset> parse_reset(std::string_view text) {
  if (text == "latest") return Reset{.where = Reset::Where::kLatest};
  if (text == "earliest") return Reset{.where = Reset::Where::kEarliest};
  if (!text.starts_with(kByDuration)) return std::nullopt;
  const std::optional<int64_t> back = parse_iso_duration_ms(text.substr(kByDuration.size()));
  if (!back) return std::nullopt;
  return Reset{.where = Reset::Where::kBack, .back_ms = *back};
}

}  // namespace weir::coordinator::share
