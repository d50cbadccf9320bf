#include "weir/streams/view/view.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "weir/streams/ops/time/window.h"
#include "weir/streams/plan_fixture_test.h"
#include "weir/streams/view/read_rows_test.h"
#include "weir/streams/view/running_view_test.h"

namespace weir::streams::fixture {
namespace {

using ::testing::ElementsAre;

constexpr int64_t kMinute = int64_t{60} * 1'000'000;

// (user bigint, amount integer, at timestamptz)
PlanPtr clicks(PlanNode::Kind kind = PlanNode::Kind::kSource) {
  return leaf(kind, std::make_shared<const columnar::Schema>(columnar::Schema{
                        {{"user", {TypeKind::kBigint}}, {"amount", {TypeKind::kInteger}}, {"at", {TypeKind::kTimestamptz}}}}));
}
struct Click {
  int64_t user = 0;
  std::optional<int32_t> amount;
  TimestampUs at = 0;
  int64_t weight = 1;
};
std::vector<Batch> batches_of(const std::vector<Click>& clicks_in) {
  std::vector<Batch> batches;
  columnar::BatchBuilder builder(clicks()->schema);
  for (const Click& click : clicks_in) {
    builder.column(0).add(click.user);
    click.amount ? builder.column(1).add(*click.amount) : builder.column(1).add_null();
    builder.column(2).add(click.at);
    builder.end_row(click.weight);
    if (builder.is_full()) batches.push_back(builder.finish());
  }
  batches.push_back(builder.finish());
  return batches;
}

std::vector<std::string> rows_of(const View& view, const SnapshotScan& scan = scan_in_order()) {
  std::vector<std::string> rows;
  for (const auto& row : read_rows(view, scan)) {
    std::string text;
    for (const columnar::Value& value : row) text += (text.empty() ? "" : " ") + (value.is_null() ? "-" : text_of(value));
    rows.push_back(text);
  }
  return rows;
}

// Property: an aggregate without GROUP BY returns one row even for no input, with counts of 0 and NULL otherwise, also after
// retractions. Fails if an emptied sum is 0 or keeps its last value.
TEST(View, global_aggregate_over_no_rows) {
  const PlanPtr input = clicks(PlanNode::Kind::kView);
  RunningView view(group(input, {},
                         {aggregate("count", nullptr), aggregate("sum", column(input, "amount")),
                          aggregate("min", column(input, "amount")), aggregate("avg", column(input, "amount"))}));
  view.run({}, {.epoch = 1});
  EXPECT_THAT(rows_of(view.view()), ElementsAre("0 - - -"));
  view.run(batches_of({{1, 5}, {2, 2}, {3, {}}}), {.epoch = 2});
  EXPECT_THAT(rows_of(view.view()), ElementsAre("3 7 2 3.5000000000000000"));
  view.run(batches_of({{1, 5, 0, -1}, {2, 2, 0, -1}}), {.epoch = 3});
  EXPECT_THAT(rows_of(view.view()), ElementsAre("1 - - -"));
  view.run(batches_of({{3, {}, 0, -1}}), {.epoch = 4});
  EXPECT_THAT(rows_of(view.view()), ElementsAre("0 - - -"));
}

// Property: all rows with a NULL key form one group.
TEST(View, equal_keys_are_one_group) {
  const PlanPtr input = clicks();
  const ExpressionPtr amount = column(input, "amount");
  RunningView nulls(group(input, {amount}, {aggregate("count", nullptr)}));
  nulls.run(batches_of({{1, {}}, {2, 7}, {3, {}}}), {.epoch = 1});
  EXPECT_THAT(rows_of(nulls.view()), ElementsAre("7 1", "- 2"));
}

// Property: an epoch becomes visible atomically, however many steps it takes, and unchanged rows are not emitted again. Fails if
// a group's row is emitted before the epoch has finished, or if readers see the table while it is being written.
TEST(View, epochs_are_published_atomically) {
  constexpr int64_t kUsers = 20'000;
  const PlanPtr input = clicks();
  RunningView running(group(input, {column(input, "user")}, {aggregate("max", column(input, "amount"))}));
  std::vector<Click> all;
  for (int64_t user = 0; user < kUsers; ++user) all.push_back({user, 5});
  running.run(batches_of(all), {.epoch = 1});
  EXPECT_EQ(running.view().rows(), static_cast<size_t>(kUsers));
  for (Click& click : all) click.amount = click.user % 2 == 0 ? 6 : 4;
  for (const Batch& batch : batches_of(all)) running.change(batch);
  View& view = running.view();
  const SnapshotScan raised = scan_equal(1, {{TypeKind::kInteger}, int64_t{6}});
  size_t steps = 0;
  while (view.finish_epoch({.epoch = 2}) == Step::kMoreOutput) {
    ++steps;
    ASSERT_THAT(rows_of(view, raised), ElementsAre());
  }
  EXPECT_GT(steps, 1u);
  size_t changed = 0;
  for (const Batch& batch : view.changes()) changed += batch.rows;
  EXPECT_EQ(changed, static_cast<size_t>(kUsers));  // half of the users, the old row and the new one
  running.publish({.epoch = 2});
  EXPECT_EQ(rows_of(view, raised).size(), size_t{kUsers / 2});
  EXPECT_THAT(rows_of(view, scan_equal(0, {{TypeKind::kBigint}, int64_t{7}})), ElementsAre("7 5"));
}

// Property: the state of a window expires a day after its end, its results stay, and a later row is counted but changes nothing.
// Fails if the state grows without bound, or if a late row restarts its window and overwrites the result.
TEST(View, state_of_old_windows_expires) {
  const PlanPtr input = clicks();
  const PlanPtr windows = window(input, 2, 60 * kMinute);
  RunningView view(group(windows, {column(windows, "user"), column(windows, "window_end")},
                         {aggregate("count", nullptr), aggregate("count", column(windows, "amount"), true)}, 1));
  constexpr TimestampUs kBegin = 20'000 * 24 * 60 * kMinute;
  Frontier at;
  size_t most = 0;
  for (int hour = 0; hour < 24 * 8; ++hour) {
    std::vector<Click> some;
    for (int32_t i = 0; i < 100; ++i) some.push_back({i % 10, i / 10, kBegin + hour * 60 * kMinute});
    ++at.epoch;
    at.watermark = kBegin + (hour - 1) * 60 * kMinute;
    view.run(batches_of(some), at);
    most = std::max(most, view.state()["0.groups"]);
    if (hour == 100) view.restart();
  }
  EXPECT_EQ(view.view().rows(), 24u * 8 * 10);
  EXPECT_LT(most, 10u * 24 * 5 / 4);
  EXPECT_LT(view.state()["0.values2"], 100u * 24 * 5 / 4);
  const SnapshotScan first = scan_equal(1, {{TypeKind::kTimestamptz}, kBegin + 60 * kMinute});
  const std::vector<std::string> before = rows_of(view.view(), first);
  ++at.epoch;
  view.run(batches_of({{0, 1, kBegin}, {0, 1, at.watermark - 23 * 60 * kMinute}}), at);
  EXPECT_EQ(view.view().dropped_rows().late.count, 1);
  EXPECT_EQ(rows_of(view.view(), first), before);
}

// Property: a row that cannot be computed is reported, and hides only its own group, for as long as the row exists. Fails if one
// bad value stops a view, or if the group stays hidden after the value is retracted.
TEST(View, reports_rows_that_cannot_be_computed) {
  const PlanPtr input = clicks(PlanNode::Kind::kView);
  const ExpressionPtr share = call("/", {integer(100), column(input, "amount")});
  RunningView view(group(input, {column(input, "user")}, {aggregate("sum", share)}));
  view.run(batches_of({{1, 50}, {2, 0}, {2, 25}}), {.epoch = 1});
  EXPECT_THAT(rows_of(view.view()), ElementsAre("1 2"));
  EXPECT_EQ(view.view().missing().count, 1);
  EXPECT_EQ(view.view().missing().reason, "division by zero in view \"v\"");
  view.restart();
  view.run(batches_of({{2, 0, 0, -1}}), {.epoch = 2});
  EXPECT_THAT(rows_of(view.view()), ElementsAre("1 2", "2 4"));
  EXPECT_EQ(view.view().missing().count, 0);
}

// Property: a view without a key returns duplicate rows as often as they occur.
TEST(View, equal_rows_are_counted) {
  const PlanPtr input = clicks(PlanNode::Kind::kView);
  RunningView view(map(input, nullptr, {column(input, "amount")}));
  view.run(batches_of({{1, 5}, {2, 5}, {3, 5}, {4, 6}}), {.epoch = 1});
  EXPECT_THAT(rows_of(view.view()), ElementsAre("5", "5", "5", "6"));
  view.run(batches_of({{1, 5, 0, -1}, {4, 6, 0, -1}}), {.epoch = 2});
  EXPECT_THAT(rows_of(view.view()), ElementsAre("5", "5"));
  EXPECT_EQ(view.view().rows(), 2u);
}

}  // namespace
}  // namespace weir::streams::fixture
