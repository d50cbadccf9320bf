#include "weir/coordinator/share/membership.h"

#include <gtest/gtest.h>

#include "weir/coordinator/share/assignor.h"
#include "weir/coordinator/share/offset_reset.h"

namespace weir::coordinator::share {
namespace {

const Uuid kTopic{7, 7};

modern::AssignmentSpec spec_of(const std::vector<std::string>& ids, int32_t partitions,
                               const std::vector<modern::Partitions>& now) {
  modern::AssignmentSpec spec{.members = {}, .partitions = {{kTopic, partitions}}, .is_homogeneous = true};
  for (size_t i = 0; i < ids.size(); ++i)
    spec.members.push_back({.id = ids[i], .instance_id = {}, .topics = {kTopic}, .current = &now[i]});
  return spec;
}

// Property: every partition has a member and every member a partition, the load is balanced, and a new member moves as few
// partitions as possible. Fails if a partition is unassigned or partitions move needlessly.
TEST(SimpleShareAssignor, is_balanced_and_sticky) {
  std::vector<std::string> ids;
  std::vector<modern::Partitions> now;
  for (int members = 1; members <= 9; ++members) {
    ids.push_back(fmt::format("m{}", members));
    now.emplace_back();
    const std::vector<modern::Partitions> next = SimpleAssignor().assign(spec_of(ids, 4, now));
    std::map<modern::TopicPartition, int> readers;
    size_t kept = 0;
    for (size_t i = 0; i < next.size(); ++i) {
      EXPECT_GE(next[i].size(), members <= 4 ? static_cast<size_t>(4 / members) : 1U);
      EXPECT_LE(next[i].size(), members <= 4 ? static_cast<size_t>((4 + members - 1) / members) : 1U);
      for (const modern::TopicPartition& one : next[i]) {
        ++readers[one];
        kept += modern::contains(now[i], one) ? 1 : 0;
      }
    }
    EXPECT_EQ(readers.size(), 4U);
    for (const auto& [partition, count] : readers) EXPECT_LE(count, std::max(1, (members + 3) / 4));
    EXPECT_GE(kept + 2, static_cast<size_t>(members > 4 ? members - 1 : 4 - 4 / members));
    now = next;
  }
}

struct ShareFixture {
  ShareFixture() { group.id = "g", group.epoch = 0; }
  HeartbeatResponse beat(std::string member, int32_t epoch, std::optional<std::vector<std::string>> topics = std::nullopt) {
    const HeartbeatDecision decision = heartbeat(group, volatile_state, {image, Offset(1), settings, now},
                                                 {.member_id = std::move(member), .epoch = epoch, .topics = std::move(topics)});
    for (const GroupRecord& record : decision.records) share::apply(group, record);
    return decision.response;
  }
  metadata::MetadataImage image;
  GroupSettings settings;
  group::Now now{.mono = {}, .wall = 1'000'000};
  GroupState group;
  VolatileState volatile_state;
};

// Property: heartbeats are validated by member epoch, a member can rejoin with epoch 0, and a member that leaves is removed.
// Fails if a removed member is accepted or a rejoining member is rejected.
TEST(ShareMembership, validates_member_epochs) {
  ShareFixture fixture;
  EXPECT_EQ(fixture.beat("a", 1).error, ErrorCode::kUnknownMemberId);
  const HeartbeatResponse joined = fixture.beat("a", 0, {{"t"}});
  EXPECT_EQ(joined.error, ErrorCode::kNone);
  EXPECT_TRUE(joined.assignment.has_value());
  EXPECT_FALSE(fixture.beat("a", joined.epoch).assignment.has_value());
  EXPECT_EQ(fixture.beat("a", joined.epoch + 5).error, ErrorCode::kFencedMemberEpoch);
  EXPECT_TRUE(fixture.beat("a", 0, {{"t"}}).assignment.has_value());
  fixture.settings.members_max = 1;
  EXPECT_EQ(fixture.beat("b", 0, {{"t"}}).error, ErrorCode::kGroupMaxSizeReached);
  EXPECT_EQ(fixture.beat("a", -1).epoch, -1);
  EXPECT_EQ(fixture.beat("a", joined.epoch).error, ErrorCode::kUnknownMemberId);
  EXPECT_TRUE(fixture.group.members.empty() && fixture.group.targets.empty() && fixture.group.subscriber_counts.empty());
  for (const GroupRecord& record : tombstones_of(fixture.group)) share::apply(fixture.group, record);
  EXPECT_FALSE(fixture.group.has_epoch_record);
}

// Property: Kafka's three reset strategies are parsed, including the duration. Fails if an invalid value is accepted.
TEST(ShareReset, parses_strategies) {
  EXPECT_EQ(parse_offset_reset("by_duration:PT1.5S"),
            (OffsetReset{.strategy = OffsetReset::Strategy::kByDuration, .duration_ms = 1500}));
  EXPECT_EQ(parse_offset_reset("earliest")->strategy, OffsetReset::Strategy::kEarliest);
  for (const char* wrong : {"", "by_duration", "by_duration:", "PT1S", "none"}) EXPECT_FALSE(parse_offset_reset(wrong)) << wrong;
}

}  // namespace
}  // namespace weir::coordinator::share
