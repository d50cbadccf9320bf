// A coordinator's in-memory state for one partition of its internal topic, during one leader epoch of this broker.
//
// Owner: CoordinatorRuntime, which creates it when this broker becomes the leader. Tasks that serve requests share it.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - on_record() is called for each record in log order, then on_loaded(). on_unloaded() is called last, even if on_loaded() never
// was.
// - on_record() is not called for records that the partition appends itself.
#pragma once

#include "weir/record/batch.h"
#include "weir/record/record.h"

namespace weir::coordinator {

class CoordinatorPartition {
 public:
  virtual ~CoordinatorPartition() = default;
  // Called while loading. `record` is valid only during the call. Transactional records arrive in log order, before their
  // markers.
  virtual void on_record(const record::BatchView& batch, const record::Record& record) = 0;
  // Called when all records are loaded and committed. Starts timers and resumes unfinished work.
  virtual void on_loaded() = 0;
  // Called when the leadership has ended. Fails waiting requests with kNotCoordinator and stops writing.
  virtual void on_unloaded() = 0;
};

}  // namespace weir::coordinator
