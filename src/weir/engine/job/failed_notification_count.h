// Counts the failed notifications in the history of one alert. The status of an alert is read often, so the history is scanned
// only after it has changed, and at most once per second.
//
// Owner: RunningJob. Performs no I/O.
#pragma once

#include "weir/alert/firing/firing_store.h"
#include "weir/base/time.h"
#include "weir/engine/warning.h"

namespace weir::engine {

class FailedNotificationCount {
 public:
  static constexpr Duration kScanIntervalMin = 1s;

  FailedNotifications of(const alert::FiringStore& firings, MonoTime now);

 private:
  FailedNotifications counted_;
  alert::FiringStore::Revision revision_;
  MonoTime next_scan_;
};

}  // namespace weir::engine
