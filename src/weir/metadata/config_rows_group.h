// The group options, sorted by name. Columns: name, type, default, check, how it may be changed; effect, what it is for.
#pragma once

#include "weir/metadata/config_rows.h"

namespace weir::metadata::config_rows {

// clang-format off
inline constexpr ConfigOption kGroupRows[] = {
    {"consumer.assignment.interval.ms", kInt, "1000", at_least(0), kClusterWide,
     kHonoured, "Minimum time between target assignments of this consumer group."},
    {"consumer.heartbeat.interval.ms", kInt, "5000", at_least(1), kClusterWide,
     kHonoured, "Heartbeat interval for members of this consumer group."},
    {"consumer.session.timeout.ms", kInt, "45000", at_least(1), kClusterWide,
     kHonoured, "Time without a heartbeat after which a member of this consumer group is removed."},
    {"share.assignment.interval.ms", kInt, "1000", at_least(0), kClusterWide,
     kHonoured, "Minimum time between target assignments of this share group."},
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
    {"streams.assignment.interval.ms", kInt, "1000", at_least(0), kClusterWide,
     kHonoured, "Minimum time between target assignments of this streams group."},
    {"streams.heartbeat.interval.ms", kInt, "5000", at_least(1), kClusterWide,
     kHonoured, "Heartbeat interval for members of this streams group."},
    {"streams.initial.rebalance.delay.ms", kInt, "3000", at_least(0), kClusterWide,
     kHonoured, "Time the first assignment of this streams group waits for more members."},
    {"streams.num.standby.replicas", kInt, "0", at_least(0), kClusterWide,
     kHonoured, "Number of standby replicas per stateful task."},
    {"streams.session.timeout.ms", kInt, "45000", at_least(1), kClusterWide,
     kHonoured, "Time without a heartbeat after which a member of this streams group is removed."},
};
// clang-format on

}  // namespace weir::metadata::config_rows
