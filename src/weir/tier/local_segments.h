// Rolls and deletes the local segments of a tiered partition, and advances its log start offset. Never waits for the object
// store.
//
// Owner: Synchronizer.
#pragma once

#include "weir/metadata/mirror_partition.h"
#include "weir/tier/bucket.h"
#include "weir/tier/history.h"
#include "weir/tier/replica_role.h"

namespace weir::tier {

enum class TierMode : uint8_t {
  kCopy,
  kKeep,    // remote.log.copy.disable, or weir.tier.read.only
  kExpire,  // disabled without deletion: like kKeep, until no tiered record is left
  kDelete,
};

struct TierConfig {
  TierMode mode = TierMode::kCopy;
  int64_t local_retention_ms = -1;
  int64_t local_retention_bytes = -1;
  int64_t copy_lag_ms = 0;  // a segment is uploaded when it reaches either lag; -1 is never reached
  int64_t copy_lag_bytes = -1;
  Duration roll_interval{0};
  Duration task_interval{0};
  metadata::MirrorTruncation truncation = {};

  bool is_enabled() const { return mode == TierMode::kCopy || mode == TierMode::kKeep; }
  friend bool operator==(const TierConfig&, const TierConfig&) = default;
};

// Records below this offset are durable here, and their transactions have ended on all in-sync replicas.
Offset settled_end(const replication::Partition& partition);

class LocalSegments {
 public:
  LocalSegments(runtime::Environment& env, const TierConfig& config) : env_(env), config_(config) {}

  Task<Result<void>> roll_if_due(ReplicaRole role);
  // The first segment that ends after `offset`, if it may be uploaded.
  Task<Result<std::optional<storage::SegmentSummary>>> next_upload(ReplicaRole role, Offset offset) const;
  // The new local start offset by local.retention.*, or kNoOffset. With a manifest, it is limited to the uploaded records.
  Task<Result<Offset>> expired_end(ReplicaRole role, const Manifest* manifest);
  // Applies retention.ms and retention.bytes. `manifest` is null if it is not known. Returns the number of expired segments.
  // Without `hold`, it deletes nothing from a partition whose retention waits for readers.
  Task<Result<int>> apply_retention(ReplicaRole role, std::shared_ptr<const Manifest> manifest,
                                    storage::RetentionHold* hold = nullptr);

 private:
  size_t count_expired(std::vector<storage::SegmentSummary> segments, Offset below) const;
  bool has_reached_copy_lag(const storage::SegmentSummary& segment, int64_t later_bytes) const;

  runtime::Environment& env_;
  const TierConfig& config_;
  // Timestamps can be wrong, so the age of the active segment counts from when it was first seen with records.
  Offset active_base_ = kNoOffset;
  MonoTime active_since_{};
};

}  // namespace weir::tier
