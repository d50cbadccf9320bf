// Receives the outcomes of an alert that runs as a backtest (AlertDataflow::observe).
#pragma once

#include <vector>

#include "weir/alert/firing/firing.h"
#include "weir/alert/firing/firing_record.h"

namespace weir::alert {

class FiringObserver {
 public:
  virtual ~FiringObserver() = default;
  // Called once for each entry that has reached its outcome, in event time order; Firing::updated_at is that event time.
  // `deliveries` has one element for each message, which is complete if the message is invalid.
  virtual void on_outcome(Firing firing, const std::vector<Delivery>& deliveries) = 0;
};

}  // namespace weir::alert
