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
  return config;
}

}  // namespace weir::coordinator::streams
