// The commands and the status of mirrors. Any broker accepts them. Commands need Alter on the cluster, and the status Describe.
//
// Errors: kResourceNotFound (no such mirror), kClusterAuthorizationFailed, kUnsupportedFeature (Apache Kafka or an older Weir),
// and those of Cluster. A failure of the source is kInvalidConfig, so that it cannot be mistaken for a local one.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "weir/client/cluster.h"
#include "weir/protocol/weir/mirror_state.h"

namespace weir::admin {

struct MirrorPartitionStatus {
  PartitionIndex partition;
  BrokerId leader = kNoBroker;    // local
  Offset local_end = kNoOffset;   // the high watermark; unknown if the leader did not respond
  Offset source_end = kNoOffset;  // the last known high watermark
  Offset common_end = kNoOffset;  // of an attached topic, once it is compared; the source lacks the local records from here on
  bool is_ready = false;          // the leader has completed the work of kAttached, kTruncating or kStopping
  bool is_failed = false;         // `error` is permanent
  std::string error;
  std::string warning;  // for example, offsets that the source deleted before they were copied
  // The source ended at `confirmed_end` this long ago, and that offset is committed here.
  Offset confirmed_end = kNoOffset;
  int64_t confirmed_age_ms = 0;

  std::optional<int64_t> lag() const;  // in offsets
};

struct MirrorTopicStatus {
  std::string name;
  MirrorPhase phase = MirrorPhase::kMirroring;
  std::vector<MirrorPartitionStatus> partitions;  // empty once promoted
  bool is_orphaned = false;                       // the source has deleted it

  std::optional<int64_t> lag() const;  // null if that of any partition is unknown
};

// Something that is not copied.
struct MirrorSkip {
  std::string kind;  // topic, records, config, group, subject, acl, user or other
  std::string name;
  std::string reason;
  bool needs_attention = false;  // false if it follows from the definition or the design
  bool is_error = false;         // a selected topic, or a change of one, is not copied

  friend bool operator==(const MirrorSkip&, const MirrorSkip&) = default;
};

struct MirrorStatus {
  MirrorDefinition definition;            // without source_config, unless the caller has Alter on the cluster
  std::vector<MirrorTopicStatus> topics;  // by name
  std::vector<MirrorSkip> skipped;
  std::vector<std::string> warnings;
  std::string error;                     // of the last synchronization of topics, offsets and ACLs
  TimestampMs synced_at = kNoTimestamp;  // the last one without an error, since the coordinator changed
  int64_t groups = 0;                    // whose offsets are copied
  int64_t acls = 0;
  int64_t schemas_age_ms = -1;  // since the last complete import from definition.registry began

  // comparing, promoting, promoted, paused, error, starting or mirroring
  std::string_view state() const;
  std::optional<int64_t> lag() const;
  // `error`, the first error of a partition with its name, or the first of `skipped`; empty if there is none.
  std::string last_error() const;
};

// All mirrors if `name` is empty; then a cluster that does not support mirrors has none.
client::Task<Result<std::vector<MirrorStatus>>> describe_mirrors(client::Cluster& cluster, std::string name,
                                                                 client::Patience patience);

// The security options in `text`, the content of the client.properties file at the absolute `path`. Each literal secret becomes
// the reference ${file:PATH:KEY}, so every broker needs that file. The names of all other options are added to `ignored`.
Result<SourceConfig> source_config_of(const std::string& path, std::string_view text, std::vector<std::string>& ignored);

// The same for the client of a schema registry. The names get kRegistryOptionPrefix, and are stored with those above.
Result<SourceConfig> registry_config_of(const std::string& path, std::string_view text, std::vector<std::string>& ignored);
inline constexpr std::string_view kRegistryOptionPrefix = "schema.registry.";

struct CreateMirrorOptions {
  bool may_truncate = false;  // also attach topics that were promoted here later than on the source
  bool replaces = false;      // change the definition of an existing mirror of the same source cluster

  bool pauses_failback = false;     // a new mirror that attaches topics begins paused
  bool has_no_sql_objects = false;  // so a mirror that copies SQL may replace this cluster's catalog
  bool keeps_local_acls = false;    // a failback proceeds although the source may have revoked some of them
};

// Checks the source, stores the mirror and creates its topics. Errors: also kDuplicateResource.
//
// Local topics with the source's IDs are attached, and become read-only. While a topic is in kAttached, the mirror creates
// nothing, and delete_mirror() undoes everything. If no partition has records beyond `common_end`, the mirror continues by
// itself; otherwise it waits for truncate_mirror().
client::Task<Result<void>> create_mirror(client::Cluster& cluster, MirrorDefinition definition, CreateMirrorOptions options,
                                         client::Patience patience);
// Waits until each partition of the attached topics is ready or has failed. Returns at once if there are none.
client::Task<Result<MirrorStatus>> wait_for_comparison(client::Cluster& cluster, std::string name, client::Patience patience);
client::Task<Result<void>> truncate_mirror(client::Cluster& cluster, std::string name, client::Patience patience);

client::Task<Result<void>> pause_mirror(client::Cluster& cluster, std::string name, client::Patience patience);
client::Task<Result<void>> resume_mirror(client::Cluster& cluster, std::string name, client::Patience patience);
// Topics, offsets and ACLs remain. Errors: also kPolicyViolation while it has topics that are neither promoted nor in kAttached.
client::Task<Result<void>> delete_mirror(client::Cluster& cluster, std::string name, client::Patience patience);

struct PromoteOptions {
  std::string topics;  // a regular expression; empty: all, and the mirror then copies nothing more
  bool is_forced = false;
  Duration timeout = std::chrono::seconds(60);      // for the source to become idle and the lag to reach 0
  std::function<void(const std::string&)> on_wait;  // optional; receives the reason when it changes
};

// Returns when the topics are writable; `patience` should exceed the timeout. The result has only the topics that this call
// promoted, with their partitions and last known lag. It can be repeated after any failure.
// Errors: also kOperationNotAttempted after the timeout, naming the partitions; nothing has changed then.
client::Task<Result<MirrorStatus>> promote_mirror(client::Cluster& cluster, std::string name, PromoteOptions options,
                                                  client::Patience patience);

}  // namespace weir::admin
