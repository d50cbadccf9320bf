#include <fmt/core.h>
#include <gtest/gtest.h>

#include "weir/connect/sink/target_history.h"

namespace weir::connect {
namespace {

// Property: a position of release 0.4.0 is decoded and written again with the same bytes, and so is one of 0.3.0, which has no
// history. Fails if the format or the hash of a column changes, so that an upgraded sink repeats rows or reports a wrong loss.
TEST(TargetPosition, keeps_the_bytes_of_0_4_0) {
  const std::string offsets = "AAAAAAAAAAEAAAAAAAAAAg:0:17,AAAAAAAAAAEAAAAAAAAAAg:1:4";
  const std::string stored = offsets + ",history=3 e40c292c e70c2de5";  // columns a and b
  const columnar::Type text{columnar::TypeKind::kText};
  const columnar::Schema columns{{{"a", text}, {"c", text}}};
  TargetPosition position = TargetPosition::parse(stored);
  EXPECT_EQ(position.offsets.uncovered_before({1, 2}, 1, 10), 6);
  EXPECT_EQ(position.text(), stored);
  EXPECT_TRUE(
      position.warning(columns, "lake")
          .starts_with(
              "the target lacks the values of column \"c\" in earlier rows (if their records had any), and up to 3 records "));
  position.history = position.history_for(columns);
  EXPECT_EQ(position.text(), offsets + ",history=3 e40c292c");

  position = TargetPosition::parse(offsets);
  EXPECT_EQ(position.text(), offsets);
  EXPECT_EQ(position.warning(columns, "lake"), "");
  position.history = position.history_for(columns);
  EXPECT_EQ(position.text(), offsets + ",history=0 e40c292c e60c2c52");
}

constexpr Uuid kOrders{1, 2};
constexpr Uuid kRestoredOrders{1, 3};

Recovery recovery_of_orders(uint64_t number, Uuid new_id, std::vector<PartitionFork> forks) {
  return {.id = {9, number},
          .kind = RecoveryKind::kBackup,
          .number = static_cast<int64_t>(number),
          .topics = {{.name = "orders", .id = new_id, .original_id = kOrders, .partitions = std::move(forks)}}};
}

SourceOffsets offsets_of_orders(int64_t first, int64_t second) {
  return SourceOffsets::parse(fmt::format("{0}:0:{1},{0}:1:{2}", kOrders.text(), first, second));
}

// Property: offsets are lowered to the fork of each recovery after their own, and only once. Fails if a sink skips a new record
// that has the offset of a lost one, or repeats the records that it has written since the recovery.
TEST(TargetPosition, follows_each_later_recovery_once) {
  Recoveries known = {recovery_of_orders(1, kOrders, {{.offset = Offset(10)}, {.offset = Offset(10)}})};
  SourceOffsets offsets = offsets_of_orders(17, 4);
  const std::vector<RecoveryEffect> lost = {
      {RecoveryEffect::Kind::kIncludesLost, "orders", PartitionIndex(0), Offset(10), Offset(17)}};
  EXPECT_EQ(offsets.follow(known).value_or(SourceOffsets::Followed()).lost, lost);
  EXPECT_EQ(offsets.text(), offsets_of_orders(10, 4).text() + ",recovery=" + known[0].id.text());

  offsets = SourceOffsets::parse(offsets_of_orders(30, 30).text() + ",recovery=" + known[0].id.text());
  known.push_back(recovery_of_orders(2, kOrders, {{.offset = Offset(25)}}));  // it lacks partition 1
  ASSERT_TRUE(offsets.follow(known));
  EXPECT_EQ(offsets.text(), offsets_of_orders(25, 0).text() + ",recovery=" + known[1].id.text());

  known.pop_back();
  EXPECT_FALSE(offsets.follow(known));
}

// Property: only an offset at or after the end of renumbered records is translated. Fails if one among them is kept.
TEST(TargetPosition, is_not_translated_among_renumbered_records) {
  const PartitionFork renumbered{.offset = Offset(6), .renumbered_from = Offset(10)};
  SourceOffsets offsets = offsets_of_orders(10, 4);
  const auto followed = offsets.follow({recovery_of_orders(1, kRestoredOrders, {renumbered, renumbered})});
  EXPECT_EQ(followed.value_or(SourceOffsets::Followed()).untranslated, "orders");
  EXPECT_EQ(offsets.uncovered_before(kRestoredOrders, 0, 8), 2);
  EXPECT_FALSE(offsets.has_partition(kRestoredOrders, 1));
  EXPECT_FALSE(offsets.has_topic(kOrders));
}

// Property: a recovery of any size fits configuration entries, and is read back whole. Fails if a fork is lost where the text is
// split, or if an object with too many ranges loses its effect.
TEST(TargetPosition, reads_a_recovery_of_many_partitions) {
  Recovery recovery = recovery_of_orders(1, kOrders, std::vector(5000, PartitionFork{.offset = Offset(123456)}));
  recovery.topics.push_back({.name = "empty", .id = kRestoredOrders, .is_emptied = true});
  ObjectEffects effects{.object = "paid", .object_kind = "alert"};
  for (int32_t index = 0; index < 5000; ++index)
    effects.effects.push_back({RecoveryEffect::Kind::kMayRepeat, "orders", PartitionIndex(index), Offset(1), Offset(2)});
  TextMap entries = recovery_entries(recovery);
  entries.merge(recovery_effects_entry(recovery.id, effects));
  for (const auto& [key, value] : entries) EXPECT_LE(value.size(), 32767U) << key;

  const Recoveries known = parse_recoveries(entries);
  ASSERT_EQ(known.size(), 1U);
  EXPECT_EQ(known[0].topics, recovery.topics);
  ASSERT_EQ(known[0].objects.size(), 1U);
  const std::vector<RecoveryEffect> whole_topic = {{.kind = RecoveryEffect::Kind::kMayRepeat, .topic = "orders"}};
  EXPECT_EQ(known[0].objects[0].effects, whole_topic);
}

}  // namespace
}  // namespace weir::connect
