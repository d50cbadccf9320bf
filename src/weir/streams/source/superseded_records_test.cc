#include "weir/streams/source/superseded_records.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <ranges>

#include "weir/columnar/row.h"
#include "weir/streams/decode/change_event.h"
#include "weir/streams/ops/upsert.h"

namespace weir::streams {
namespace {

struct KeyedRecord {
  int64_t key;
  int64_t weight;
  int32_t partition;
  int64_t offset;
  int64_t time;
};
using KeyedRecords = std::vector<KeyedRecord>;

class SupersededRecordsTest : public testing::Test {
 protected:
  SourceBatch batch_of(std::span<const KeyedRecord> records) const {
    columnar::BatchBuilder rows(source_.schema);
    for (const KeyedRecord& one : records) {
      rows.column(0).add<int64_t>(one.key);
      rows.column(1).add_text(is_partial_row(one.weight) ? std::string(kUnavailableValue) : std::to_string(one.time));
      rows.column(2).add_null();
      rows.column(3).add<int32_t>(one.partition);
      rows.column(4).add<int64_t>(one.offset);
      rows.column(5).add<int64_t>(one.time);
      rows.column(6).add_null();
      rows.end_row(one.weight);
    }
    return {.rows = rows.finish(), .bad_fields = {}, .unreadable = {}, .bad_records = {}, .dead_letters = {}};
  }

  std::vector<std::string> rows_of(const KeyedRecords& records) const {
    Upsert upsert({.kind = PlanNode::Kind::kUpsert, .schema = source_.schema, .key = source_.key}, "table");
    const SourceBatch batch = batch_of(records);
    Output out;
    while (upsert.change(0, batch.rows, out) != Step::kDone) {
    }
    while (upsert.finish_epoch({}, out) != Step::kDone) {
    }
    std::vector<std::string> rows;
    for (const Batch& changes : out.batches) {
      for (uint32_t row = 0; row < changes.rows; ++row) columnar::append_row(rows.emplace_back(), changes, row);
    }
    return rows;
  }

  KeyedRecords remaining(KeyedRecords records, const EndOffsets& ends, uint64_t bytes_max) const {
    SupersededRecords superseded(source_, ends, bytes_max);
    do {
      for (const auto some : records | std::views::chunk(7)) superseded.add(batch_of(some));
    } while (!superseded.end_pass());
    const SkippedOffsets skipped = superseded.found().skipped({});
    std::erase_if(records, [&](const KeyedRecord& one) {
      const auto has_it = [&](const SkippedOffsets::Range& range) { return range.begin <= one.offset && one.offset < range.end; };
      return one.partition < std::ssize(skipped.partitions) &&
             std::ranges::any_of(skipped.partitions[static_cast<size_t>(one.partition)], has_it);
    });
    return records;
  }

  // A third of the keys move to another partition halfway. With `has_events`, there are partial rows and truncations.
  static KeyedRecords random_records(std::mt19937& random, bool has_events) {
    constexpr int64_t kRecords = 120;
    KeyedRecords records;
    int64_t next_offsets[2] = {};
    for (int64_t time = 0; time < kRecords; ++time) {
      const auto key = static_cast<int64_t>(random() % 20);
      const auto kind = random() % 50;
      const int64_t weight = kind < 10 ? -1 : !has_events || kind > 25 ? 1 : kind == 10 ? kTruncateWeight : kPartialRowWeight;
      const int32_t partition = key % 3 == 0 && time > kRecords / 2 ? 1 : 0;
      records.push_back({key, weight, partition, next_offsets[partition]++, time});
    }
    if (!has_events && random() % 2 == 0) std::ranges::stable_sort(records, std::greater(), &KeyedRecord::partition);
    return records;
  }

  const SourceDefinition source_{
      .name = "t",
      .topic = "t",
      .schema = source_schema({{"id", {columnar::TypeKind::kBigint}}, {"value", {columnar::TypeKind::kText}}}),
      .time_column = {},
      .key = {0}};
};

// Property: the remaining records give the same rows as all records, for any end offsets and any amount of memory.
TEST_F(SupersededRecordsTest, omitting_them_changes_no_row) {
  std::mt19937 random(7);
  for (int round = 0; round < 300; ++round) {
    const KeyedRecords records = random_records(random, round % 2 == 0);
    const EndOffsets ends{Offset(static_cast<int64_t>(random() % 130)), Offset(static_cast<int64_t>(random() % 30))};
    ASSERT_EQ(rows_of(remaining(records, ends, round % 3 == 0 ? 500 : UINT64_MAX)), rows_of(records)) << round;
  }
}

// Property: every remaining record is a current row or a tombstone. Fails if a deleted or replaced row could be seen.
TEST_F(SupersededRecordsTest, only_current_rows_remain) {
  std::mt19937 random(8);
  for (int round = 0; round < 100; ++round) {
    const KeyedRecords records = random_records(random, false);
    const KeyedRecords left = remaining(records, {Offset(1000), Offset(1000)}, round % 2 == 0 ? 500 : UINT64_MAX);
    ASSERT_EQ(std::ranges::count(left, 1, &KeyedRecord::weight), std::ssize(rows_of(records))) << round;
  }
}

TEST(OffsetSet, merges_and_intersects_ranges) {
  OffsetSet first;
  OffsetSet second;
  for (const int64_t offset : {3, 1, 2, 7, 2, 8}) first.insert(0, offset);
  for (const int64_t offset : {0, 1, 3, 4, 5, 6, 7}) second.insert(0, offset);
  first.insert(1, 5);
  using Ranges = std::vector<std::vector<SkippedOffsets::Range>>;
  EXPECT_EQ(first.skipped({}).partitions, (Ranges{{{1, 4}, {7, 9}}, {{5, 6}}}));
  first.intersect(second);
  EXPECT_EQ(first.skipped({}).partitions, (Ranges{{{1, 2}, {3, 4}, {7, 8}}}));
}

}  // namespace
}  // namespace weir::streams
