// The list of one partition's segments in tiered storage, and the names of their objects. Does no I/O.
//
// Format: docs/formats/tier.md.
//
// Invariants: each segment begins where the previous one ends, and the first one contains `start`.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/uuid.h"
#include "weir/storage/leader_epoch_cache.h"

namespace weir::tier {

inline constexpr std::string_view kManifestName = "manifest";

struct RemoteSegment {
  Offset base;
  Offset end;
  int64_t bytes = 0;  // of the batches
  int64_t footer_bytes = 0;
  TimestampMs largest_timestamp = kNoTimestamp;
  int64_t term = 0;
  uint64_t random = 0;

  std::string name() const;
  // Returns the fields that are in the name of a segment object, or of its temporary file.
  static std::optional<RemoteSegment> parse_name(std::string_view name);
  friend bool operator==(const RemoteSegment&, const RemoteSegment&) = default;
};

struct Manifest {
  std::string topic;
  int64_t serial = 0;           // incremented by every write
  LeaderEpoch leader_epoch{0};  // a leader of a lower epoch must not write
  int64_t term = 0;             // incremented whenever a writer takes over
  Offset start{0};
  storage::LeaderEpochCache epochs;
  std::vector<RemoteSegment> segments;

  Offset end() const { return segments.empty() ? start : segments.back().end; }
  bool begins_at_start() const { return segments.empty() || (segments.front().base <= start && start < segments.front().end); }
  // Whether the writer of this manifest or a later one can have added an object that it does not list.
  bool may_add(const RemoteSegment& segment) const { return segment.term >= term && segment.base >= end(); }
  int64_t bytes() const;
  // The index of the first segment that ends after `offset`, or the number of segments.
  size_t index_of(Offset offset) const;
  // Takes the segment's leader epochs from `log_epochs`.
  void append(const RemoteSegment& segment, const storage::LeaderEpochCache& log_epochs);
  void advance_start(Offset offset);
  // Keeps the segments that end at or before `offset`.
  void truncate_to(Offset offset);

  std::string encode() const;
  // Errors: kMalformedFile, kUnsupportedVersion.
  static Result<Manifest> decode(std::string_view content);
};

// Ends in a slash.
std::string partition_directory(std::string_view cluster_id, Uuid topic_id, PartitionIndex partition);

}  // namespace weir::tier
