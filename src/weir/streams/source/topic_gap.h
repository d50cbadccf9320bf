// Compares stored positions with the logs of a topic, and decides where a reader can continue. Performs no I/O.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "weir/streams/source/topic_progress.h"

namespace weir::streams {

struct PartitionBounds {
  Offset start = Offset(0);
  Offset end = Offset(0);                     // the high watermark
  LeaderEpoch leader_epoch = kNoLeaderEpoch;  // the current one
  // Where the log leaves the leader epoch of the stored position, and the newest epoch before that. Unset if it is not known.
  LogPosition epoch_end = {};
};

struct TopicBounds {
  std::string name;
  Uuid id = {};
  size_t partition_count = 0;
  std::map<PartitionIndex, PartitionBounds> partitions = {};  // at least the existing ones that have a stored position
};

struct TopicGap {
  enum class Cause : uint8_t {
    kDeleted,    // retention or DeleteRecords has passed a position
    kTruncated,  // a log has lost records before a position; another partition may have had records deleted
    kRestored,   // the topic has its ID, but lacks a partition or a leader epoch that it once had
    kRecreated,  // the topic has another ID
  };
  Cause cause = Cause::kDeleted;
  std::string description = {};
  // The affected partitions, each with the first position whose records were certainly not read. If needs_position(), there is no
  // such position, and these are the starts of all partitions.
  LogPositions next = {};

  // Whether the topic may have records that were already read, at other offsets.
  bool needs_position() const { return cause == Cause::kRestored || cause == Cause::kRecreated; }
};

// `id` is the topic ID of `positions`, or zero if it is not known. Returns nullopt if all positions are in their logs.
std::optional<TopicGap> gap_between(Uuid id, const LogPositions& positions, const TopicBounds& topic);

}  // namespace weir::streams
