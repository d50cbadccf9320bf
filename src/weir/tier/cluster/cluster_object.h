// The object `cluster`: what a restore needs besides the records. Does no I/O.
//
// Format: docs/tier-restore.md.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/metadata/topic_config.h"

namespace weir::tier {

struct SavedOffset {
  Uuid topic_id;
  PartitionIndex partition;
  Offset offset;
  std::string metadata;
};
using SavedGroups = std::map<std::string, std::vector<SavedOffset>>;

struct GroupOffsets {
  SavedGroups committed;
  SavedGroups share;  // start offsets

  size_t size() const { return committed.size() + share.size(); }
};

struct SavedRecord {
  std::string key;
  std::optional<std::string> value;
};

// A part that cannot be read from the cluster keeps its previous content and time.
template <typename T>
struct SavedPart {
  TimestampMs read_at = kNoTimestamp;
  T content = {};
};

struct ClusterObject {
  Offset metadata_offset{0};  // includes the generation (generation.h)
  LeaderEpoch metadata_epoch{0};
  int64_t serial = 0;
  Uuid writer;  // random, so that competing writes differ
  TimestampMs written_at = kNoTimestamp;
  int64_t interval_ms = 0;  // until the next write
  ProducerId next_producer_id{0};
  std::vector<Bytes> metadata_records;
  std::set<std::string> omitted_options;
  std::set<Uuid> directories;                  // the log directories of all brokers
  std::set<Uuid> stored_topics;                // those that may have objects
  std::map<Uuid, TimestampMs> deleted_topics;  // whose objects may be removed, and since when
  SavedPart<GroupOffsets> groups;
  SavedPart<std::vector<SavedRecord>> schemas;
  SavedPart<std::string> sql;

  // Stores the image without nodes and secrets, and with the effective retention of each topic. Marks the topics whose
  // deletion the image records. Errors: kInconsistentClusterId (the object belongs to another cluster with the same ID).
  Result<void> set_image(const metadata::ConfigContext& context);
  Result<metadata::MetadataImage> image() const;
  // A warning for each part that the last write could not read.
  std::vector<std::string> outdated_parts() const;

  std::string encode() const;
  // Errors: kMalformedFile, kUnsupportedVersion.
  static Result<ClusterObject> decode(std::string_view content);
};

bool has_tiering_enabled(const metadata::MetadataImage& image, std::string_view topic);

}  // namespace weir::tier
