// Tests of transactional offset commits that are waiting for their marker.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/coordinator/offsets.h"

namespace weir::coordinator {
namespace {

constexpr ProducerId kFirst{1};
constexpr ProducerId kSecond{2};
const OffsetPlace kPlace{"t", PartitionIndex(0)};

CommittedOffset committed_offset(int64_t offset, int64_t record_at) {
  return {.offset = Offset(offset), .record_at = Offset(record_at)};
}

std::optional<int64_t> known(const Offsets& offsets) {
  const CommittedOffset* found = offsets.find(kPlace.topic, kPlace.partition);
  return found == nullptr ? std::nullopt : std::optional(found->offset.value());
}

// Property: the record that is later in the log wins, regardless of the order of the markers. Fails if a marker restores an old
// offset, which would make the group reprocess records.
TEST(PendingOffsets, the_last_record_in_the_log_wins) {
  Offsets offsets;
  offsets.hold(kFirst, kPlace, committed_offset(105, 0));
  offsets.apply({kPlace, committed_offset(50, 1)});
  EXPECT_FALSE(offsets.is_undecided(kPlace));
  offsets.decide(kFirst, true);
  EXPECT_EQ(known(offsets), 50) << "a later commit";

  offsets.hold(kFirst, kPlace, committed_offset(105, 10));
  offsets.apply({kPlace, std::nullopt});
  EXPECT_TRUE(offsets.empty());
  offsets.decide(kFirst, true);
  EXPECT_EQ(known(offsets), std::nullopt) << "a later deletion";

  offsets.apply({kPlace, committed_offset(50, 20)});
  offsets.hold(kFirst, kPlace, committed_offset(105, 21));
  EXPECT_TRUE(offsets.is_undecided(kPlace));
  EXPECT_EQ(known(offsets), 50);
  offsets.decide(kFirst, true);
  EXPECT_EQ(known(offsets), 105) << "an earlier commit";

  offsets.hold(kFirst, kPlace, committed_offset(1, 30));
  offsets.hold(kSecond, kPlace, committed_offset(2, 31));
  offsets.decide(kSecond, true);
  EXPECT_FALSE(offsets.is_undecided(kPlace));
  offsets.decide(kFirst, true);
  EXPECT_EQ(known(offsets), 2) << "a later transaction that ended before";
}

// Property: an aborted transaction changes nothing and leaves nothing pending. Fails if an offset stays pending, which would
// block consumers that require stable offsets.
TEST(PendingOffsets, abort_leaves_nothing_pending) {
  Offsets offsets;
  offsets.hold(kFirst, kPlace, committed_offset(200, 0));
  offsets.hold(kSecond, kPlace, committed_offset(300, 1));
  offsets.decide(kSecond, false);
  EXPECT_TRUE(offsets.is_undecided(kPlace));
  offsets.decide(kFirst, false);
  EXPECT_FALSE(offsets.is_undecided(kPlace));
  EXPECT_TRUE(offsets.empty());
}

// Property: an offset with a pending transactional commit does not expire. Fails if a long transaction causes an offset reset.
TEST(PendingOffsets, prevent_expiration) {
  Offsets offsets;
  offsets.apply({kPlace, committed_offset(50, 0)});
  offsets.hold(kFirst, kPlace, committed_offset(105, 1));
  const group::GroupState simple{.id = "g"};
  EXPECT_TRUE(expired(simple, offsets, 1, 1'000'000).empty());
  offsets.decide(kFirst, false);
  EXPECT_EQ(expired(simple, offsets, 1, 1'000'000).size(), 1u);
}

}  // namespace
}  // namespace weir::coordinator
