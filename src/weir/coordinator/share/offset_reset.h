// Parses share.auto.offset.reset, which sets where a share group starts in a partition that it has never read.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace weir::coordinator::share {

struct OffsetReset {
  enum class Strategy : uint8_t { kLatest, kEarliest, kByDuration };
  Strategy strategy = Strategy::kLatest;
  int64_t duration_ms = 0;  // for kByDuration: start at the first record that is at most this old
  friend bool operator==(const OffsetReset&, const OffsetReset&) = default;
};

// Accepts "latest", "earliest", or "by_duration:" followed by an ISO 8601 duration in days, hours, minutes and seconds, as parsed
// by Java's Duration.
std::optional<OffsetReset> parse_offset_reset(std::string_view text);

}  // namespace weir::coordinator::share
