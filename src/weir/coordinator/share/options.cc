#include "weir/coordinator/share/options.h"

#include "weir/coordinator/group/group_values.h"
#include "weir/metadata/dead_letter_config.h"

namespace weir::coordinator::share {
namespace {

using group::GroupOption;

constexpr GroupOption kDeliveries{"share.delivery.count.limit", "group.share.delivery.count.limit",
                                  "group.share.min.delivery.count.limit", "group.share.max.delivery.count.limit"};
constexpr GroupOption kLocks{"share.partition.max.record.locks", "group.share.partition.max.record.locks",
                             "group.share.min.partition.max.record.locks", "group.share.max.partition.max.record.locks"};
constexpr GroupOption kLockDuration{"share.record.lock.duration.ms", "group.share.record.lock.duration.ms",
                                    "group.share.min.record.lock.duration.ms", "group.share.max.record.lock.duration.ms"};
constexpr GroupOption kSession{"share.session.timeout.ms", "group.share.session.timeout.ms", "group.share.min.session.timeout.ms",
                               "group.share.max.session.timeout.ms"};
constexpr GroupOption kHeartbeat{"share.heartbeat.interval.ms", "group.share.heartbeat.interval.ms",
                                 "group.share.min.heartbeat.interval.ms", "group.share.max.heartbeat.interval.ms"};
constexpr GroupOption kAssignment{"share.assignment.interval.ms", "group.share.assignment.interval.ms",
                                  "group.share.min.assignment.interval.ms", "group.share.max.assignment.interval.ms"};

}  // namespace

Options options_from(const metadata::StaticConfig& fixed) {
  const metadata::MetadataImage nothing;
  const metadata::ConfigContext context{nothing, fixed, kNoBroker};
  const auto number = [&](std::string_view name) { return metadata::effective_broker_number(context, name); };
  const auto time = [&](std::string_view name) { return Duration(std::chrono::milliseconds(number(name))); };
  Options options;
  options.topic_partitions = static_cast<int32_t>(number("share.coordinator.state.topic.num.partitions"));
  if (fixed.contains("share.coordinator.state.topic.replication.factor"))
    options.topic_replicas = static_cast<int16_t>(number("share.coordinator.state.topic.replication.factor"));
  options.topic_min_isr = static_cast<int16_t>(number("share.coordinator.state.topic.min.isr"));
  options.topic_segment_bytes = static_cast<int32_t>(number("share.coordinator.state.topic.segment.bytes"));
  options.load_bytes = static_cast<size_t>(number("share.coordinator.load.buffer.size"));
  options.write_timeout = time("share.coordinator.write.timeout.ms");
  options.updates_per_snapshot = static_cast<int32_t>(number("share.coordinator.snapshot.update.records.per.snapshot"));
  options.prune_interval = time("share.coordinator.state.topic.prune.interval.ms");
  options.sessions_max = static_cast<size_t>(number("group.share.max.share.sessions"));
  return options;
}

GroupSettings settings_of(const metadata::ConfigContext& context, std::string_view group) {
  const group::GroupValues values(context, group);
  const auto count = [&](const GroupOption& option) { return static_cast<int32_t>(values.number(option)); };
  const bool has_dead_letter_topic = !metadata::dead_letter_config(context.image, group).topic.empty() &&
                                     metadata::check_dead_letter_feature(context.image).has_value();
  return {.limits = {.deliveries = count(kDeliveries),
                     .records = count(kLocks),
                     .lock = std::chrono::milliseconds(values.number(kLockDuration)),
                     .has_dead_letter_topic = has_dead_letter_topic},
          .is_read_committed = values.text("share.isolation.level") == "read_committed",
          .may_renew = values.text("share.renew.acknowledge.enable") != "false",
          .reset = values.text("share.auto.offset.reset"),
          .session_timeout_ms = count(kSession),
          .heartbeat_interval_ms = count(kHeartbeat),
          .assignment_interval_ms = count(kAssignment),
          .members_max = static_cast<int32_t>(metadata::effective_broker_number(context, "group.share.max.size"))};
}

}  // namespace weir::coordinator::share
