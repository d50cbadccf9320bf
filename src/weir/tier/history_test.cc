#include "weir/tier/history.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "weir/tier/envelope.h"
#include "weir/tier/segment_footer.h"

namespace weir::tier {
namespace {

storage::LeaderEpochCache epochs_of(std::initializer_list<std::pair<int32_t, int64_t>> entries) {
  storage::LeaderEpochCache epochs;
  for (const auto& [epoch, offset] : entries) epochs.assign(LeaderEpoch(epoch), Offset(offset));
  return epochs;
}

// Offsets 0 to 30 in three segments of 100 bytes. Epoch 2 begins at offset 15.
Manifest three_segments() {
  Manifest manifest;
  manifest.topic = "orders";
  manifest.leader_epoch = LeaderEpoch(2);
  for (const int64_t base : {0, 10, 20})
    manifest.append({Offset(base), Offset(base + 10), 100, 50, 1000 + base, 1, static_cast<uint64_t>(base)},
                    epochs_of({{1, 0}, {2, 15}}));
  return manifest;
}

TEST(TierHistory, only_a_log_without_records_of_its_own_is_behind) {
  Manifest manifest = three_segments();
  const auto ends_at = [&](int64_t end, const storage::LeaderEpochCache& epochs) {
    return is_behind({Offset(0), Offset(0), Offset(end), epochs}, manifest);
  };
  EXPECT_TRUE(ends_at(0, epochs_of({{3, 0}})));
  EXPECT_TRUE(ends_at(12, epochs_of({{1, 0}, {3, 12}})));
  EXPECT_FALSE(ends_at(13, epochs_of({{1, 0}, {3, 12}})));
  EXPECT_FALSE(ends_at(30, epochs_of({{1, 0}, {2, 15}})));
  // Records of epoch 1 after offset 15 were never committed, and are no reason to delete the tiered ones.
  EXPECT_TRUE(ends_at(17, epochs_of({{1, 0}, {3, 17}})));
  manifest.advance_start(Offset(20));
  EXPECT_TRUE(ends_at(12, epochs_of({{1, 0}})));
  EXPECT_FALSE(ends_at(13, epochs_of({{1, 0}, {3, 12}})));
}

TEST(TierHistory, shares_whole_segments_with_equal_epochs) {
  const auto shared_end = [](int64_t end, const storage::LeaderEpochCache& epochs) {
    return shared_part({Offset(0), Offset(0), Offset(end), epochs}, three_segments()).end().value();
  };
  EXPECT_EQ(shared_end(40, epochs_of({{1, 0}, {2, 15}, {3, 30}})), 30);
  EXPECT_EQ(shared_end(29, epochs_of({{1, 0}, {2, 15}})), 20);
  EXPECT_EQ(shared_end(40, epochs_of({{1, 0}, {3, 12}})), 10);
  EXPECT_EQ(shared_end(40, epochs_of({{3, 35}})), 30);  // the checkpoint of the epochs was lost
}

TEST(TierHistory, counts_no_byte_twice) {
  const storage::SegmentSummary local[] = {
      {Offset(5), Offset(25), 200}, {Offset(25), Offset(35), 100}, {Offset(35), Offset(36), 7}};
  std::vector<int64_t> sizes;
  for (const auto& segment : all_segments(three_segments(), Offset(10), local)) sizes.push_back(segment.size_bytes);
  EXPECT_EQ(sizes, (std::vector<int64_t>{100, 100, 0, 7}));
}

// Property: the CRC detects any flipped bit. With a matching CRC, a decoded manifest still has its invariants.
TEST(TierFormats, manifest_detects_damage) {
  const std::string content = three_segments().encode();
  EXPECT_EQ(Manifest::decode(content)->segments, three_segments().segments);
  EXPECT_EQ(Manifest::decode(content)->encode(), content);
  for (size_t bit = 0; bit < 8 * content.size(); ++bit) {
    std::string damaged = content;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << (bit % 8)));
    EXPECT_FALSE(Manifest::decode(damaged)) << bit;
    const Result<Manifest> resealed = Manifest::decode(seal("WTMF", as_bytes(damaged).subspan(6, damaged.size() - 10)));
    EXPECT_TRUE(!resealed || (resealed->index_of(resealed->start) == 0 &&
                              std::ranges::is_sorted(resealed->segments, {}, &RemoteSegment::end)));
  }
}

TEST(TierFormats, footer_belongs_to_one_segment) {
  RemoteSegment segment = three_segments().segments[1];
  const SegmentFooter footer{{{Offset(14), 0, 30, 5, 1}, {Offset(18), 30, 70, 6, 2}},
                             {{ProducerId(7), Offset(3), Offset(25), Offset(26)}},
                             to_bytes("state")};
  const std::string content = footer.encode(segment);
  const Result<SegmentFooter> decoded = SegmentFooter::decode(segment, as_bytes(content));
  ASSERT_TRUE(decoded);
  EXPECT_EQ(decoded->encode(segment), content);
  EXPECT_EQ(decoded->blocks[decoded->index_of(Offset(14))].position, 30);
  ++segment.random;
  EXPECT_FALSE(SegmentFooter::decode(segment, as_bytes(content)));
  EXPECT_EQ(RemoteSegment::parse_name(segment.name() + ".1-2")->name(), segment.name());
}

}  // namespace
}  // namespace weir::tier
