// The options of a materialized view, a sink or an alert that determine how long its state is kept.
#pragma once

#include <cstdint>
#include <optional>

namespace weir::sql {

inline constexpr int64_t kDefaultLatenessUs = int64_t{24} * 3600 * 1'000'000;

struct StateOptions {
  std::optional<int64_t> ttl_us;  // WITH (ttl = ...)
  // WITH (allowed_lateness = ...). The default is one day, or zero with EMIT ON WINDOW CLOSE.
  int64_t lateness_us = kDefaultLatenessUs;
  bool emits_on_window_close = false;
  friend bool operator==(const StateOptions&, const StateOptions&) = default;
};

}  // namespace weir::sql
