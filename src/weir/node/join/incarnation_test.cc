#include "weir/node/join/incarnation.h"

#include <gtest/gtest.h>

#include "weir/metadata/records.h"

namespace weir::node {
namespace {

class FlushTracking : public testing::Test {
 protected:
  bool apply(const metadata::MetadataRecord& record) {
    metadata::MetadataDelta delta(image_);
    EXPECT_TRUE(delta.apply(record, Offset(0)).has_value());
    image_ = delta.finish();
    return track_flush_policies(incarnation_, delta, config_, BrokerId(1));
  }
  bool create(std::string name, uint64_t id) { return apply(protocol::TopicRecord{std::move(name), Uuid{1, id}}); }
  bool set_policy(metadata::ConfigResourceType type, std::string name, std::optional<std::string> value) {
    return apply(protocol::ConfigRecord{static_cast<int8_t>(type), std::move(name), "weir.flush.on.ack", std::move(value)});
  }
  bool has_flushed(uint64_t id) const { return incarnation_.has_flushed(Uuid{1, id}); }

  metadata::ImageRef image_ = std::make_shared<const metadata::MetadataImage>();
  metadata::StaticConfig config_;
  Incarnation incarnation_{.epoch = BrokerEpoch(7)};
};

// Property: a topic counts as flushed only if it has never had another policy. Fails if enabling the option vouches for records
// that were acknowledged before, or if every new topic costs a write of the file.
TEST_F(FlushTracking, remembers_earlier_policies) {
  using enum metadata::ConfigResourceType;
  create("a", 1);
  EXPECT_FALSE(create("b", 2));
  EXPECT_TRUE(set_policy(kTopic, "a", "auto"));
  EXPECT_FALSE(set_policy(kTopic, "a", "true"));
  EXPECT_FALSE(has_flushed(1));
  EXPECT_TRUE(has_flushed(2));
  create("__consumer_offsets", 3);
  EXPECT_TRUE(set_policy(kBroker, "", "false"));
  EXPECT_TRUE(set_policy(kBroker, "", std::nullopt));
  create("c", 4);
  EXPECT_FALSE(has_flushed(1) || has_flushed(2));
  EXPECT_TRUE(has_flushed(3) && has_flushed(4));
}

// Property: the configuration file decides for all but the internal topics.
TEST_F(FlushTracking, follows_the_static_configuration) {
  config_["weir.flush.on.ack"] = "auto";
  create("a", 1);
  create("__transaction_state", 2);
  EXPECT_FALSE(has_flushed(1));
  EXPECT_TRUE(has_flushed(2));
}

// Property: the text round-trips, and no prefix of it parses. Fails if a truncated file makes an unflushed topic count as
// flushed.
TEST(Incarnation, rejects_truncated_text) {
  const Incarnation incarnation{BrokerEpoch(42), true, {Uuid{1, 2}, Uuid{3, 4}}};
  const std::string text = format_incarnation(incarnation);
  EXPECT_EQ(parse_incarnation(text), incarnation);
  for (size_t size = 0; size < text.size(); ++size) EXPECT_EQ(parse_incarnation(text.substr(0, size)), std::nullopt) << size;
}

}  // namespace
}  // namespace weir::node
