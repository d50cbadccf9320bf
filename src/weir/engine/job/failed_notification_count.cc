#include "weir/engine/job/failed_notification_count.h"

#include <algorithm>
#include <utility>

namespace weir::engine {

FailedNotifications FailedNotificationCount::of(const alert::FiringStore& firings, MonoTime now) {
  if (!revision_.expired() || now < next_scan_) return counted_;
  revision_ = firings.revision();
  next_scan_ = now + kScanIntervalMin;
  const alert::FiringFilter filter{.states = 1U << std::to_underlying(alert::Firing::State::kFailed),
                                   .kinds = ~(1U << std::to_underlying(alert::Firing::Kind::kTest))};
  counted_ = {};
  for (const alert::Firing& firing : firings.newest(FailedNotifications::kCountMax, filter)) {
    ++counted_.count;
    counted_.last_failure_us = std::max(counted_.last_failure_us, firing.updated_at);
  }
  return counted_;
}

}  // namespace weir::engine
