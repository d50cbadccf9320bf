#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "weir/streams/ops/join/join_buffer.h"
#include "weir/streams/ops/join/join_operators.h"

namespace weir::streams {
namespace {

constexpr columnar::Type kJoinTestBigint{columnar::TypeKind::kBigint};
using JoinTestRow = std::array<int64_t, 3>;  // two columns and the weight

ExpressionPtr join_test_column(size_t index) { return columnar::make_column(index, kJoinTestBigint, std::to_string(index)); }

SchemaPtr join_test_schema(size_t columns) {
  return std::make_shared<const columnar::Schema>(
      columnar::Schema{std::vector<columnar::Field>(columns, {"c", kJoinTestBigint})});
}

// A keyless join of two inputs with two columns each. It has no condition, so its result shows which pairs it visits.
class VisitedJoinPairs {
 public:
  explicit VisitedJoinPairs(const std::array<JoinSideSpec, 2>& sides) {
    auto input = std::make_shared<PlanNode>();
    input->schema = join_test_schema(2);
    PlanNode step;
    step.kind = PlanNode::Kind::kJoin;
    step.schema = join_test_schema(4);
    step.inputs = {input, input};
    join_ = make_hash_join(step, {.sides = sides, .output = {true, true, false, false}}, "j");
  }

  // Runs an epoch with one batch, and returns the number of pairs and the sum of their weights.
  std::pair<size_t, int64_t> epoch(size_t input, const std::vector<JoinTestRow>& rows) {
    columnar::BatchBuilder builder(join_test_schema(2));
    for (const auto& [first, second, weight] : rows) {
      builder.column(0).add(first);
      builder.column(1).add(second);
      builder.end_row(weight);
    }
    const Batch batch = builder.finish();
    Output out;
    while (join_->change(input, batch, out) == Step::kMoreOutput) ++pauses;
    while (join_->finish_epoch({}, out) == Step::kMoreOutput) ++pauses;
    std::pair<size_t, int64_t> pairs;
    for (const Batch& result : out.batches) {
      pairs.first += result.rows;
      for (uint32_t row = 0; row < result.rows; ++row) pairs.second += result.weight(row);
    }
    return pairs;
  }

  // Adds the left rows (i, i + 10) for i from 0 to 1999.
  void fill_left() {
    std::vector<JoinTestRow> rows;
    rows.reserve(2000);
    for (int64_t i = 0; i < 2000; ++i) rows.push_back({i, i + 10, 1});
    epoch(0, rows);
  }

  size_t pauses = 0;

 private:
  std::unique_ptr<Operator> join_;
};

// Property: a band join visits the rows within its bounds and few others, also if each row is a range and one range is very wide.
// Fails if a probe scans all rows of a key, or all that follow one bound.
TEST(HashJoin, a_band_limits_the_visited_rows) {
  const BandBound first{join_test_column(0)};
  VisitedJoinPairs values({JoinSideSpec{.band = {.value = first.value, .lower = first, .upper = {join_test_column(1)}}}, {}});
  values.fill_left();
  EXPECT_EQ(values.epoch(1, {{700, 709, 1}}).first, 10U);

  VisitedJoinPairs ranges({JoinSideSpec{.band = {join_test_column(1), first.value, first, first}}, {}});
  ranges.fill_left();
  ranges.epoch(0, {{-1'000'000, 1'000'000, 1}});
  const size_t visited = ranges.epoch(1, {{700, 0, 1}}).first;
  EXPECT_GE(visited, 12U);
  EXPECT_LE(visited, 17U);
}

// Property: when a bound is replaced, only the rows between the old and the new bound are visited. Fails if the retraction and
// the insertion are each joined with all rows that they match.
TEST(HashJoin, a_moving_bound_visits_the_rows_between) {
  VisitedJoinPairs join({JoinSideSpec{.band = {.value = join_test_column(0), .lower = {join_test_column(0)}}},
                         JoinSideSpec{.is_unique = true, .nets_changes = true}});
  join.fill_left();
  EXPECT_EQ(join.epoch(1, {{100, 0, 1}}).second, 1900);
  const auto [visited, weight] = join.epoch(1, {{100, 0, -1}, {105, 0, 1}});
  EXPECT_EQ(weight, -5);
  EXPECT_LE(visited, 7U);
}

// Property: a batch with many matches is joined in several calls, and each pair is emitted once. Fails if a call is unbounded, or
// if it does not continue at the stored row where it stopped.
TEST(HashJoin, many_matches_take_several_calls) {
  VisitedJoinPairs join({JoinSideSpec{.counts_duplicates = false}, {}});
  join.fill_left();
  EXPECT_EQ(join.epoch(1, std::vector<JoinTestRow>(30, {1, 1, 2})), (std::pair<size_t, int64_t>(60'000, 120'000)));
  EXPECT_GE(join.pauses, 3U);
}

// A left join on the first column, and the weight that each key has in its inputs and its result.
class CountedJoin {
 public:
  CountedJoin() {
    const auto input = std::make_shared<const PlanNode>(PlanNode{.schema = join_test_schema(2)});
    const PlanNode step{.kind = PlanNode::Kind::kJoin,
                        .schema = join_test_schema(4),
                        .inputs = {input, input},
                        .join_keys = {{join_test_column(0), join_test_column(0)}},
                        .keeps_left = true};
    join = make_hash_join(step, {.output = {true, true, true, true}}, "j");
  }

