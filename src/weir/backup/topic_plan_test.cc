#include "weir/backup/topic_plan.h"

#include <gtest/gtest.h>

namespace weir::backup {
namespace {

// Property: an original default becomes an override unless every broker has it, whatever the controller reports. Fails if one
// broker with a shorter retention is overlooked, or if the unit of log.retention.hours is.
TEST(TopicPlan, brokers_that_differ) {
  const BackupTopic topic{.name = "t", .inherited_configs = SavedConfigs{{"retention.ms", "7200000"}, {"segment.ms", "5"}}};
  const TopicConfigs two_hours{{"log.retention.hours", "2"}};
  const TopicConfigs one_minute{{"log.retention.hours", "2"}, {"log.retention.minutes", "1"}};
  TargetDefaults defaults{{"retention.ms", {"604800000"}}};
  PlanMessages messages;
  apply_broker_options({two_hours, two_hours}, defaults);
  EXPECT_EQ(restored_configs(topic, defaults, {}, messages), TopicConfigs());
  apply_broker_options({two_hours, one_minute}, defaults);
  EXPECT_EQ(restored_configs(topic, defaults, {}, messages), (TopicConfigs{{"retention.ms", "7200000"}}));
  EXPECT_EQ(restored_configs(topic, {}, {}, messages), (TopicConfigs{{"retention.ms", "7200000"}}));
}

// Property: a target with the options of Kafka 3.5 accepts the records. Fails if its timestamp limit stays, or if
// min.insync.replicas stays above the replication factor, which that release does not adjust.
TEST(TopicPlan, loading_into_kafka_3) {
  const TargetDefaults defaults{{"segment.ms", {"1"}}, {"message.timestamp.difference.max.ms", {"1000"}}};
  const TopicPlan plan{.replicas = 1, .restored = {{"min.insync.replicas", "2"}}};
  const TopicConfigs loading = loading_configs(plan, defaults, {});
  EXPECT_EQ(loading.at("min.insync.replicas"), "1");
  EXPECT_EQ(loading.at("message.timestamp.difference.max.ms"), std::to_string(INT64_MAX));
  EXPECT_FALSE(loading.contains("message.timestamp.before.max.ms"));
}

}  // namespace
}  // namespace weir::backup
