// share.auto.offset.reset: where a share group begins in a partition that it never read.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace weir::coordinator::share {

struct OffsetReset {
  enum class Strategy : uint8_t { kLatest, kEarliest, kByDuration };
  Strategy strategy = Strategy::kLatest;
  int64_t duration_ms = 0;  // kBack: at the first record that is not older
  friend bool operator==(const OffsetReset&, const OffsetReset&) = default;
};

// "latest", "earliest", or "by_duration:" and an ISO 8601 duration of days, hours, minutes and seconds, as Java's Duration reads
// it.
std::optional<OffsetReset> parse_offset_reset(std::string_view text);

}  // namespace weir::coordinator::share