  // Inserts and retracts random rows.
  void change(size_t input, size_t rows, size_t keys) {
    columnar::BatchBuilder builder(join_test_schema(2));
    while (builder.rows() < rows) {
      const auto key = static_cast<int64_t>(random() % keys);
      const auto value = static_cast<int64_t>(random() % 50);
      int64_t& count = inputs_[input][key][value];
      const int64_t weight = count > 0 && random() % 3 != 0 ? -1 : 1;
      count += weight;
      builder.column(0).add(key);
      builder.column(1).add(value);
      builder.end_row(weight);
    }
    const Batch batch = builder.finish();
    while (join->change(input, batch, out) == Step::kMoreOutput) continue;
  }

  void finish_and_compare() {
    while (join->finish_epoch({}, out) == Step::kMoreOutput) continue;
    EXPECT_EQ(join->pending_bytes(), 0U);
    for (const Batch& batch : std::exchange(out.batches, {})) {
      for (uint32_t row = 0; row < batch.rows; ++row) {
        const auto cell = [&](size_t i) { return batch.columns[i]->is_null(row) ? -1 : batch.columns[i]->get<int64_t>(row); };
        result_[{cell(0), cell(1), cell(3)}] += batch.weight(row);
      }
    }
    std::erase_if(result_, is_zero);
    ASSERT_TRUE(result_ == recomputed());
  }

  std::mt19937 random{54};
  std::unique_ptr<Operator> join;
  Output out;

 private:
  using Values = std::map<int64_t, int64_t>;
  static constexpr auto is_zero = [](const auto& entry) { return entry.second == 0; };

  std::map<JoinTestRow, int64_t> recomputed() {
    std::map<JoinTestRow, int64_t> rows;
    for (const auto& [key, lefts] : inputs_[0]) {
      Values rights = inputs_[1][key];
      std::erase_if(rights, is_zero);
      if (rights.empty()) rights[-1] = 1;
      for (const auto& [left, left_count] : lefts) {
        for (const auto& [right, right_count] : rights) rows[{key, left, right}] = left_count * right_count;
      }
    }
    std::erase_if(rows, is_zero);
    return rows;
  }

  std::array<std::map<int64_t, Values>, 2> inputs_;
  std::map<JoinTestRow, int64_t> result_;
};

// Property: the result equals a recomputation for any order of batches and flushes. Fails if a probe misses buffered rows, or if
// they are stored with outdated matches.
TEST(HashJoin, probes_see_the_earlier_batches_of_an_epoch) {
  CountedJoin counted;
  for (size_t epoch = 0; epoch < 8; ++epoch) {
    for (int batch = 0; batch < 10; ++batch) {
      const auto side = counted.random() % 2;
      const auto rows = 1 + counted.random() % 150;
      counted.change(side, rows, counted.random() % 2 == 0 ? 3 : 500);
      while (batch == 6 && counted.join->flush({}, counted.out) == Step::kMoreOutput) continue;
    }
    counted.finish_and_compare();
  }
}

// Property: batches leave the tables unchanged until they reach a limit in bytes. Fails if each batch rewrites its keys, or if
// the buffer grows with the epoch.
TEST(HashJoin, buffers_a_bounded_number_of_batches) {
  CountedJoin counted;
  const auto is_unchanged = [](const Table* table) { return table->changes() == 0; };
  size_t batches = 0;
  for (; std::ranges::all_of(counted.join->tables(), is_unchanged); ++batches) {
    counted.change(1, columnar::kBatchRowsMax, 100);
    ASSERT_LT(counted.join->pending_bytes(), JoinBuffer::kBytesMax + kStepBytesMax);
  }
  EXPECT_GT(batches, 10U);
  counted.change(0, 200, 100);
  counted.finish_and_compare();
}

}  // namespace
}  // namespace weir::streams
