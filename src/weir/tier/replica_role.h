// Access to a partition for as long as its leader epoch and its tiering mode stay the same.
//
// Invariants: no PartitionRef is held while the object store is awaited, because the deletion of a topic would wait for it.
#pragma once

#include "weir/replication/partition.h"

namespace weir::tier {

class ReplicaRole {
 public:
  // `stop` must be requested before the partition is destroyed.
  ReplicaRole(replication::Partition& partition, runtime::StopToken stop) : partition_(&partition), stop_(std::move(stop)) {}

  const runtime::StopToken& stop() const { return stop_; }
  // Errors: kCancelled.
  Result<replication::PartitionRef> pin() const {
    if (stop_.stop_requested()) return fail(ErrorCode::kCancelled);
    return replication::PartitionRef(partition_);
  }

 private:
  replication::Partition* partition_;
  runtime::StopToken stop_;
};

}  // namespace weir::tier
