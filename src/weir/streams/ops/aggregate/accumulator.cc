#include "weir/streams/ops/aggregate/accumulator.h"

#include <numeric>
#include <utility>

#include "weir/base/assert.h"

namespace weir::streams {

using columnar::Aggregate;
using columnar::AggregateKind;

namespace {

class Count final : public Accumulator {
 public:
  using Accumulator::Accumulator;
  size_t size() const override { return sizeof(int64_t); }
  void add(const ColumnPtr&, const GroupedRows& rows, const GroupStates& groups) override {
    if (groups.rows.size() == 1)
      return store(groups.rows[0], std::reduce(rows.weights.begin(), rows.weights.end(), load<int64_t>(groups.rows[0])));
    update_states<int64_t>(rows, groups, [](int64_t& count, uint32_t, int64_t weight) { count += weight; });
  }
  void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors&) const override {
    for (const char* row : groups.rows) into.add(load<int64_t>(row));
  }
  bool can_merge() const override { return true; }
  void merge(std::string_view, const char* from, std::string_view, char* into) override {
    store(into, load<int64_t>(into) + load<int64_t>(from));
  }
};

// bool_and and bool_or.
class TruthCount final : public Accumulator {
 public:
  TruthCount(size_t offset, bool is_and) : Accumulator(offset), is_and_(is_and) {}
  size_t size() const override { return sizeof(State); }
  void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) override {
    update_states<State>(rows, groups, [&](State& state, uint32_t row, int64_t weight) {
      (values->get<bool>(row) ? state.are_true : state.are_false) += weight;
    });
  }
  void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors&) const override {
    for (const char* row : groups.rows) {
      const auto state = load<State>(row);
      if (state.are_true == 0 && state.are_false == 0) {
        into.add_null();
      } else {
        into.add(is_and_ ? state.are_false == 0 : state.are_true != 0);
      }
    }
  }
  bool can_merge() const override { return true; }
  void merge(std::string_view, const char* from, std::string_view, char* into) override {
    merge_states<State>(from, into, [](State& state, const State& more) {
      state.are_true += more.are_true;
      state.are_false += more.are_false;
    });
  }

 private:
  struct State {
    int64_t are_true;
    int64_t are_false;
  };
  static_assert(sizeof(State) == 16, "stored format");
  bool is_and_;
};

AccumulatorPtr make_plain(const Aggregate& aggregate, const AccumulatorLayout& layout) {
  switch (aggregate.kind) {
    case AggregateKind::kCountRows:
    case AggregateKind::kCount: return std::make_unique<Count>(layout.offset);
    case AggregateKind::kSum:
    case AggregateKind::kAverage: return make_sum(aggregate, layout);
    case AggregateKind::kMin:
    case AggregateKind::kMax: return make_min_max(aggregate, layout);
    case AggregateKind::kBoolAnd:
    case AggregateKind::kBoolOr: return std::make_unique<TruthCount>(layout.offset, aggregate.kind == AggregateKind::kBoolAnd);
    case AggregateKind::kCollect: return make_array_agg(aggregate, layout);
    case AggregateKind::kExtended: return make_extended(aggregate, layout);
  }
  WEIR_UNREACHABLE(static_cast<int>(aggregate.kind));
}

}  // namespace

// Duplicates do not change the result of the other aggregates, or they remove them on their own.
bool needs_distinct_values(const Aggregate& aggregate) {
  const AggregateKind kind = aggregate.kind;
  return aggregate.is_distinct &&
         (kind == AggregateKind::kCount || kind == AggregateKind::kSum || kind == AggregateKind::kAverage);
}

AccumulatorPtr make_accumulator(const Aggregate& aggregate, const AccumulatorLayout& layout) {
  WEIR_ASSERT((aggregate.argument == nullptr) == (aggregate.kind == AggregateKind::kCountRows));
  AccumulatorPtr plain = make_plain(aggregate, layout);
  return needs_distinct_values(aggregate) ? make_distinct(std::move(plain), layout) : std::move(plain);
}

}  // namespace weir::streams
