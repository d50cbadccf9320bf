// The `weir doctor` check of mirrors, and their status as JSON.
#pragma once

#include "weir/admin/findings.h"
#include "weir/admin/mirrors.h"

namespace weir::admin {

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

}  // namespace weir::admin
