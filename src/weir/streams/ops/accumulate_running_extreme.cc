// min and max over append-only input, for which the current extreme is the only state.
#include <cmath>
#include <concepts>

#include "weir/base/assert.h"
#include "weir/columnar/row.h"
#include "weir/streams/ops/accumulator.h"

namespace weir::streams {

using columnar::Aggregate;
using columnar::AggregateKind;
using columnar::Batch;
using columnar::Numeric;
using columnar::Schema;
using columnar::TypeKind;

namespace {

bool is_below(std::integral auto a, std::integral auto b) { return a < b; }
bool is_below(const Numeric& a, const Numeric& b) { return compare(a, b) < 0; }
// As in PostgreSQL, NaN is greater than all other values.
bool is_below(double a, double b) { return std::isnan(b) ? !std::isnan(a) : a < b; }

// T: the type of a value in its column.
template <typename T>
class RunningExtreme final : public Accumulator {
 public:
  RunningExtreme(size_t offset, bool is_max) : Accumulator(offset), is_max_(is_max) {}

  size_t size() const override { return sizeof(State); }
  void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) override {
    update_states<State>(rows, groups, [&](State& state, uint32_t row, int64_t weight) {
      WEIR_ASSERT(weight > 0, weight);
      const T value = values->get<T>(row);
      if (state.has_value && !(is_max_ ? is_below(state.value(), value) : is_below(value, state.value()))) return;
      std::memcpy(state.bytes, &value, sizeof value);
      state.has_value = true;
    });
  }
  void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors&) const override {
    for (const char* row : groups.rows) {
      const auto state = load<State>(row);
      if (state.has_value) {
        into.add(state.value());
      } else {
        into.add_null();
      }
    }
  }

 private:
  struct State {
    T value() const {
      T value;
      std::memcpy(&value, bytes, sizeof value);
      return value;
    }
    char bytes[sizeof(T)];  // bytes avoid padding for alignment
    bool has_value;
  };
  bool is_max_;
};

// For variable-size types and intervals. State: a table group -> size of the value's key, that key, the value as a row.
class RunningExtremeInTable final : public Accumulator {
 public:
  RunningExtremeInTable(const Aggregate& aggregate, const AccumulatorLayout& layout)
      : Accumulator(layout.offset),
        is_max_(aggregate.kind == AggregateKind::kMax),
        schema_(std::make_shared<const Schema>(Schema{{{"value", aggregate.argument->type()}}})),
        best_(layout.table, Table::Order::kHashed) {}

  size_t size() const override { return 0; }
  std::vector<Table*> tables() override { return {&best_}; }

  void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) override {
    const Batch batch{.schema = schema_, .columns = {values}, .weights = {}, .rows = values->rows};
    for (size_t i = 0; i < rows.rows.size(); ++i) {
      const std::string_view group = groups.keys[rows.groups[i]];
      row_.assign(sizeof(uint32_t), '\0');
      append_key(row_, *values, rows.rows[i]);
      const auto key_size = static_cast<uint32_t>(row_.size() - sizeof(uint32_t));
      const auto best = best_.find(group);
      if (best && !is_better(key_of(row_, key_size), key_of(*best, key_size_of(*best)))) continue;
      std::memcpy(row_.data(), &key_size, sizeof key_size);
      append_row(row_, batch, rows.rows[i]);
      best_.put(group, row_);
    }
  }

  void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors&) const override {
    for (const std::string_view group : groups.keys) {
      const auto best = best_.find(group);
      if (best) {
        const auto value = read_row(best->substr(sizeof(uint32_t) + key_size_of(*best)), *schema_);
        WEIR_ASSERT(value.has_value(), best_.name());
        into.add_value(value->front());
      } else {
        into.add_null();
      }
    }
  }

 private:
  static uint32_t key_size_of(std::string_view row) {
    uint32_t size;
    std::memcpy(&size, row.data(), sizeof size);
    return size;
  }
  static std::string_view key_of(std::string_view row, uint32_t size) { return row.substr(sizeof size, size); }
  bool is_better(std::string_view key, std::string_view than) const { return is_max_ ? than < key : key < than; }

  bool is_max_;
  columnar::SchemaPtr schema_;
  Table best_;
  std::string row_;
};

template <typename T>
AccumulatorPtr make_extreme_in_place(const Aggregate& aggregate, const AccumulatorLayout& layout) {
  return std::make_unique<RunningExtreme<T>>(layout.offset, aggregate.kind == AggregateKind::kMax);
}

}  // namespace

AccumulatorPtr make_append_only_min_max(const Aggregate& aggregate, const AccumulatorLayout& layout) {
  switch (aggregate.argument->type().kind) {
    case TypeKind::kSmallint: return make_extreme_in_place<int16_t>(aggregate, layout);
    case TypeKind::kInteger:
    case TypeKind::kDate: return make_extreme_in_place<int32_t>(aggregate, layout);
    case TypeKind::kBigint:
    case TypeKind::kTimestamp:
    case TypeKind::kTimestamptz: return make_extreme_in_place<int64_t>(aggregate, layout);
    case TypeKind::kNumeric: return make_extreme_in_place<Numeric>(aggregate, layout);
    case TypeKind::kFloat8: return make_extreme_in_place<double>(aggregate, layout);
    default: return std::make_unique<RunningExtremeInTable>(aggregate, layout);
  }
}

}  // namespace weir::streams
