#include "weir/streams/source/topic_gap.h"

#include <gtest/gtest.h>

namespace weir::streams {
namespace {

constexpr Uuid kGapTopicId{1, 2};

LogPosition gap_position(int64_t next, int32_t epoch) { return {Offset(next), LeaderEpoch(epoch)}; }

// The gap of a reader at offset 200 and leader epoch 3 of partition 0.
std::optional<TopicGap> gap_in(int64_t start, int64_t end, int32_t leader_epoch, LogPosition epoch_end, Uuid id = kGapTopicId) {
  TopicBounds topic{.name = "t", .id = id, .partition_count = 1};
  topic.partitions[PartitionIndex(0)] = {Offset(start), Offset(end), LeaderEpoch(leader_epoch), epoch_end};
  return gap_between(kGapTopicId, {{PartitionIndex(0), gap_position(200, 3)}}, topic);
}

// Property: a log that still has the position has no gap. Fails if a new leader, or its lagging high watermark, looks like a
// loss.
TEST(TopicGap, is_absent_while_the_log_has_the_position) {
  EXPECT_FALSE(gap_in(200, 200, 3, {}));
  EXPECT_FALSE(gap_in(0, 150, 4, gap_position(200, 3)));
  EXPECT_FALSE(gap_in(0, 900, 4, gap_position(500, 3)));
}

// Property: a reader continues at the first record that it cannot have read. Fails if it skips the records that have refilled the
// log, or keeps a leader epoch that the log lacks.
TEST(TopicGap, continues_at_the_first_unread_record) {
  const auto next_of = [](const std::optional<TopicGap>& gap) {
    return gap && !gap->needs_position() ? gap->next.at(PartitionIndex(0)) : LogPosition();
  };
  EXPECT_EQ(next_of(gap_in(250, 300, 3, {})), gap_position(250, -1));
  EXPECT_EQ(next_of(gap_in(0, 900, 4, gap_position(100, 3))), gap_position(100, 3));
  EXPECT_EQ(next_of(gap_in(120, 900, 4, gap_position(100, 3))), gap_position(120, -1));
  EXPECT_EQ(next_of(gap_in(0, 900, 4, gap_position(300, 2))), gap_position(200, 2));
  EXPECT_EQ(next_of(gap_in(0, 100, 3, {})), gap_position(100, -1));
}

// Property: the user chooses the position if offsets may have another meaning. Fails if records could be counted twice unasked.
TEST(TopicGap, needs_a_position_in_a_replaced_topic) {
  const auto needs_position = [](const std::optional<TopicGap>& gap) { return gap && gap->needs_position(); };
  EXPECT_TRUE(needs_position(gap_in(0, 900, 3, {}, Uuid{7, 7})));
  EXPECT_TRUE(needs_position(gap_in(0, 900, 2, {})));
  EXPECT_TRUE(
      needs_position(gap_between(kGapTopicId, {{PartitionIndex(1), gap_position(5, 0)}}, {.name = "t", .id = kGapTopicId})));
}

}  // namespace
}  // namespace weir::streams
