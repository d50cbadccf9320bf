#include "weir/coordinator/group/modern/metadata_hash.h"

#include <gtest/gtest.h>

namespace weir::coordinator::modern {
namespace {

metadata::TopicRef topic_of(std::string name, Uuid id, int32_t partitions) {
  auto topic = std::make_shared<metadata::Topic>();
  topic->name = std::move(name);
  topic->id = id;
  auto partition = std::make_shared<metadata::Partition>();
  partition->replicas = {BrokerId(1), BrokerId(2)};
  for (int32_t index = 0; index < partitions; ++index) topic->partitions.set(PartitionIndex(index), partition);
  return topic;
}

// Property: the hash equals Kafka's for the same topics; the expected values are Kafka's output. Fails if the hash input differs,
// which would rebalance every group whose coordinator moves between Kafka and Weir.
TEST(MetadataHash, matches_kafka) {
  metadata::MetadataImage image;
  image.topics_by_name.set("orders", topic_of("orders", {1, 2}, 1));
  image.topics_by_name.set("payments", topic_of("payments", {0x0123456789abcdef, 0xfedcba9876543210}, 3));
  EXPECT_EQ(metadata_hash({}, image), 0);
  EXPECT_EQ(metadata_hash({"missing"}, image), 0);
  EXPECT_EQ(metadata_hash({"missing", "orders"}, image), 3233737945650645491);
  EXPECT_EQ(metadata_hash({"orders", "payments"}, image), 6514909855194592237);
}

// Property: the hash covers the racks of the replicas. Fails if moving a broker to another rack does not change it.
TEST(MetadataHash, includes_racks) {
  metadata::MetadataImage image;
  image.topics_by_name.set("orders", topic_of("orders", {1, 2}, 1));
  auto broker = std::make_shared<metadata::Broker>();
  broker->rack = "rack-b";
  image.brokers.set(BrokerId(1), broker);
  EXPECT_NE(metadata_hash({"orders"}, image), 3233737945650645491);
}

}  // namespace
}  // namespace weir::coordinator::modern
