#include <algorithm>
#include <map>
#include <vector>

#include <gtest/gtest.h>

#include "weir/streams/ops/time/window.h"
#include "weir/streams/random_plan_test.h"
#include "weir/streams/recompute_test.h"
#include "weir/streams/view/read_rows_test.h"
#include "weir/streams/view/running_view_test.h"

namespace weir::streams::fixture {
namespace {

// Generates insertions and retractions, split into epochs and batches at random.
class Changes {
 public:
  Changes(uint64_t seed, bool is_append_only) : random_(seed), is_append_only_(is_append_only) {}

  const std::vector<PresentRow>& present() const { return present_; }

  // Whether a retraction may precede its insertion, which an operator must accept unless it is flushed.
  void set_shuffled(bool is_shuffled) { is_shuffled_ = is_shuffled; }

  // Generates the next epoch. Event time advances, and rows may be days late.
  std::vector<Batch> next(Frontier& at) {
    const TimestampUs closed = at.watermark == kNoTime ? kNoTime : at.watermark - kWindowRetentionUs;
    const uint64_t factor = random_.below(3);
    time_ += static_cast<int64_t>(factor * random_.below(10)) * kHour;
    std::vector<std::pair<Values, int64_t>> rows;
    for (uint64_t count = random_.chance(10) ? 0 : random_.below(25); count > 0; --count) {
      const auto age_units = static_cast<int64_t>(random_.below(100));
      const int64_t age = age_units * (random_.chance(20) ? kHour : kHour / 100);
      const int64_t weight = !is_append_only_ && random_.chance(10) ? 2 : 1;
      rows.emplace_back(random_event(random_, time_ - age), weight);
      for (int64_t i = 0; i < weight; ++i) present_.push_back({rows.back().first, closed});
    }
    if (!is_append_only_) {
      for (uint64_t count = random_.below(random_.chance(10) ? present_.size() + 1 : 12); count > 0; --count) take_one(rows);
    }
    ++at.epoch;
    if (!at.is_held && random_.chance(80)) at.watermark = std::max(at.watermark, time_ - 2 * kHour);
    return cut(std::move(rows));
  }
  std::vector<Batch> take_all(Frontier& at) {
    ++at.epoch;
    std::vector<std::pair<Values, int64_t>> rows;
    while (!present_.empty()) take_one(rows);
    return cut(std::move(rows));
  }

 private:
  void take_one(std::vector<std::pair<Values, int64_t>>& rows) {
    if (present_.empty()) return;
    std::swap(present_[random_.below(present_.size())], present_.back());
    rows.emplace_back(std::move(present_.back().values), -1);
    present_.pop_back();
  }
  std::vector<Batch> cut(std::vector<std::pair<Values, int64_t>> rows) {
    std::vector<Batch> batches;
    columnar::BatchBuilder builder(schema_);
    std::ranges::reverse(rows);
    for (size_t left = rows.size(); left > 0; --left) {
      if (is_shuffled_) std::swap(rows[random_.below(left)], rows[left - 1]);
      const auto& [values, weight] = rows[left - 1];
      for (size_t i = 0; i < values.size(); ++i) builder.column(i).add_value(values[i]);
      builder.end_row(weight);
      if (random_.chance(15)) batches.push_back(builder.finish());
    }
    batches.push_back(builder.finish());
    return batches;
  }

  Prng random_;
  bool is_append_only_;
  bool is_shuffled_ = true;
  SchemaPtr schema_ = event_schema();
  TimestampUs time_ = 20'000 * 24 * kHour;
  std::vector<PresentRow> present_;
};

std::vector<std::string> identities(const std::vector<Values>& rows) {
  std::vector<std::string> texts;
  for (const Values& row : rows) texts.push_back(identity(row));
  return texts;
}
std::vector<Values> values_of(const std::vector<PresentRow>& rows) {
  std::vector<Values> values;
  for (const PresentRow& row : rows) values.push_back(row.values);
  return values;
}

void expect_equal(const View& view, const Recomputed& wanted) {
  std::vector<std::string> rows = identities(read_rows(view));
  std::vector<std::string> wanted_rows = identities(values_of(wanted.rows));
  std::ranges::sort(rows);
  std::ranges::sort(wanted_rows);
  EXPECT_EQ(rows, wanted_rows);
  EXPECT_EQ(view.rows(), wanted.rows.size());
  EXPECT_EQ(view.missing().count == 0, wanted.faults == 0) << view.missing().count << " " << view.missing().reason;
}

// Reads the rows in a random order, or those with a random value.
class Readers {
 public:
  explicit Readers(uint64_t seed) : random_(seed) {}

