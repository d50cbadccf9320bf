#include "weir/server/preferred_read_replica.h"

#include <gtest/gtest.h>

namespace weir::server {
namespace {

// Property: a consumer is directed to a reachable, unfenced in-sync replica in its rack, and otherwise to the leader. Fails if it
// is directed away from a leader in its own rack.
TEST(PreferredReadReplica, is_selected_by_rack) {
  metadata::MetadataImage image;
  const auto add = [&](int id, const char* rack, bool fenced = false) {
    metadata::Broker broker{.id = BrokerId(id), .rack = rack, .fenced = fenced};
    broker.endpoints.push_back({.listener = "PLAINTEXT", .host = "h", .port = 1});
    image.brokers.set(BrokerId(id), std::make_shared<const metadata::Broker>(broker));
  };
  add(1, "a");
  add(2, "b");
  add(3, "b", true);
  add(4, "c");
  metadata::Partition partition;
  partition.leader = BrokerId(1);
  partition.replicas = {BrokerId(1), BrokerId(2), BrokerId(3), BrokerId(4)};
  partition.isr = {BrokerId(1), BrokerId(3), BrokerId(2)};
  EXPECT_EQ(preferred_read_replica(image, partition, "b", "PLAINTEXT"), BrokerId(2));
  EXPECT_EQ(preferred_read_replica(image, partition, "b", "OTHER"), kNoBroker);
  EXPECT_EQ(preferred_read_replica(image, partition, "a", "PLAINTEXT"), kNoBroker);
  EXPECT_EQ(preferred_read_replica(image, partition, "c", "PLAINTEXT"), kNoBroker);  // not in sync
  EXPECT_EQ(preferred_read_replica(image, partition, "", "PLAINTEXT"), kNoBroker);
}

}  // namespace
}  // namespace weir::server
