// Brings a replica's log and the partition's objects into agreement, one step at a time. A leader claims the manifest, uploads
// segments and deletes expired objects. Every replica deletes local segments.
//
// Owner: TieredPartition.
//
// Invariants: a local segment is deleted only if it is in a manifest that this replica has read or written in the same step, and
// that has the same leader epochs as the log.
#pragma once

#include "weir/tier/bucket_check.h"
#include "weir/tier/local_segments.h"
#include "weir/tier/partition_objects.h"

namespace weir::tier {

class SyncObserver {
 public:
  // `manifest` has only records of this replica's history.
  virtual void on_manifest(std::shared_ptr<const Manifest> manifest) = 0;
  // Whether the leader must reject requests, because its log is about to be replaced.
  virtual void on_recovery(bool is_recovering) = 0;

 protected:
  ~SyncObserver() = default;
};

class Synchronizer {
 public:
  enum class Next : uint8_t { kWait, kRepeat, kFinish };
  struct FollowerNeeds {
    bool manifest = false;
    bool restart = false;
  };

  Synchronizer(Bucket& bucket, BucketCheck& check, codec::Codecs& codecs, const TierConfig& config, std::string directory,
               SyncObserver& observer)
      : bucket_(bucket),
        check_(check),
        codecs_(codecs),
        config_(config),
        observer_(observer),
        objects_(bucket, std::move(directory)),
        local_(bucket.env, config) {}

  // Calls of these two must not overlap.
  Task<Result<Next>> lead(ReplicaRole role);
  Task<Result<Next>> follow(ReplicaRole role, FollowerNeeds needs);
  LocalSegments& local() { return local_; }

 private:
  Task<Result<std::optional<Manifest>>> replace_missing_manifest(ReplicaRole role);
  Task<Result<Manifest>> load_for_leader(ReplicaRole role);
  Task<Result<void>> claim(ReplicaRole role);
  Task<Result<void>> commit(ReplicaRole role, Manifest manifest);
  Task<Result<void>> expire_objects(ReplicaRole role);
  Task<Result<void>> upload(ReplicaRole role, storage::SegmentSummary local);
  Task<Result<void>> collect_garbage();
  void publish_manifest();
  Result<void> delete_local(const ReplicaRole& role, Offset end, const Manifest& manifest);

  Bucket& bucket_;
  BucketCheck& check_;
  codec::Codecs& codecs_;
  const TierConfig& config_;
  SyncObserver& observer_;
  PartitionObjects objects_;
  LocalSegments local_;
  std::optional<runtime::StopToken> claimed_in_;  // the role of the last completed claim()
  std::shared_ptr<const Manifest> written_;       // the last one that this replica has stored, until it is a follower
  MonoTime next_sweep_{};
  Duration sweep_interval_{0};
};

}  // namespace weir::tier
