// Checks that the object store has conditional writes, and that all brokers use the same one: each writes an object with its ID,
// and looks for those of the others.
//
// Owner: TierManager.
#pragma once

#include <set>
#include <string>

#include "weir/metadata/service.h"
#include "weir/runtime/event.h"
#include "weir/tier/bucket.h"

namespace weir::tier {

class BucketCheck {
 public:
  BucketCheck(Bucket& bucket, metadata::MetadataService& metadata, const std::string& cluster_id, BrokerId self);

  // Repeats the checks that have not succeeded.
  Task<void> update();
  // Must succeed before the store is read.
  Result<void> configured() const { return bucket_.store == nullptr ? usable_ : Result<void>(); }
  // Must succeed before the store is written to. Waits for the first update().
  Task<Result<void>> usable(runtime::StopToken stop);
  // Must succeed before local segments are deleted.
  Result<void> shared() const;

 private:
  Task<Result<void>> introduce();

  Bucket& bucket_;
  metadata::MetadataService& metadata_;
  const std::string directory_;
  const std::string name_;
  Result<void> usable_;
  runtime::Event checked_;
  std::set<std::string> names_;
};

}  // namespace weir::tier
