// The amount of work of Top-N and window functions. The scripts in tests/sql/streaming check their results.
#include "weir/streams/ops/rank/rank_operators.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/base/memory_charge.h"
#include "weir/streams/operator.h"
#include "weir/streams/ops/rank/rank_changes.h"
#include "weir/streams/plan_fixture_test.h"
#include "weir/streams/state/spill.h"

namespace weir::streams {
namespace {

struct RankedValue {
  int64_t value;
  int64_t weight = 1;
};

struct RankEpochWork {
  size_t emitted_rows = 0;
  size_t written_rows = 0;  // in tables
  size_t steps = 0;
};

SchemaPtr ranked_value_schema() {
  return std::make_shared<const columnar::Schema>(columnar::Schema{{{"value", {columnar::TypeKind::kBigint}}}});
}

// A step that orders a single bigint column, in one partition.
PlanPtr step_over_ranked_values(std::vector<RankFunction> functions) {
  const PlanPtr input = fixture::leaf(PlanNode::Kind::kView, ranked_value_schema());
  const std::vector<columnar::Type> types(1 + functions.size(), {columnar::TypeKind::kBigint});
  PlanNode step{.kind = PlanNode::Kind::kRank, .inputs = {input}};
  step.order = {{fixture::column(input, size_t{0}), {}}};
  step.ranks = std::move(functions);
  return fixture::with_fields(std::move(step), types);
}

RankFunction rank_function_of(RankFunction::Kind kind) {
  RankFunction function;
  function.kind = kind;
  function.type = {columnar::TypeKind::kBigint};
  return function;
}

// The values 0, 10, 20 and so on.
std::vector<RankedValue> spaced_ranked_values(int64_t count) {
  std::vector<RankedValue> values;
  values.reserve(static_cast<size_t>(count));
  for (int64_t i = 0; i < count; ++i) values.push_back({10 * i});
  return values;
}

RankEpochWork run_rank_epoch(Operator& op, const std::vector<RankedValue>& values, const Frontier& at = {}) {
  Output out;
  columnar::BatchBuilder builder(ranked_value_schema());
  for (const RankedValue& value : values) {
    builder.column(0).add(value.value);
    builder.end_row(value.weight);
    if (builder.is_full() || &value == &values.back()) op.change(0, builder.finish(), out);
  }
  RankEpochWork work{.steps = 1};
  while (op.finish_epoch(at, out) == Step::kMoreOutput) ++work.steps;
  for (const Batch& batch : out.batches) work.emitted_rows += batch.rows;
  for (Table* const table : op.tables())
    table->take_changes([&](std::string_view, std::optional<std::string_view>) { ++work.written_rows; });
  return work;
}

// Property: changes are read in key order with their weights summed, from any number of runs. Fails if the merge misplaces a run.
TEST(RankChanges, equal_a_sorted_map) {
  std::mt19937 random(35);
  RankChanges changes;
  std::map<std::string, int64_t> model;
  for (int i = 0; i < 60'000; ++i) {
    std::string key(random() % 3 * 20, '\0');
    key += std::to_string(random() % 9000);
    const int64_t weight = random() % 2 == 0 ? 1 : -1;
    changes.add({{key}, {}, weight});
    model[key] += weight;
    if (model[key] == 0) model.erase(key);
  }
  for (const auto& [key, weight] : model) {
    ASSERT_NE(changes.peek(), nullptr);
    ASSERT_EQ(changes.peek()->key.bytes, key);
    ASSERT_EQ(changes.peek()->weight, weight);
    changes.pop();
  }
  EXPECT_EQ(changes.peek(), nullptr);
}

// Property: Top-N without a number emits only the rows that enter and leave, and a worse row of append-only input writes
// nothing. Fails if shifted rows are emitted again, or if rows beyond the limit are stored.
TEST(TopN, emits_and_stores_only_real_changes) {
  const PlanPtr step = step_over_ranked_values({});
  const std::unique_ptr<Operator> operators[] = {make_packed_top_n(*step, "0", {.last = 10}, {}),
                                                 make_sorted_top_n(*step, "0", {.last = 10}, {}, true)};
  for (const std::unique_ptr<Operator>& op : operators) {
    const RankEpochWork first = run_rank_epoch(*op, spaced_ranked_values(5000));
    EXPECT_EQ(first.emitted_rows, 10);
    EXPECT_LT(first.written_rows, 500);
    EXPECT_EQ(run_rank_epoch(*op, {{-1}}).emitted_rows, 2);
    const RankEpochWork worse = run_rank_epoch(*op, {{85}});
    EXPECT_EQ(worse.emitted_rows + worse.written_rows, 0);
  }
}

// Property: with retractions, Top-N reads a partition only up to its limit. Fails if it scans the partition, which takes
// several steps.
TEST(TopN, reads_only_up_to_the_limit) {
  const PlanPtr step = step_over_ranked_values({rank_function_of(RankFunction::Kind::kRank)});
  const auto op = make_sorted_top_n(*step, "0", {.numbering = RankFunction::Kind::kRank, .last = 3}, {}, false);
  run_rank_epoch(*op, spaced_ranked_values(20'000));
  const RankEpochWork work = run_rank_epoch(*op, {{20, -1}});
  EXPECT_EQ(work.emitted_rows, 2);
  EXPECT_EQ(work.steps, 1);
}

// Property: window functions yield in a large partition, and recompute only from a change to the first row that it does not
// affect. Fails if an appended or moved row recomputes the rest of the partition, which takes several steps.
TEST(OverWindow, work_is_proportional_to_the_affected_rows) {
  RankFunction lag = rank_function_of(RankFunction::Kind::kLagLead);
  lag.argument = 0;
  lag.offset = -1;
  const PlanPtr step = step_over_ranked_values({rank_function_of(RankFunction::Kind::kRank), lag});
  const auto op = make_over_window(*step, "0", {}, true);
  EXPECT_GT(run_rank_epoch(*op, spaced_ranked_values(20'000)).steps, 4);

  const RankEpochWork appended = run_rank_epoch(*op, {{1'000'000}});
  EXPECT_EQ(appended.emitted_rows, 1);
  EXPECT_EQ(appended.written_rows, 1);
  EXPECT_EQ(appended.steps, 1);

  // The rows 60 and 70 move up, and row 80 has another predecessor.
  const RankEpochWork moved = run_rank_epoch(*op, {{50, -1}, {75}});
  EXPECT_EQ(moved.emitted_rows, 8);
  EXPECT_EQ(moved.steps, 1);
}

// Property: an appended row reads only the ends of a long moving frame, also while the watermark prunes the partition. Fails if
// the function or the pruning reads the frame, whose rows are charged as memory.
TEST(OverWindow, appended_rows_do_not_read_the_frame) {
  struct ChargedBytes final : MemoryLimit {
    bool allows(uint64_t bytes) override { return (total = bytes) > 0; }
    uint64_t total = 0;
  };
  constexpr int64_t kRows = 20'000;
  constexpr int64_t kSecond = 1'000'000;
  for (const std::string_view name : {"min", "max", "count"}) {
    for (const bool counts_rows : {true, false}) {
      RankFunction moving = rank_function_of(RankFunction::Kind::kAggregate);
      moving.argument = 0;
      moving.aggregate = fixture::aggregate(name, columnar::make_column(0, moving.type, "value"));
      moving.frame = {.begin = counts_rows ? -kRows : 0, .end = 0, .counts_rows = counts_rows};
      if (!counts_rows) moving.frame.begin_offset = columnar::make_literal({moving.type, -kRows * kSecond});
      const auto op = make_over_window(*step_over_ranked_values({moving}), "0", {.kind = RankClosing::Kind::kOrder}, true);
      std::vector<RankedValue> values(kRows + 500);
      int64_t time = 0;
      for (RankedValue& value : values) value.value = time += kSecond;
      run_rank_epoch(*op, values, {.watermark = time});
      ChargedBytes charged;
      const ChargeScope scope(charged);
      for (int i = 0; i < 10; ++i) {
        time += kSecond;
        EXPECT_EQ(run_rank_epoch(*op, {{time}}, {.watermark = time}).emitted_rows, 1);
      }
      EXPECT_LT(charged.total, kRows * 50) << name << " " << counts_rows;
    }
  }
}

// Property: a step reads a bounded number of spilled bytes into memory. Fails if steps or segments are limited only in rows.
TEST(OverWindow, wide_rows_are_read_in_steps) {
  constexpr size_t kRowBytes = kStepBytesMax / 16;
  const columnar::Type text{columnar::TypeKind::kText};
  const columnar::Type number{columnar::TypeKind::kBigint};
  const auto schema = std::make_shared<const columnar::Schema>(columnar::Schema{{{"value", number}, {"text", text}}});
  const PlanPtr input = fixture::leaf(PlanNode::Kind::kView, schema);
  PlanNode step{.kind = PlanNode::Kind::kRank, .inputs = {input}};
  step.order = {{fixture::column(input, size_t{0}), {}}};
  step.ranks = {rank_function_of(RankFunction::Kind::kRowNumber)};
  const auto op = make_over_window(*fixture::with_fields(std::move(step), {number, text, number}), "0", {}, true);
  // Narrow rows arrive between wide ones.
  for (const int64_t first : {0, 1}) {
    columnar::BatchBuilder rows(schema);
    for (int64_t value = first; value < 200; value += 2) {
      rows.column(0).add(value);
      rows.column(1).add_text(std::string(first == 0 ? kRowBytes : 1, 'x'));
      rows.end_row();
    }
    Output out;
    op->change(0, rows.finish(), out);
    for (Step done = Step::kMoreOutput; done == Step::kMoreOutput; spill_to_memory(op->tables())) {
      done = op->finish_epoch({}, out);
      ASSERT_LT(spillable_bytes(*op->tables().front()), 3 * kStepBytesMax);
    }
  }
}

}  // namespace
}  // namespace weir::streams
