// The checks of `weir doctor` and of the console's overview. Each subject has one source file.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <vector>

#include "weir/admin/findings.h"
#include "weir/admin/groups.h"
#include "weir/admin/mirrors.h"
#include "weir/admin/nodes.h"
#include "weir/admin/partitions.h"
#include "weir/admin/retention.h"
#include "weir/client/admin_cluster.h"

namespace weir::admin {

// --- health.cc ---
// Evaluates snapshots of a cluster with the checks of `weir doctor`. Performs no I/O.

// A group is reported when its oldest unread record has reached this age.
inline constexpr int64_t kEmptyGroupStalledMs = 60'000;
inline constexpr int64_t kActiveGroupStalledMs = 300'000;

// Checks the quorum, the nodes, their disks and options, and the partitions. `snapshot` includes SnapshotParts::configs.
void check_cluster(const ClusterSnapshot& snapshot, Findings& findings);
// Reports stalled groups, and groups whose lag is unknown.
void check_groups(const Result<GroupsSnapshot>& snapshot, Findings& findings);

// --- mirror_health.cc ---
// The `weir doctor` check of mirrors, and their status as JSON.

// A mirror that lags by this many offsets gets a warning.
inline constexpr int64_t kMirrorLagWarned = 100'000;

// Sends no request if the options of `brokers` show that they are Apache Kafka's, which would log it as an error.
client::Task<Result<std::vector<MirrorStatus>>> read_mirrors_to_check(client::Cluster* cluster,
                                                                      std::map<BrokerId, Options> brokers);
void check_mirrors(const Result<std::vector<MirrorStatus>>& mirrors, Findings& findings);

// The warnings of the mirror and of its partitions.
std::vector<std::string> mirror_warnings(const MirrorStatus& mirror);
// failed, retrying, orphaned, paused, or the phase of the topic.
std::string_view mirror_partition_state(const MirrorStatus& mirror, const MirrorTopicStatus& topic,
                                        const MirrorPartitionStatus& partition);
std::string_view mirror_topic_state(const MirrorStatus& mirror, const MirrorTopicStatus& topic);

std::string mirror_json(const MirrorStatus& mirror, bool with_partitions);

// --- quorum.cc ---
// The `weir doctor` checks of the controller quorum and of broker registrations. Performs no I/O.

// Reports voters that are down or lagging, and a quorum that is smaller than the number of `brokers` allows.
void check_quorum(const client::QuorumState& quorum, size_t brokers, Findings& findings);

// Reports the lost quorum. No leader can be elected then, so `topics` is stale and a leader counts only if it is `reachable`.
void report_lost_quorum(const std::vector<client::TopicPtr>& topics, const std::set<BrokerId>& reachable, Findings& findings);

Finding fenced_broker(BrokerId id, std::string_view address);
Finding unreachable_broker(BrokerId id, std::string_view address, const Error& error);

void check_fenced_brokers(const std::vector<client::RegisteredBroker>& brokers, Findings& findings);

// --- retention_probe.cc ---
// Collects the offsets of consumer groups and topics for the retention check of `weir doctor` (retention.h).
//
// Errors: none; what cannot be checked becomes a warning.

// Checks the groups and the other `readers`, which are views.
Task<Findings> check_cluster_retention(client::Cluster* cluster, const GroupsSnapshot* groups, std::vector<TopicReader> readers,
                                       runtime::StopToken stop);

// --- tier_health.cc ---
// The `weir doctor` check of tiered storage: failed or slow transfers, and how long the disks last without uploads.

// `brokers` has the options of each reachable broker. Sends no request to Apache Kafka.
Task<Findings> check_tiered_storage(client::Cluster* cluster, std::map<BrokerId, Options> brokers);

}  // namespace weir::admin
