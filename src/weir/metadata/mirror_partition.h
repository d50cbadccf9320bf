// The state of one mirrored partition that outlasts its leader.
//
// Format: docs/formats/mirror.md.
#pragma once

#include <string>
#include <string_view>

#include "weir/metadata/image.h"

namespace weir::metadata {

// Every replica applies this before it takes a role in `epoch` or later. Followers, consumers and tiered storage therefore see
// the same as after an unclean election.
struct MirrorTruncation {
  LeaderEpoch epoch = kNoLeaderEpoch;
  Offset offset{0};      // the new log end
  bool is_full = false;  // whether the records below `offset` are removed too
  friend bool operator==(const MirrorTruncation&, const MirrorTruncation&) = default;
};

struct MirrorPartition {
  Uuid mirror_id;
  LeaderEpoch saved_in = kNoLeaderEpoch;
  bool is_attached = false;       // whether the log has been found to be a prefix of the source's
  TimestampMs complete_at = 0;    // a time at which the log was empty or had all records of the source
  Offset common_end = kNoOffset;  // set while the logs have diverged
  // The last range that the source deleted before it was copied, and the number of offsets in all such ranges.
  Offset lost_start{0};
  Offset lost_end{0};
  int64_t lost_offsets = 0;
  MirrorTruncation truncation = {};
  Offset former_end = kNoOffset;  // the log was emptied to be written again, and is incomplete until it reaches this offset
  Offset source_end = kNoOffset;  // the last known; updated only while the copy is behind

  std::string encode() const;
  // Missing fields have their defaults.
  static MirrorPartition decode(std::string_view text);
  friend bool operator==(const MirrorPartition&, const MirrorPartition&) = default;
};

// The name of the cluster-wide configuration entry.
std::string mirror_partition_key(Uuid topic_id, PartitionIndex index);
// Returns the defaults if that mirror has stored nothing.
MirrorPartition find_mirror_partition(const MetadataImage& image, Uuid mirror_id, Uuid topic_id, PartitionIndex index);

// The controller skips it unless the partition is still in `leader_epoch`.
struct MirrorPartitionUpdate {
  Uuid topic_id;
  PartitionIndex index;
  LeaderEpoch leader_epoch;
  std::string value;
  bool bumps_epoch = false;  // by exactly 1, in the same metadata batch
};

}  // namespace weir::metadata
