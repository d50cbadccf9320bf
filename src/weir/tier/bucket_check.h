// Decides whether a broker may write to the object store. It must have conditional writes, all brokers must use the same one, and
// no other copy of the cluster may be running. Each broker rewrites a marker with its ID, and reads those of the others.
//
// Owner: TierManager.
//
// Format: docs/formats/tier.md.
//
// Invariants:
// - A broker writes nothing until each open marker is of a broker that is registered in this cluster, or has stopped changing.
// - A broker that has seen another process rewrite its own marker stays read-only, because that process may only be restarting.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "weir/metadata/service.h"
#include "weir/runtime/event.h"
#include "weir/tier/bucket.h"

namespace weir::tier {

struct BrokerMarker {
  bool is_open = false;
  Uuid incarnation = {};  // of the broker's registration
  int64_t generation = 0;
  int64_t interval_ms = 0;  // until the next write
  int64_t serial = 0;
};

class BucketCheck {
 public:
  // `has_declared_snapshot` is true until the image has the record of that recovery.
  BucketCheck(Bucket& bucket, metadata::MetadataService& metadata, const std::string& cluster_id, BrokerId self,
              std::function<bool()> has_declared_snapshot);

  // Call when the image has the broker's registration.
  void start(Duration task_interval);
  // Rewrites the marker, and repeats the checks that have not succeeded. Returns the time until the next call.
  Task<Duration> update();
  // Ends all writes, and spares the next start its wait. Must not overlap update().
  Task<void> close();

  // Must succeed before the store is read.
  Result<void> configured() const { return bucket_.store == nullptr ? usable_ : Result<void>(); }
  // Must succeed before the store is written to. Waits for the first update().
  Task<Result<void>> usable(runtime::StopToken stop);
  // False if the bucket is read-only without a problem.
  Result<bool> is_writable() const;
  // Must succeed before local segments are deleted.
  Result<void> shared() const;

 private:
  struct WatchedMarker {
    std::string content;
    MonoTime changed_at;
    int changes = 0;
  };

  // Returns whether the cluster is a snapshot whose recovery is open.
  bool refresh_snapshot();
  Task<Result<void>> refresh_access();
  // Returns whether no other copy of the cluster is running.
  Task<Result<bool>> watch_markers();
  bool is_abandoned(BrokerId broker, const std::string& content, MonoTime requested_at);
  Task<Result<void>> write_marker(bool is_open);

  Bucket& bucket_;
  metadata::MetadataService& metadata_;
  const std::function<bool()> has_declared_snapshot_;
  const std::string directory_;
  const BrokerId self_;
  const std::string name_;
  BrokerMarker own_;
  std::string version_;  // of the stored marker; empty if there is none
  std::map<BrokerId, WatchedMarker> watched_;
  bool is_displaced_ = false;  // until the next start
  Result<void> usable_;
  runtime::Event checked_;
  std::set<std::string> names_;
};

}  // namespace weir::tier
