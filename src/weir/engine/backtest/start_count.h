// Counts what a new alert sends for the input that exists already, and words the notice. Performs no I/O.
#pragma once

#include <string>
#include <vector>

#include "weir/alert/firing/firing_observer.h"
#include "weir/alert/firing/firing_store.h"
#include "weir/base/error.h"

namespace weir::engine {

struct StartCount final : alert::FiringObserver {
  void on_outcome(alert::Firing firing, const std::vector<alert::Delivery>& deliveries) override;
  // Adds the firings that have reached no outcome.
  void add_stored(const alert::FiringStore& store);
  bool is_empty() const { return messages == 0 && waiting == 0; }

  uint64_t messages = 0;
  uint64_t waiting = 0;  // firings that wait for their delay, cooldown or group
};

std::string start_text(const std::string& alert, const Result<StartCount>& count, bool is_dry_run);

}  // namespace weir::engine
