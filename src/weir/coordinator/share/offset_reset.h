// share.auto.offset.reset: where a share group begins in a partition that it never read.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace weir::coordinator::share {

struct Reset {
  enum class Where : uint8_t { kLatest, kEarliest, kBack };
  Where where = Where::kLatest;
  int64_t back_ms = 0;  // kBack: at the first record that is not older
  friend bool operator==(const Reset&, const Reset&) = default;
};

// "latest", "earliest", or "by_duration:" and an ISO 8601 duration of days, hours, minutes and seconds, as Java's Duration reads
// it.
std::optional<Reset> parse_reset(std::string_view text);

}  // namespace weir::coordinator::share
