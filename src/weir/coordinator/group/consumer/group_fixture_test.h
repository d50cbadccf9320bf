// A consumer group of the new protocol with its log and a clock, without a broker. For *_test.cc files of this folder only.
#pragma once

#include <gtest/gtest.h>

#include "weir/coordinator/group/consumer/classic.h"
#include "weir/coordinator/group/consumer/consumer_group.h"

namespace weir::coordinator::consumer {

inline constexpr Uuid kOrders{0, 100};
inline constexpr Uuid kPayments{0, 200};

struct Lab {
  explicit Lab(Planted planted = {}) : site({}, BrokerId(1), planted), kept(std::make_unique<Kept>("g", site)) {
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
    site.on_topics(image);
  }
  void pass(Duration time) {
    now.mono = now.mono + time;
    now.wall += std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
  }

  void log(const modern::Rows& rows) {
    for (const modern::Row& row : rows) {
      ASSERT_TRUE(kept->apply(row).has_value());
      written.push_back(row);
    }
  }
  std::vector<int16_t> types_since(size_t from) const {
    std::vector<int16_t> types;
    for (size_t at = from; at < written.size(); ++at) types.push_back(*protocol::leading_number(written[at].key.view()));
    return types;
  }
  HeartbeatAnswer say(const Heartbeat& event) {
    World world = kept->world(now);
    world.sight = event.sight;
    Decision decision = consumer::heartbeat(kept->group(), kept->soft(), world, event);
    if (decision.answer.error == ErrorCode::kNone) {
      log(modern::write(decision.records).value());
      kept->soft().topics_seen = decision.topics_seen;
    }
    return std::move(decision.answer);
  }
  void tick() { log(kept->tick(now)); }
  // The broker starts again and reads the log.
  void reload() {
    kept = std::make_unique<Kept>("g", site);
    for (const modern::Row& row : written) ASSERT_TRUE(kept->apply(row).has_value());
    kept->opened(now);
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
  // It has what it was given.
  Heartbeat report(const std::string& member) const {
    const Holding& holding = kept->group().members.at(member).holding;
    Partitions owned;
    for (const auto& held : holding.owned) owned.push_back(held.unit);
    return {.member_id = member, .epoch = holding.epoch, .owned = std::move(owned), .client_id = "c", .client_host = "/h"};
  }

  metadata::ImageRef image = std::make_shared<const metadata::MetadataImage>();
  Site site;
  group::Now now;
  std::unique_ptr<Kept> kept;
  modern::Rows written;
};

}  // namespace weir::coordinator::consumer
