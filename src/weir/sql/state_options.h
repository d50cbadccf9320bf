// The options of a materialized view, a sink or an alert that determine how long its state is kept.
#pragma once

#include <cstdint>
#include <optional>

namespace weir::sql {

inline constexpr int64_t kDefaultLatenessUs = int64_t{24} * 3600 * 1'000'000;

// WITH (on_change = ...): what an edit does if it cannot continue exactly from the state. It has no effect on the plan.
enum class OnChange : uint8_t { kUnstated, kRebuild, kKeepHistory };

struct StateOptions {
  std::optional<int64_t> ttl_us;  // WITH (ttl = ...)
  // WITH (allowed_lateness = ...). The default is one day, or zero with EMIT ON WINDOW CLOSE.
  int64_t lateness_us = kDefaultLatenessUs;
  bool emits_on_window_close = false;
  // allowed_lateness is written with its default value. An object has it only if that may affect its plan.
  bool states_default_lateness = false;

  // Whether the user has asked for state to close, even by a column that does not follow the watermark.
  bool requests_closing() const { return emits_on_window_close || lateness_us != kDefaultLatenessUs || states_default_lateness; }
  // The lateness of a step that delays every row by it. The default of a day does not apply there.
  int64_t stated_lateness_us() const { return requests_closing() ? lateness_us : 0; }
  friend bool operator==(const StateOptions&, const StateOptions&) = default;
};

}  // namespace weir::sql