  void expect_results(const View& view, std::vector<Values> rows) {
    if (rows.empty() || rows[0].empty()) return;
    const Values wanted = rows[random_.below(rows.size())];
    const size_t first = random_.below(wanted.size());
    SnapshotScan scan = scan_equal(first, wanted[first]);
    if (random_.chance(50)) scan.intervals.reset();
    std::erase_if(rows, [&](const Values& row) { return scan.intervals && identity(row[first]) != identity(wanted[first]); });
    std::vector<size_t> order = view.definition().key;
    order.insert(order.begin(), first);
    for (size_t column = 0; column < wanted.size(); ++column) order.push_back(column);
    std::ranges::sort(rows, [&](const Values& a, const Values& b) {
      for (const size_t column : order) {
        if (is_less(a[column], b[column])) return true;
        if (is_less(b[column], a[column])) return false;
      }
      return false;
    });
    if (random_.chance(50)) {
      scan.order = SnapshotScan::Order::kDescending;
      std::ranges::reverse(rows);
    }
    EXPECT_EQ(identities(read_rows(view, scan)), identities(rows));
  }

 private:
  Prng random_;
};

// Property: after every epoch that is not held, a view and a second view over it equal a full recomputation of their plans. This
// also holds after a restart from the stored changes, whether they are stored every epoch or occasionally. Rows are inserted,
// retracted, late, NULL or impossible to compute, and groups disappear. Fails if an aggregate mishandles a retraction, if an
// operator changes a table row without marking it, or if a held or partially finished epoch is visible. --gtest_random_seed=N
// tries other plans.
TEST(RandomPlans, views_equal_a_recomputation) {
  const uint64_t others = static_cast<uint64_t>(GTEST_FLAG_GET(random_seed)) * 1000;
  for (uint64_t seed = others + 1; seed <= others + 60; ++seed) {
    const bool is_append_only = seed % 2 == 0;
    RandomPlan plans(seed);
    const PlanPtr plan =
        plans.over(leaf(is_append_only ? PlanNode::Kind::kSource : PlanNode::Kind::kView, event_schema()), is_append_only);
    const PlanPtr above = plans.over(leaf(PlanNode::Kind::kView, plan->schema), false);
    SCOPED_TRACE(::testing::Message() << "seed " << seed << "\n" << text_of(*plan) << "above it:\n" << text_of(*above));
    Changes changes(seed, is_append_only);
    Prng random(seed);
    Readers readers(seed);
    RunningView first(plan);
    RunningView second(above);
    Recomputed wanted;
    Recomputed wanted_above;
    const auto run = [&](const std::vector<Batch>& deltas, const Frontier& at) {
      for (const Batch& delta : deltas) first.change(delta);
      for (const Batch& delta : first.finish_epoch(at)) second.change(delta);
      second.finish_epoch(at);
      expect_equal(first.view(), wanted);
      first.publish(at, random.chance(60));
      second.publish(at, random.chance(60));
      if (!at.is_held) {
        wanted = recompute(*plan, changes.present());
        wanted_above = recompute(*above, wanted.rows);
      }
      expect_equal(first.view(), wanted);
      readers.expect_results(first.view(), values_of(wanted.rows));
      expect_equal(second.view(), wanted_above);
    };
    Frontier at;
    for (size_t epoch = 0; epoch < 15; ++epoch) {
      const bool is_large = random.chance(25);
      changes.set_shuffled(!is_large);
      first.set_large(is_large);
      second.set_large(is_large);
      at.is_held = epoch < 14 && random.chance(30);
      run(changes.next(at), at);
      if (HasFailure()) return;
      if (!random.chance(15)) continue;
      first.restart();
      second.restart();
    }
    if (is_append_only) continue;
    // Retracting all rows leaves no state behind.
    run(changes.take_all(at), at);
    RunningView fresh(plan);
    RunningView fresh_above(above);
    for (const Batch& delta : fresh.finish_epoch(at)) fresh_above.change(delta);
    fresh_above.finish_epoch(at);
    fresh.publish(at);
    fresh_above.publish(at);
    EXPECT_EQ(first.state(), fresh.state());
    EXPECT_EQ(second.state(), fresh_above.state());
    if (HasFailure()) return;
  }
}

}  // namespace
}  // namespace weir::streams::fixture
