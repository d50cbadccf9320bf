#include "weir/coordinator/group/consumer/group_context.h"

#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/coordinator/group/group_values.h"

namespace weir::coordinator::consumer {
namespace {

using group::GroupOption;

bool topics_differ(const metadata::MetadataDelta& delta) {
  if (!delta.created_topics().empty() || !delta.deleted_topics().empty()) return true;
  return std::ranges::any_of(delta.changed_partitions(), [&](const auto& changed) {
    const metadata::Partition* before = delta.before().partition(changed.first, changed.second);
    const metadata::Partition* after = delta.after().partition(changed.first, changed.second);
    return before == nullptr || after == nullptr || before->replicas != after->replicas;
  });
}

constexpr GroupOption kHeartbeatInterval{"consumer.heartbeat.interval.ms", "group.consumer.heartbeat.interval.ms",
                                         "group.consumer.min.heartbeat.interval.ms", "group.consumer.max.heartbeat.interval.ms"};
constexpr GroupOption kSessionTimeout{"consumer.session.timeout.ms", "group.consumer.session.timeout.ms",
                                      "group.consumer.min.session.timeout.ms", "group.consumer.max.session.timeout.ms"};
constexpr GroupOption kAssignmentInterval{"consumer.assignment.interval.ms", "group.consumer.assignment.interval.ms",
                                          "group.consumer.min.assignment.interval.ms",
                                          "group.consumer.max.assignment.interval.ms"};

}  // namespace

GroupContext::GroupContext(metadata::StaticConfig fixed, BrokerId self, PlantedConsumerBugs planted)
    : fixed_(std::move(fixed)), self_(self), planted_(planted), image_(std::make_shared<const metadata::MetadataImage>()) {
  const metadata::ConfigContext context{*image_, fixed_, self_};
  const std::string names = metadata::effective_broker_value(context, "group.consumer.assignors").value_or("");
  for (const std::string_view name : nonempty_parts(names, ", ")) {
    if (name == uniform_.name()) assignors_.push_back(&uniform_);
    if (name == range_.name()) assignors_.push_back(&range_);
  }
  if (assignors_.empty()) assignors_ = {&uniform_, &range_};
  const std::string protocols = metadata::effective_broker_value(context, "group.coordinator.rebalance.protocols").value_or("");
  is_consumer_configured_ = std::ranges::count(nonempty_parts(protocols, ", "), "consumer") > 0;
  is_streams_configured_ = std::ranges::count(nonempty_parts(protocols, ", "), "streams") > 0;
  const std::string policy =
      ascii_lower(metadata::effective_broker_value(context, "group.consumer.migration.policy").value_or(""));
  config_.may_upgrade = policy == "bidirectional" || policy == "upgrade";
  config_.may_downgrade = policy == "bidirectional" || policy == "downgrade";
  config_.members_max = static_cast<int32_t>(number("group.consumer.max.size"));
  config_.classic_members_max = static_cast<int32_t>(number("group.max.size"));
  config_.pattern_refresh_ms = number("group.consumer.regex.refresh.interval.ms");
  config_.assignors = assignors_;
  config_.planted_given_before_released = planted.given_before_released;
}

void GroupContext::on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) {
  if (topics_differ(delta)) return on_topics(std::move(image));
  image_ = std::move(image);
}

void GroupContext::on_topics(metadata::ImageRef image) {
  topics_change_offset_ = image->offset;
  image_ = std::move(image);
}

int64_t GroupContext::number(std::string_view option) const {
  return metadata::effective_broker_number({*image_, fixed_, self_}, option);
}

HeartbeatContext GroupContext::heartbeat_context(std::string_view group, group::Now now) const {
  const metadata::ConfigContext configs = config_context();
  const group::GroupValues values(configs, group);
  HeartbeatContext context{*image_, topics_change_offset_, config_, now};
  context.config.heartbeat_interval_ms = static_cast<int32_t>(values.number(kHeartbeatInterval));
  context.config.session_timeout_ms = values.number(kSessionTimeout);
  context.config.assignment_interval_ms = values.number(kAssignmentInterval);
  return context;
}

bool GroupContext::has_assignor(std::string_view name) const { return config_.assignor(name) != nullptr; }

}  // namespace weir::coordinator::consumer
