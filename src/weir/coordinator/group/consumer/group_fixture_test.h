// Test fixture for this directory: a consumer group with a log and a clock, but no broker.
#pragma once

#include <gtest/gtest.h>

#include "weir/coordinator/group/consumer/classic.h"
#include "weir/coordinator/group/consumer/consumer_group.h"

namespace weir::coordinator::consumer {

inline constexpr Uuid kOrders{0, 100};
inline constexpr Uuid kPayments{0, 200};

struct GroupFixture {
  explicit GroupFixture(PlantedConsumerBugs planted = {})
      : group_context({}, BrokerId(1), planted), consumer_group(std::make_unique<ConsumerGroup>("g", group_context)) {
    now.mono = MonoTime() + 1'000s;
    now.wall = 1'000'000;
    add_topic("orders", kOrders, 6);
  }

  void add_topic(const std::string& name, Uuid id, int32_t partitions) {
    auto topic = std::make_shared<metadata::Topic>();
    topic->name = name;
    topic->id = id;
    auto partition = std::make_shared<metadata::Partition>();
    partition->replicas = {BrokerId(1)};
    for (int32_t index = 0; index < partitions; ++index) topic->partitions.set(PartitionIndex(index), partition);
    auto next = std::make_shared<metadata::MetadataImage>(*image);
    next->offset = image->offset.next();
    next->topics_by_name.set(name, topic);
    next->topics_by_id.set(id, topic);
    image = std::move(next);
    group_context.on_topics(image);
  }
  void pass(Duration time) {
    now.mono = now.mono + time;
    now.wall += std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
  }

  void log(const modern::Rows& rows) {
    for (const modern::Row& row : rows) {
      ASSERT_TRUE(consumer_group->apply(row).has_value());
      written.push_back(row);
    }
  }
  std::vector<int16_t> types_since(size_t from) const {
    std::vector<int16_t> types;
    for (size_t at = from; at < written.size(); ++at) types.push_back(*protocol::leading_number(written[at].key.view()));
    return types;
  }
  HeartbeatResponse send(const Heartbeat& event) {
    HeartbeatContext context = consumer_group->heartbeat_context(now);
    context.visibility = event.visibility;
    Decision decision = consumer::heartbeat(consumer_group->group(), consumer_group->volatile_state(), context, event);
    if (decision.response.error == ErrorCode::kNone) {
      log(modern::write(decision.records).value());
      consumer_group->volatile_state().applied_topics_offset = decision.applied_topics_offset;
    }
    return std::move(decision.response);
  }
  void tick() { log(consumer_group->tick(now)); }
  // Simulates a restart: replays the log into a new group.
  void reload() {
    consumer_group = std::make_unique<ConsumerGroup>("g", group_context);
    for (const modern::Row& row : written) ASSERT_TRUE(consumer_group->apply(row).has_value());
    consumer_group->on_loaded(now);
  }

  static Heartbeat join(std::string member, std::vector<std::string> topics = {"orders"}) {
    return {.member_id = std::move(member),
            .epoch = 0,
            .rebalance_timeout_ms = 60'000,
            .topics = std::move(topics),
            .owned = Partitions(),
            .client_id = "c",
            .client_host = "/h"};
  }
  // A heartbeat that reports the member's current assignment as owned.
  Heartbeat report(const std::string& member) const {
    const MemberAssignment& assignment = consumer_group->group().members.at(member).assignment;
    Partitions owned;
    for (const auto& held : assignment.owned) owned.push_back(held.unit);
    return {.member_id = member, .epoch = assignment.epoch, .owned = std::move(owned), .client_id = "c", .client_host = "/h"};
  }

  metadata::ImageRef image = std::make_shared<const metadata::MetadataImage>();
  GroupContext group_context;
  group::Now now;
  std::unique_ptr<ConsumerGroup> consumer_group;
  modern::Rows written;
};

}  // namespace weir::coordinator::consumer
