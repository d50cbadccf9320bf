// min and max over append-only input, for which the current extreme is the only state.
#include <cmath>
#include <concepts>
#include <utility>

#include "weir/base/assert.h"
#include "weir/columnar/row.h"
#include "weir/streams/ops/aggregate/accumulator.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {

using columnar::Aggregate;
using columnar::AggregateKind;
using columnar::Numeric;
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
      offer(state, values->get<T>(row));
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
  bool can_merge() const override { return true; }
  void merge(std::string_view, const char* from, std::string_view, char* into) override {
    merge_states<State>(from, into, [&](State& state, const State& other) {
      if (other.has_value) offer(state, other.value());
    });
  }

 private:
  struct State {
    T value() const { return load_stored<T>(bytes); }

    char bytes[sizeof(T)];  // bytes avoid padding for alignment
    bool has_value;
  };
  static_assert(sizeof(State) == sizeof(T) + 1, "stored format");

  void offer(State& state, const T& value) const {
    if (state.has_value && !(is_max_ ? is_below(state.value(), value) : is_below(value, state.value()))) return;
    store_at(state.bytes, value);
    state.has_value = true;
  }

  bool is_max_;
};

// For variable-size types and intervals. State: a table group -> size of the value's key, that key, the value as a row.
class RunningExtremeInTable final : public Accumulator {
 public:
  RunningExtremeInTable(const Aggregate& aggregate, const AccumulatorLayout& layout)
      : Accumulator(layout.offset), is_max_(aggregate.kind == AggregateKind::kMax), best_(layout.table, Table::Order::kHashed) {}

  std::vector<Table*> tables() override { return {&best_}; }

  void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) override {
    if (values->type.kind != TypeKind::kText) {
      for (size_t i = 0; i < rows.rows.size(); ++i) offer_value(groups.keys[rows.groups[i]], *values, rows.rows[i]);
      return;
    }
    // Strings compare as their keys do, so only the best row of each group needs a lookup.
    if (candidates_.size() < groups.keys.size()) candidates_.resize(groups.keys.size(), kNoCandidate);
    offered_keys_.clear();
    for (size_t i = 0; i < rows.rows.size(); ++i) {
      uint32_t& candidate = candidates_[rows.groups[i]];
      if (candidate == kNoCandidate) offered_keys_.push_back(groups.keys[rows.groups[i]]);
      if (candidate == kNoCandidate || is_better(values->text(rows.rows[i]), values->text(candidate))) candidate = rows.rows[i];
    }
    best_.prefetch(offered_keys_);
    for (const uint32_t group : rows.groups) {
      const uint32_t candidate = std::exchange(candidates_[group], kNoCandidate);
      if (candidate != kNoCandidate) offer_value(groups.keys[group], *values, candidate);
    }
  }

  void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors&) const override {
    best_.prefetch(groups.keys);
    for (const std::string_view group : groups.keys) {
      const auto best = best_.find(group);
      read_stored_cell(best ? best->substr(sizeof(uint32_t) + key_size_of(*best)) : std::string_view(), into);
    }
  }

  bool can_merge() const override { return true; }
  void merge(std::string_view from_key, const char*, std::string_view into_key, char*) override {
    const auto other = best_.find(from_key);
    if (!other) return;
    row_ = *other;
    if (improves(into_key)) best_.put(into_key, row_);
  }

 private:
  static constexpr uint32_t kNoCandidate = UINT32_MAX;

  static uint32_t key_size_of(std::string_view row) { return load_stored<uint32_t>(row.data()); }
  static std::string_view key_of(std::string_view row) { return row.substr(sizeof(uint32_t), key_size_of(row)); }
  bool is_better(std::string_view key, std::string_view than) const { return is_max_ ? than < key : key < than; }
  // Whether row_ is better than the stored row of `group`.
  bool improves(std::string_view group) const {
    const auto best = best_.find(group);
    return !best || is_better(key_of(row_), key_of(*best));
  }
  void offer_value(std::string_view group, const columnar::Column& values, uint32_t row) {
    row_.assign(sizeof(uint32_t), '\0');
    append_key(row_, values, row);
    const auto key_size = static_cast<uint32_t>(row_.size() - sizeof(uint32_t));
    store_at(row_.data(), key_size);
    if (!improves(group)) return;
    append_cell(row_, values, row);
    best_.put(group, row_);
  }

  bool is_max_;
  Table best_;
  std::string row_;
  std::vector<uint32_t> candidates_;  // during add(), the best row of the batch by group number
  std::vector<std::string_view> offered_keys_;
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
    case TypeKind::kTime:
    case TypeKind::kTimestamp:
    case TypeKind::kTimestamptz: return make_extreme_in_place<int64_t>(aggregate, layout);
    case TypeKind::kNumeric: return make_extreme_in_place<Numeric>(aggregate, layout);
    case TypeKind::kFloat4:
    case TypeKind::kFloat8: return make_extreme_in_place<double>(aggregate, layout);
    default: return std::make_unique<RunningExtremeInTable>(aggregate, layout);
  }
}

}  // namespace weir::streams
