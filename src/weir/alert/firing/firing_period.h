// The time during which one key of an alert is firing, as the alerts page and the annotations of charts show it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/alert/firing/firing.h"

namespace weir::alert {

struct FiringPeriod {
  static constexpr TimestampUs kOpenEnd = INT64_MAX;

  uint64_t id = 0;                       // of the firing that began it; 0 if that is unknown
  TimestampUs since = streams::kNoTime;  // when the row appeared, on the alert's clock
  // Its place on a time axis: docs/dashboards.md, "Annotations".
  TimestampUs from = streams::kNoTime;
  TimestampUs to = kOpenEnd;
  bool is_local = false;  // `from` and `to` are from a column without a time zone
  Row row = {};           // the latest row of the key
};

struct PeriodRange {
  TimestampUs from = INT64_MIN;
  TimestampUs to = INT64_MAX;
};

// The lists are limited, and have the newest entries first. The counts are complete.
struct PeriodList {
  std::vector<std::string> key = {};       // the names of the key columns
  std::vector<FiringPeriod> periods = {};  // those in the requested range; without a range, the active ones
  bool is_known = true;                    // false until an edited or upgraded alert has evaluated its keys
  // The others are set only without a range.
  uint64_t active_count = 0;
  TimestampUs oldest_since = streams::kNoTime;
  std::vector<FiringPeriod> waiting = {};  // keys in their delay
  uint64_t waiting_count = 0;
  std::optional<FiringPeriod> last_event = {};  // the latest firing of an alert whose rows never disappear
};

}  // namespace weir::alert
