// Stores the changes of some tables before their epoch has ended, so that they can spill.
//
// Owner: the job, which implements it.
#pragma once

#include <vector>

#include "weir/runtime/stop.h"
#include "weir/runtime/task.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

class PartStore {
 public:
  // Takes the changes of `changed`. Returns false if they were not written; the epoch must then be abandoned.
  virtual runtime::Task<bool> store_part(std::vector<Table*> changed, runtime::StopToken stop) = 0;

 protected:
  ~PartStore() = default;
};

}  // namespace weir::streams
