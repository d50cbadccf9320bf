// Variance, covariance and linear regression. State: the exact sums of both variables and of their products. The sums of
// deviations are derived without rounding, so a large mean, as of timestamps, costs no digits.
#include <algorithm>
#include <cmath>
#include <limits>
#include <memory>
#include <optional>
#include <vector>

#include "weir/base/assert.h"
#include "weir/columnar/functions/pair_statistics.h"
#include "weir/streams/ops/aggregate/accumulate_extended.h"
#include "weir/streams/ops/aggregate/exact_sum.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {
namespace {

double rounded_sum(const FloatSum& sum) { return sum.value().value_or(std::numeric_limits<double>::infinity()); }

void add_exact_product(FloatSum& sum, double a, double b, int64_t weight) {
  const double product = a * b;
  sum.add(product, weight);
  if (const double error = std::fma(a, b, -product); error != 0) sum.add(error, weight);
}

// Numbers that add up to `sum` exactly.
std::vector<double> exact_terms(FloatSum sum) {
  std::vector<double> terms;
  for (;;) {
    const double term = rounded_sum(sum);
    if (term != 0) terms.push_back(term);
    if (term == 0 || !std::isfinite(term)) return terms;
    sum.add(term, -1);
  }
}

// (count * sum(a * b) - sum(a) * sum(b)) / count
double deviation_products(int64_t count, const FloatSum& products, const std::vector<double>& a, const std::vector<double>& b) {
  FloatSum sum;
  for (const double term : exact_terms(products)) {
    if (!std::isfinite(term)) return std::numeric_limits<double>::quiet_NaN();
    sum.add(term, count);
  }
  for (const double left : a) {
    for (const double right : b) add_exact_product(sum, left, right, -1);
  }
  return rounded_sum(sum) / static_cast<double>(count);
}

class ExactVariance final : public Accumulator {
 public:
  ExactVariance(size_t offset, bool is_population) : Accumulator(offset), is_population_(is_population) {}

  size_t size() const override { return sizeof(State); }
  void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) override {
    update_states<State>(rows, groups, [&](State& state, uint32_t row, int64_t weight) {
      const auto x = values->get<double>(row);
      state.count += weight;
      state.x.add(x, weight);
      add_exact_product(state.xx, x, x, weight);
    });
  }
  void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors& errors) const override {
    for (uint32_t group = 0; group < groups.rows.size(); ++group) {
      const auto state = load<State>(groups.rows[group]);
      const int64_t divisor = state.count - (is_population_ ? 0 : 1);
      const std::vector<double> xs = exact_terms(state.x);
      const double squares = divisor > 0 ? std::max(deviation_products(state.count, state.xx, xs, xs), 0.0) : 0;
      const bool overflows = !std::isfinite(squares) && std::isfinite(state.x.value().value_or(0));
      if (overflows) errors.push_back({group, SqlState::kNumericValueOutOfRange, "value out of range: overflow"});
      overflows || divisor <= 0 ? into.add_null() : into.add(squares / static_cast<double>(divisor));
    }
  }
  bool can_merge() const override { return true; }
  void merge(std::string_view, const char* from, std::string_view, char* into) override {
    merge_states<State>(from, into, [](State& state, const State& more) {
      state.count += more.count;
      state.x.merge(more.x);
      state.xx.merge(more.xx);
    });
  }

 private:
  struct State {
    int64_t count = 0;
    FloatSum x, xx;
  };
  static_assert(sizeof(State) == 600, "stored format");
  bool is_population_;
};

class ExactPairSums final : public Accumulator {
 public:
  ExactPairSums(size_t offset, columnar::PairResult result) : Accumulator(offset), result_(result) {}

  size_t size() const override { return sizeof(State); }
  void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) override {
    update_states<State>(rows, groups, [&](State& state, uint32_t row, int64_t weight) {
      const double y = element(values->text(row), 0);
      const double x = element(values->text(row), 1);
      state.count += weight;
      if (!std::isfinite(x) || !std::isfinite(y)) state.nonfinite_pairs += weight;
      state.x.add(x, weight);
      state.y.add(y, weight);
      add_exact_product(state.xx, x, x, weight);
      add_exact_product(state.yy, y, y, weight);
      add_exact_product(state.xy, x, y, weight);
    });
  }
  void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors& errors) const override {
    for (uint32_t group = 0; group < groups.rows.size(); ++group) {
      const auto state = load<State>(groups.rows[group]);
      const columnar::PairSums sums = state.count == 0 ? columnar::PairSums() : state.sums();
      const bool overflows = state.nonfinite_pairs == 0 && !(std::isfinite(sums.xx) && std::isfinite(sums.yy));
      if (overflows) errors.push_back({group, SqlState::kNumericValueOutOfRange, "value out of range: overflow"});
      const std::optional<double> value = overflows ? std::nullopt : result_(sums);
      value ? into.add(*value) : into.add_null();
    }
  }

 private:
  struct State {
    columnar::PairSums sums() const {
      const std::vector<double> xs = exact_terms(x);
      const std::vector<double> ys = exact_terms(y);
      // Products that underflow can make a sum of squares negative.
      return {.count = static_cast<double>(count),
              .x = rounded_sum(x),
              .y = rounded_sum(y),
              .xx = std::max(deviation_products(count, xx, xs, xs), 0.0),
              .yy = std::max(deviation_products(count, yy, ys, ys), 0.0),
              .xy = deviation_products(count, xy, xs, ys)};
    }

    int64_t count = 0;
    int64_t nonfinite_pairs = 0;
    FloatSum x, y, xx, yy, xy;
  };
  static_assert(sizeof(State) == 1496, "stored format");

  static double element(std::string_view pair, size_t index) {
    constexpr size_t kCellBytes = 1 + sizeof(double);  // columnar/row.h
    WEIR_ASSERT(pair.size() == 2 * kCellBytes, pair.size());
    return load_stored<double>(pair.data() + index * kCellBytes + 1);
  }

  columnar::PairResult result_;
};

}  // namespace

AccumulatorPtr make_pair_sums(std::string_view name, const AccumulatorLayout& layout) {
  const columnar::PairResult result = columnar::find_pair_statistic(name);
  WEIR_ASSERT(result != nullptr, name);
  return std::make_unique<ExactPairSums>(layout.offset, result);
}

AccumulatorPtr make_variance_sums(std::string_view name, const AccumulatorLayout& layout) {
  return std::make_unique<ExactVariance>(layout.offset, name == "var_pop");
}

}  // namespace weir::streams
