// What one partition of an internal topic means to the coordinator that leads it, in one leadership of this broker.
//
// Owner    Keeper, which makes it when the leadership begins. Tasks that serve requests share it.
// Shard    the broker shard.
// Holds    - on_record() for each record of the log, in order, then opened(); closed() at last, also when it was never opened
//          - what a book adds to the log itself it has applied already: on_record() does not come for it
#pragma once

#include "weir/record/batch.h"
#include "weir/record/record.h"

namespace weir::coordinator {

class CoordinatorPartition {
 public:
  virtual ~CoordinatorPartition() = default;
  // While it is loaded. `one` lives during the call. Records of transactions come as they lie, before their markers.
  virtual void on_record(const record::BatchView& batch, const record::Record& one) = 0;
  // Everything was read and is committed: take up timers and unfinished work.
  virtual void opened() = 0;
  // The leadership is over: whoever waits hears kNotCoordinator, and nothing is written any more.
  virtual void closed() = 0;
};

}  // namespace weir::coordinator
