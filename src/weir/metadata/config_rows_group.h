// The group options, sorted by name. Columns: name, type, default, check, how it may be changed; effect, what it is for.
#pragma once

#include "weir/metadata/config_rows.h"

namespace weir::metadata::config_rows {

// clang-format off
inline constexpr ConfigOption kGroupRows[] = {
    {"consumer.assignment.interval.ms", kInt, "1000", at_least(0), kClusterWide,
     kHonoured, "Minimum time between target assignments of this consumer group."},
    {"consumer.assignor.offload.enable", kBoolean, "true", any(), kClusterWide,
     kOwnThreads, "Compute assignments on a background thread.", kInternal},
    {"consumer.heartbeat.interval.ms", kInt, "5000", at_least(1), kClusterWide,
     kHonoured, "Heartbeat interval for members of this consumer group."},
    {"consumer.session.timeout.ms", kInt, "45000", at_least(1), kClusterWide,
     kHonoured, "Time without a heartbeat after which a member of this consumer group is removed."},
    {"errors.deadletterqueue.copy.record.enable", kBoolean, "false", any(), kClusterWide,
     kHonoured, "Copy the key and value of a failed record to this share group's dead-letter topic."},
    {"errors.deadletterqueue.topic.name", kString, "", any(), kClusterWide,
     kHonoured, "Topic for the records that this share group rejects or fails to deliver; empty means none."},
    {"share.assignment.interval.ms", kInt, "1000", at_least(0), kClusterWide,
     kHonoured, "Minimum time between target assignments of this share group."},
    {"share.assignor.offload.enable", kBoolean, "true", any(), kClusterWide,
     kOwnThreads, "Compute assignments on a background thread.", kInternal},
    {"share.auto.offset.reset", kString, "latest", one_of("by_duration:PnDTnHnMn.nS,earliest,latest"), kClusterWide,
     kHonoured, "Initial offset of this share group in a partition: latest, earliest or by_duration."},
    {"share.delivery.count.limit", kInt, "5", at_least(2), kClusterWide,
     kHonoured, "Maximum number of delivery attempts before a record is archived."},
    {"share.heartbeat.interval.ms", kInt, "5000", at_least(1), kClusterWide,
     kHonoured, "Heartbeat interval for members of this share group."},
    {"share.isolation.level", kString, "read_uncommitted", one_of("read_committed,read_uncommitted"), kClusterWide,
     kHonoured, "Whether this share group receives records of open and aborted transactions."},
    {"share.partition.max.record.locks", kInt, "2000", at_least(100), kClusterWide,
     kHonoured, "Maximum number of in-flight records per share partition."},
    {"share.record.lock.duration.ms", kInt, "30000", at_least(1000), kClusterWide,
     kHonoured, "Duration of the acquisition lock on a record."},
    {"share.renew.acknowledge.enable", kBoolean, "true", any(), kClusterWide,
     kHonoured, "Allow members to renew their acquisition locks."},
    {"share.session.timeout.ms", kInt, "45000", at_least(1), kClusterWide,
     kHonoured, "Time without a heartbeat after which a member of this share group is removed."},
    {"streams.acceptable.recovery.lag", kLong, "10000", at_least(0), kClusterWide,
     kHonoured, "Lag below which members consider a warm-up task caught up.", kInternal},
    {"streams.assignment.interval.ms", kInt, "1000", at_least(0), kClusterWide,
     kHonoured, "Minimum time between target assignments of this streams group."},
    {"streams.assignor.name", kString, kNull, one_of("sticky"), kClusterWide,
     kFixed, "Task assignor of this streams group."},
    {"streams.assignor.offload.enable", kBoolean, "true", any(), kClusterWide,
     kOwnThreads, "Compute assignments on a background thread.", kInternal},
    {"streams.heartbeat.interval.ms", kInt, "5000", at_least(1), kClusterWide,
     kHonoured, "Heartbeat interval for members of this streams group."},
    {"streams.initial.rebalance.delay.ms", kInt, "3000", at_least(0), kClusterWide,
     kHonoured, "Time the first assignment of this streams group waits for more members."},
    {"streams.num.standby.replicas", kInt, "0", at_least(0), kClusterWide,
     kHonoured, "Number of standby replicas per stateful task."},
    {"streams.num.warmup.replicas", kInt, "2", at_least(0), kClusterWide,
     kFixed, "Maximum number of warm-up tasks. Kafka 4.4 and Weir assign none.", kInternal},
    {"streams.rack.aware.assignment.tags", kList, "", list_of("", true), kClusterWide,
     kHonoured, "Client tags across whose values the replicas of a task are spread."},
    {"streams.session.timeout.ms", kInt, "45000", at_least(1), kClusterWide,
     kHonoured, "Time without a heartbeat after which a member of this streams group is removed."},
    {"streams.task.offset.interval.ms", kInt, "60000", at_least(1), kClusterWide,
     kHonoured, "Interval at which members report the changelog offsets of their tasks.", kInternal},
};
// clang-format on

}  // namespace weir::metadata::config_rows
