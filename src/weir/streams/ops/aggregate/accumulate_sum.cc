// sum and avg. Integers are summed in 128 bits, and decimals and doubles exactly, so the order of rows does not matter.
#include <cmath>
#include <optional>

#include "weir/base/assert.h"
#include "weir/streams/ops/aggregate/accumulator.h"
#include "weir/streams/ops/aggregate/exact_sum.h"

namespace weir::streams {

using columnar::Aggregate;
using columnar::AggregateKind;
using columnar::Interval;
using columnar::Numeric;
using columnar::Type;
using columnar::TypeKind;

namespace {

// Holds the sum of 2^63 values of magnitude 2^63.
class IntegerSum {
 public:
  void add(int64_t value, int64_t weight) { set(units() + static_cast<__int128>(value) * weight); }
  void merge(const IntegerSum& other) { set(units() + other.units()); }
  // 2^126 has 38 digits.
  std::optional<Numeric> value() const { return Numeric::of(units()); }

 private:
  __int128 units() const { return (static_cast<__int128>(high_) << 64) | low_; }
  void set(__int128 sum) {
    low_ = static_cast<uint64_t>(sum);
    high_ = static_cast<int64_t>(sum >> 64);
  }

  uint64_t low_ = 0;  // two halves avoid 16-byte alignment
  int64_t high_ = 0;
};
static_assert(sizeof(IntegerSum) == 16, "stored format");

// Sums months, days and time separately, because a month has no fixed length.
class IntervalSum {
 public:
  void add(const Interval& value, int64_t weight) {
    months_.add(value.months, weight);
    days_.add(value.days, weight);
    time_.add(value.microseconds, weight);
  }
  void merge(const IntervalSum& other) {
    months_.merge(other.months_);
    days_.merge(other.days_);
    time_.merge(other.time_);
  }
  std::optional<Interval> value() const {
    const __int128 months = months_.value()->units(), days = days_.value()->units(), time = time_.value()->units();
    const Interval sum{static_cast<int32_t>(months), static_cast<int32_t>(days), static_cast<int64_t>(time)};
    const bool fits = sum.months == months && sum.days == days && sum.microseconds == time;
    return fits ? std::optional(sum) : std::nullopt;
  }

 private:
  IntegerSum months_, days_, time_;
};
static_assert(sizeof(IntervalSum) == 48, "stored format");

void add_no_result(uint32_t group, const char* reason, ColumnBuilder& into, RowErrors& errors) {
  const bool is_interval = into.type().kind == TypeKind::kInterval;
  into.add_null();
  errors.push_back({group, is_interval ? SqlState::kDatetimeFieldOverflow : SqlState::kNumericValueOutOfRange, reason});
}

void add_result(double sum, int64_t count, bool is_average, uint32_t group, ColumnBuilder& into, RowErrors& errors) {
  if (into.type().kind != TypeKind::kFloat4) return into.add(is_average ? sum / static_cast<double>(count) : sum);
  const auto rounded = static_cast<float>(sum);
  if (std::isinf(rounded) && !std::isinf(sum)) return add_no_result(group, "value out of range: overflow", into, errors);
  into.add(double{rounded});
}

void add_result(const Numeric& sum, int64_t count, bool is_average, uint32_t group, ColumnBuilder& into, RowErrors& errors) {
  if (is_average) {
    const auto average = divide(sum, Numeric::of(count));
    if (!average) return add_no_result(group, "value overflows numeric format", into, errors);
    into.add(*average);
  } else if (into.type().kind == TypeKind::kNumeric) {
    into.add(sum);
  } else if (const __int128 whole = sum.units(); static_cast<int64_t>(whole) == whole) {
    into.add(static_cast<int64_t>(whole));
  } else {
    add_no_result(group, "bigint out of range", into, errors);
  }
}

void add_result(const Interval& sum, int64_t count, bool is_average, uint32_t group, ColumnBuilder& into, RowErrors& errors) {
  if (!is_average) return into.add(sum);
  const auto average = columnar::make_call("/", {columnar::make_literal({{TypeKind::kInterval}, sum}),
                                                 columnar::make_literal({{TypeKind::kFloat8}, static_cast<double>(count)})});
  if (!average || (*average)->literal() == nullptr) return add_no_result(group, "interval out of range", into, errors);
  into.add_value(*(*average)->literal());
}

// T: the type of a value in its column.
template <typename T, typename Sum>
class SumOf final : public Accumulator {
 public:
  SumOf(size_t offset, const Aggregate& aggregate)
      : Accumulator(offset), type_(aggregate.type), is_average_(aggregate.kind == AggregateKind::kAverage) {}

  size_t size() const override { return sizeof(State); }
  void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) override {
    update_states<State>(rows, groups, [&](State& state, uint32_t row, int64_t weight) {
      state.count += weight;
      state.sum.add(values->get<T>(row), weight);
    });
  }
  void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors& errors) const override {
    for (uint32_t group = 0; group < groups.rows.size(); ++group) {
      const auto state = load<State>(groups.rows[group]);
      const auto sum = state.sum.value();
      if (state.count == 0) {
        into.add_null();
      } else if (!sum) {
        const char* const reason = is_float(type_.kind)                ? "value out of range: overflow"
                                   : type_.kind == TypeKind::kInterval ? "interval out of range"
                                                                       : "value overflows numeric format";
        add_no_result(group, reason, into, errors);
      } else {
        add_result(*sum, state.count, is_average_, group, into, errors);
      }
    }
  }
  bool can_merge() const override { return true; }
  void merge(std::string_view, const char* from, std::string_view, char* into) override {
    merge_states<State>(from, into, [](State& state, const State& more) {
      state.count += more.count;
      state.sum.merge(more.sum);
    });
  }

 private:
  struct State {
    int64_t count;
    Sum sum;
  };
  static_assert(sizeof(State) == 8 + sizeof(Sum), "stored format");
  Type type_;
  bool is_average_;
};

}  // namespace

AccumulatorPtr make_sum(const Aggregate& aggregate, const AccumulatorLayout& layout) {
  switch (aggregate.argument->type().kind) {
    case TypeKind::kSmallint: return std::make_unique<SumOf<int16_t, IntegerSum>>(layout.offset, aggregate);
    case TypeKind::kInteger: return std::make_unique<SumOf<int32_t, IntegerSum>>(layout.offset, aggregate);
    case TypeKind::kBigint: return std::make_unique<SumOf<int64_t, IntegerSum>>(layout.offset, aggregate);
    case TypeKind::kNumeric:
      if (layout.is_append_only || aggregate.argument->type().precision != 0) {  // otherwise the scale may shrink
        return std::make_unique<SumOf<Numeric, DecimalSum>>(layout.offset, aggregate);
      }
      return std::make_unique<SumOf<Numeric, RetractableDecimalSum>>(layout.offset, aggregate);
    case TypeKind::kInterval: return std::make_unique<SumOf<Interval, IntervalSum>>(layout.offset, aggregate);
    case TypeKind::kFloat4:
    case TypeKind::kFloat8: return std::make_unique<SumOf<double, FloatSum>>(layout.offset, aggregate);
    default: WEIR_UNREACHABLE(name_of(aggregate.argument->type()));
  }
}

}  // namespace weir::streams
