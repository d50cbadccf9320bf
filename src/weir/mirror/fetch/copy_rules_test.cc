#include "weir/mirror/fetch/copy_rules.h"

#include <gtest/gtest.h>

#include "weir/metadata/mirror_partition.h"
#include "weir/mirror/fetch/comparison.h"
#include "weir/record/builder.h"
#include "weir/storage/producer_state.h"

namespace weir::mirror {
namespace {

// Each character is the value of a record, and a dot is a record that compaction has removed.
Bytes lettered_batch(int64_t base, std::string_view values, int64_t producer = 0) {
  record::BatchBuilder builder(
      {.base_offset = Offset(base), .producer_id = ProducerId(producer), .producer_epoch = ProducerEpoch(0), .base_sequence = 0});
  for (size_t i = 0; i < values.size(); ++i) {
    if (values[i] != '.') builder.add_at(static_cast<int32_t>(i), 1, std::nullopt, as_bytes(values.substr(i, 1)));
  }
  builder.extend_to(static_cast<int32_t>(values.size()) - 1);
  codec::Codecs codecs;
  return *std::move(builder).build(codecs);
}

std::vector<record::BatchView> views_of(const Bytes& bytes) {
  std::vector<record::BatchView> batches;
  EXPECT_TRUE(split_batches(bytes, batches));
  return batches;
}

// The log would reject the whole response if the partial batch were passed on.
TEST(CopyRules, drops_a_partial_last_batch) {
  Bytes bytes = lettered_batch(5, "ab");
  const Bytes next = lettered_batch(7, "c");
  for (const std::byte byte : next) {
    EXPECT_EQ(views_of(bytes).size(), 1U);
    bytes.push_back(byte);
  }
  EXPECT_FALSE(has_removed_records(views_of(bytes), Offset(5)));
  EXPECT_TRUE(has_removed_records(views_of(bytes), Offset(4)));
  EXPECT_TRUE(has_removed_records(views_of(lettered_batch(5, "a.")), Offset(5)));
}

// Compaction must count neither as a difference nor as equality.
TEST(CopyRules, compares_the_records_that_remain) {
  codec::Codecs codecs;
  const auto compare = [&](std::string_view a, std::string_view b, int64_t producer = 1) {
    const auto result =
        *compare_batches(views_of(lettered_batch(0, a, producer)), views_of(lettered_batch(0, b, producer)), codecs);
    return std::string(result.differs ? "differs" : result.equal_end == kNoOffset ? "unknown" : "equal");
  };
  EXPECT_EQ(compare("abc", "abc"), "equal");
  EXPECT_EQ(compare("ab.", ".bc"), "equal");
  EXPECT_EQ(compare("a..", "..c"), "unknown");
  EXPECT_EQ(compare("abc", "....."), "unknown");
  EXPECT_EQ(compare("abc", "a.x"), "differs");
  EXPECT_EQ(compare("abc", "ab"), "differs");
  // The source may group the records differently if they have no producer.
  EXPECT_EQ(compare("abc", "ab", -1), "unknown");
  EXPECT_EQ(compare("abc", "abcd", -1), "equal");
  EXPECT_EQ(compare("abc", "axcd", -1), "differs");
  EXPECT_EQ(compare("abc", ".b", -1), "differs");
}

// An error of one offset would keep a diverged record or remove a common one.
TEST(CopyRules, finds_every_common_end) {
  for (Offset common(3); common <= Offset(40); common = common.next()) {
    for (const Offset source_end : {common, Offset(99)}) {
      CommonEndSearch search({Offset(3), Offset(40)}, {Offset(0), source_end}, true);
      while (!search.is_done())
        search.on_compared(search.probe() < common ? BatchComparison{search.probe().next()} : BatchComparison{.differs = true});
      EXPECT_EQ(search.common_end(), common);
    }
  }
  EXPECT_EQ(CommonEndSearch({Offset(3), Offset(9)}, {Offset(20), Offset(30)}, true).common_end(), Offset(9));
  EXPECT_EQ(CommonEndSearch({Offset(3), Offset(9)}, {Offset(20), Offset(30)}, false).common_end(), Offset(3));
}

// A copy that always trails a busy source must not count as behind since its start.
TEST(CopyRules, tracks_when_the_copy_was_complete) {
  Completeness completeness(0);
  completeness.on_empty(100);
  completeness.on_progress(Offset(5), Offset(50), 200);
  completeness.on_progress(Offset(49), Offset(60), 300);
  EXPECT_TRUE(completeness.is_overdue(200, 300));
  completeness.on_progress(Offset(50), Offset(70), 400);
  EXPECT_EQ(completeness.complete_at(), 200);
  EXPECT_TRUE(completeness.would_repeat(400));
  completeness.on_progress(Offset(70), Offset(70), 500);
  EXPECT_EQ(completeness.complete_at(), 500);
  EXPECT_FALSE(completeness.would_repeat(500));
}

// With a time in the future, a copy that has missed tombstones would never be repeated.
TEST(CopyRules, follows_a_clock_that_was_set_back) {
  Completeness completeness(9'000'000);
  EXPECT_TRUE(completeness.is_overdue(500, 1000));
  completeness.on_progress(Offset(5), Offset(5), 1000);
  EXPECT_FALSE(completeness.is_overdue(500, 1499));
  EXPECT_TRUE(completeness.is_overdue(500, 1500));
}

// Fails if an end counts before it is committed, or if a busy source never confirms one.
TEST(CopyRules, confirms_only_committed_ends) {
  Confirmations confirmations;
  confirmations.add({Offset(10), MonoTime{1}}, Offset(0));
  confirmations.add({Offset(20), MonoTime{2}}, Offset(9));
  EXPECT_EQ(confirmations.reached(Offset(9)).offset, kNoOffset);
  confirmations.add({Offset(30), MonoTime{3}}, Offset(15));
  EXPECT_EQ(confirmations.reached(Offset(29)).at.ns, 1);
  EXPECT_EQ(confirmations.reached(Offset(30)).at.ns, 3);
}

// Concurrent sessions share the rate, and idle time is no credit.
TEST(CopyRules, throttles_the_sum_of_responses) {
  FetchThrottle throttle;
  throttle.set_rate(1000);
  const MonoTime now = MonoTime() + 100s;
  throttle.count(500, now);
  throttle.count(1500, now);
  EXPECT_TRUE(throttle.ready_at() == now + 2s);
}

// After a replay across the promotion, a new producer's first batch must not count as a duplicate of a mirrored one.
TEST(CopyRules, forgets_only_mirrored_producers) {
  const Bytes reused = lettered_batch(0, "a", 1);
  const Bytes unused = lettered_batch(0, "a", 2);
  storage::ProducerState producers;
  producers.record(views_of(reused)[0], Offset(0));
  producers.record(views_of(unused)[0], Offset(1));
  producers.record(views_of(reused)[0], Offset(2));
  producers.forget_below(Offset(2));
  EXPECT_FALSE(producers.check(views_of(unused)[0])->has_value());
  EXPECT_EQ((*producers.check(views_of(reused)[0]))->last_offset, Offset(2));
}

// A leader waits until it reads back exactly what it has saved.
TEST(CopyRules, stored_state_round_trips) {
  using metadata::MirrorPartition;
  const MirrorPartition full{
      Uuid{1, 2}, LeaderEpoch(3), true, 4, Offset(5), Offset(6), Offset(7), 8, {LeaderEpoch(9), Offset(10), true},
      Offset(11), Offset(12)};
  for (const MirrorPartition& state : {full, MirrorPartition()}) EXPECT_TRUE(MirrorPartition::decode(state.encode()) == state);
}

}  // namespace
}  // namespace weir::mirror
