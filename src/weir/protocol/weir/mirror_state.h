// The state of mirrors, which is stored in the metadata log as cluster-wide configuration (docs/formats/mirror.md).
// metadata/mirrors.h reads it from an image.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/ids.h"
#include "weir/base/time.h"
#include "weir/base/uuid.h"

namespace weir {

inline constexpr std::string_view kMirrorStatePrefix = "weir.mirror.state.";

using SourceConfig = std::map<std::string, std::string, std::less<>>;

struct MirrorDefinition {
  std::string name;
  std::string bootstrap;       // HOST:PORT, separated by commas
  std::string topics;          // a regular expression for the whole name; empty: all except __*
  std::string groups;          // likewise; empty: all
  SourceConfig source_config;  // Kafka's client options; secrets are references
  bool copies_acls = false;
  bool copies_sql = false;     // the SQL catalog and the state of jobs; this cluster runs none until the promotion
  std::string registry;        // the URL of a schema registry; if set, _schemas is not mirrored
  int64_t throttle_bytes = 0;  // per second and broker; 0: unlimited

  // Set by the cluster.
  Uuid id;
  std::string source_cluster_id;
  TimestampMs created_at = 0;
  bool is_paused = false;
  bool is_failback = false;  // it has attached existing topics
  bool is_promoted = false;  // as a whole, so it copies nothing more
  bool is_clean = false;     // that promotion was not forced

  std::string encode() const;
  static MirrorDefinition decode(std::string_view text);
  friend bool operator==(const MirrorDefinition&, const MirrorDefinition&) = default;
};

// A new topic begins at kMirroring, and an existing one at kAttached. It is read-only until kPromoted. Each change of the phase
// gives all its partitions the same, higher leader epoch in the same metadata batch.
enum class MirrorPhase : uint8_t {
  kAttached,    // leaders compare their logs with the source, and change nothing
  kTruncating,  // leaders remove the records that the source lacks, and do not fetch
  kMirroring,   // leaders fetch, unless the mirror is paused
  kStopping,    // leaders do not fetch, and abort the open transactions
  kPromoted,
};
std::string_view phase_name(MirrorPhase phase);

struct MirrorTopic {
  std::string name;
  std::string mirror;  // after the promotion, the mirror may no longer exist
  Uuid mirror_id;
  MirrorPhase phase = MirrorPhase::kMirroring;
  Uuid source_id;  // zero if the source has no topic IDs; otherwise usually the local ID
  // The leader epoch with which the phase began. Partitions that were added later begin with it too.
  LeaderEpoch phase_epoch{0};
  // The leader epochs at which this cluster promoted the topic, ascending. The producer state is cleared where each begins.
  std::vector<LeaderEpoch> promotion_epochs;
  // For an attached topic: the source's last promotion epoch, if it has one.
  LeaderEpoch source_promotion_epoch = kNoLeaderEpoch;
  int64_t generation = 0;         // the number of promotions in the history of these records, on any cluster
  int64_t source_generation = 0;  // replaces it after kAttached
  bool is_clean = false;          // from kStopping on: the promotion was not forced
  // The source has deleted the topic, so local retention applies to the copy, and it may be deleted.
  bool is_orphaned = false;

  bool is_read_only() const { return phase != MirrorPhase::kPromoted; }
  std::string encode() const;
  static MirrorTopic decode(std::string_view text);
  friend bool operator==(const MirrorTopic&, const MirrorTopic&) = default;
};

}  // namespace weir
