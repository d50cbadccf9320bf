// Percentiles. The values are in a sorted table, and each group has a cursor: a key near its percentile, with the number of
// values below it. A change moves the percentile by at most one value, so finding it takes time proportional to the changes.
//
// Invariants: State::below is the sum of the counts of the group's keys below its cursor. A group without a stored cursor has its
// cursor before its first value.
#include <algorithm>
#include <cmath>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/expression/aggregate_extension.h"
#include "weir/columnar/portable_nan.h"
#include "weir/columnar/row.h"
#include "weir/streams/ops/aggregate/accumulate_extended.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {
namespace {

class PercentileCursor final : public Accumulator {
 public:
  PercentileCursor(const columnar::AggregateExtension& percentile, const AccumulatorLayout& layout)
      : Accumulator(layout.offset),
        percentile_(percentile),
        values_(layout.table),
        cursors_(layout.table + ".cursors", Table::Order::kHashed) {}

  size_t size() const override { return sizeof(State); }
  std::vector<Table*> tables() override { return {&values_.table(), &cursors_}; }
  const Table* key_table() const override { return &cursors_; }

  void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) override {
    for (size_t i = 0; i < rows.rows.size(); ++i) {
      const std::string_view group = groups.keys[rows.groups[i]];
      key_ = group;
      append_ordered_key(key_, *values, rows.rows[i],
                         {percentile_.is_descending, percentile_.is_descending, percentile_.has_wide_json_numbers});
      const size_t cell_begin = key_.size();
      append_cell(key_, *values, rows.rows[i]);
      values_.add(key_, key_.size() - cell_begin, rows.weights[i]);
      auto state = load<State>(groups.rows[rows.groups[i]]);
      state.count += rows.weights[i];
      state.changes += 1;
      if (state.has_cursor != 0 && key_ < cursor_of(group, state)) state.below += rows.weights[i];
      store(groups.rows[rows.groups[i]], state);
    }
    for (const uint32_t group : rows.groups) {
      auto state = load<State>(groups.rows[group]);
      if (state.count > 0 && state.changes < kChangesPerMove) continue;
      move_cursor(groups.keys[group], state);
      store(groups.rows[group], state);
    }
  }

  void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors&) const override {
    for (size_t i = 0; i < groups.keys.size(); ++i) {
      const auto state = load<State>(groups.rows[i]);
      const Found low = state.count > 0 ? find(groups.keys[i], state, index_of(state.count)) : Found{};
      if (!is_continuous() || low.entry.cell.empty()) {
        read_stored_cell(low.entry.cell, into);
        continue;
      }
      const int64_t index = index_of(state.count);
      const double part = percentile_.fraction * static_cast<double>(state.count - 1) - static_cast<double>(index);
      const double value = double_of(low.entry.cell);
      if (part == 0 || index + 1 == state.count) {
        into.add(value);
        continue;
      }
      const Found high = index + 1 < low.below + low.entry.count ? low : find(groups.keys[i], state, index + 1);
      const double next = double_of(high.entry.cell);
      into.add(columnar::with_portable_nan(value + part * (next - value), value, next));
    }
  }

 private:
  // Up to this many changes, finding the percentile from the old cursor is cheaper than storing a new one.
  static constexpr int32_t kChangesPerMove = 16;

  struct State {
    int64_t count;
    int64_t below;
    int32_t changes;  // since the cursor was moved
    int32_t has_cursor;
  };
  static_assert(sizeof(State) == 24, "stored format");
  struct Found {
    std::string_view key;
    CountedCells::Entry entry;  // its cell is empty if there is no such value
    int64_t below = 0;
  };

  static double double_of(std::string_view cell) {
    return cell.size() > sizeof(double) ? load_stored<double>(cell.data() + cell.size() - sizeof(double)) : 0;
  }
  bool is_continuous() const { return percentile_.function == columnar::AggregateExtension::Function::kPercentileCont; }
  // The index of the percentile among `count` values, or of the lower of the two between which it lies.
  int64_t index_of(int64_t count) const {
    const double fraction = percentile_.fraction;
    const double index = is_continuous() ? std::floor(fraction * static_cast<double>(count - 1))
                                         : std::max(std::ceil(fraction * static_cast<double>(count)) - 1, 0.0);
    return index >= static_cast<double>(count - 1) ? count - 1 : static_cast<int64_t>(index);
  }
  std::string_view cursor_of(std::string_view group, const State& state) const {
    return state.has_cursor != 0 ? cursors_.find(group).value_or(group) : group;
  }

  // Within an epoch counts may be negative. The value that is found is then arbitrary, but `below` is correct for it.
  Found find(std::string_view group, const State& state, int64_t index) const {
    Found found;
    int64_t below = state.below;
    const bool is_ahead = index >= below;
    const auto visit = [&](std::string_view key, std::string_view row) {
      if (!key.starts_with(group)) return false;
      const CountedCells::Entry entry = CountedCells::entry_of(key, row);
      if (!is_ahead) below -= entry.count;
      found = {key, entry, below};
      if (is_ahead) below += entry.count;
      return is_ahead ? index >= below : index < below;
    };
    if (is_ahead) {
      values_.table().scan(cursor_of(group, state), visit);
    } else {
      values_.table().scan_back(cursor_of(group, state), visit);
    }
    return found;
  }

  void move_cursor(std::string_view group, State& state) {
    const Found found = state.count > 0 ? find(group, state, index_of(state.count)) : Found{};
    if (!found.key.empty()) {
      cursors_.put(group, found.key);
    } else if (state.has_cursor != 0) {
      cursors_.erase(group);
    }
    state = {.count = state.count, .below = found.below, .changes = 0, .has_cursor = found.key.empty() ? 0 : 1};
  }

  columnar::AggregateExtension percentile_;
  CountedCells values_;
  Table cursors_;
  std::string key_;
};

}  // namespace

AccumulatorPtr make_percentile_cursor(const columnar::Aggregate& aggregate, const AccumulatorLayout& layout) {
  return std::make_unique<PercentileCursor>(*aggregate.extension, layout);
}

}  // namespace weir::streams
