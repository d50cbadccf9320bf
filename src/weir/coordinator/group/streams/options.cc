#include "weir/coordinator/group/streams/options.h"

#include "weir/coordinator/group/group_values.h"

namespace weir::coordinator::streams {
namespace {

using group::GroupOption;

constexpr GroupOption kHeartbeatInterval{"streams.heartbeat.interval.ms", "group.streams.heartbeat.interval.ms",
                                         "group.streams.min.heartbeat.interval.ms", "group.streams.max.heartbeat.interval.ms"};
constexpr GroupOption kSessionTimeout{"streams.session.timeout.ms", "group.streams.session.timeout.ms",
                                      "group.streams.min.session.timeout.ms", "group.streams.max.session.timeout.ms"};
constexpr GroupOption kAssignmentInterval{"streams.assignment.interval.ms", "group.streams.assignment.interval.ms",
                                          "group.streams.min.assignment.interval.ms", "group.streams.max.assignment.interval.ms"};

std::vector<std::string> rack_tags_of(const metadata::ConfigContext& context, std::string_view group) {
  constexpr std::string_view kName = "streams.rack.aware.assignment.tags";
  const std::string* const own = context.image.config({metadata::ConfigResourceType::kGroup, std::string(group)}).find(kName);
  const std::string text =
      own != nullptr ? *own : metadata::effective_broker_value(context, "group.streams.rack.aware.assignment.tags").value_or("");
  const auto tags = metadata::parse_value(*metadata::find_option(metadata::ConfigScope::kGroup, kName), text);
  return tags ? std::get<std::vector<std::string>>(*tags) : std::vector<std::string>();
}

}  // namespace

GroupConfig config_of(const metadata::ConfigContext& context, std::string_view group) {
  const group::GroupValues values(context, group);
  GroupConfig config;
  config.heartbeat_interval_ms = static_cast<int32_t>(values.number(kHeartbeatInterval));
  config.session_timeout_ms = values.number(kSessionTimeout);
  config.assignment_interval_ms = values.number(kAssignmentInterval);
  config.initial_delay_ms =
      values.override_or_default("streams.initial.rebalance.delay.ms", "group.streams.initial.rebalance.delay.ms");
  const int64_t standbys = values.override_or_default("streams.num.standby.replicas", "group.streams.num.standby.replicas");
  config.standbys = static_cast<int32_t>(std::min(standbys, values.broker("group.streams.max.standby.replicas")));
  config.members_max = static_cast<int32_t>(values.broker("group.streams.max.size"));
  const int64_t interval_ms =
      values.override_or_default("streams.task.offset.interval.ms", "group.streams.task.offset.interval.ms");
  config.task_offset_interval_ms =
      static_cast<int32_t>(std::max(interval_ms, values.broker("group.streams.min.task.offset.interval.ms")));
  config.acceptable_recovery_lag =
      values.override_or_default("streams.acceptable.recovery.lag", "group.streams.acceptable.recovery.lag");
  config.rack_tags = rack_tags_of(context, group);
  return config;
}

}  // namespace weir::coordinator::streams
