// min and max over input with retractions. State: a sorted table (group, value) -> count.
#include <array>
#include <utility>
#include <vector>

#include "weir/columnar/row.h"
#include "weir/streams/ops/aggregate/accumulate_extended.h"
#include "weir/streams/ops/aggregate/accumulator.h"
#include "weir/streams/ops/key_list.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {

using columnar::Aggregate;
using columnar::AggregateKind;

namespace {

// Key: the group's key, then the value's. Row: the count, then the value in the form in which it first arrived.
class Extreme final : public Accumulator {
 public:
  Extreme(const Aggregate& aggregate, const AccumulatorLayout& layout)
      : Accumulator(layout.offset),
        is_max_(aggregate.kind == AggregateKind::kMax),
        values_(layout.table, Table::Order::kSorted) {}

  std::vector<Table*> tables() override { return {&values_}; }

  void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) override {
    net_changes(*values, rows);
    keys_.clear();
    for (const Change& change : changes_) {
      keys_.next() += groups.keys[change.group];
      append_key(keys_.next(), *values, change.row);
      keys_.keep();
    }
    const auto keys = keys_.views();
    values_.prefetch(keys);
    for (size_t i = 0; i < keys.size(); ++i) count(keys[i], *values, changes_[i].row, changes_[i].weight);
  }

  void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors&) const override {
    std::string end;
    for (const std::string_view group : groups.keys) {
      const auto best = is_max_ ? values_.last_before(end.assign(group) += kAboveAll, group) : values_.first_from(group, group);
      read_stored_cell(best ? best->row.substr(sizeof(int64_t)) : std::string_view(), into);
    }
  }

 private:
  static constexpr char kAboveAll = '\xFF';  // no value's key begins with it

  static constexpr size_t kNettedRowsMin = 16;
  static constexpr int kRecentBits = 8;

  struct Change {
    uint32_t group;
    uint32_t row;
    int64_t weight;
  };

  // Fills changes_. Counts and times repeat often, and most repetitions are combined into one change.
  void net_changes(const columnar::Column& values, const GroupedRows& rows) {
    using enum columnar::TypeKind;
    changes_.resize(rows.rows.size());
    for (size_t i = 0; i < changes_.size(); ++i) changes_[i] = {rows.groups[i], rows.rows[i], rows.weights[i]};
    const columnar::TypeKind kind = values.type.kind;
    if (changes_.size() < kNettedRowsMin || (kind != kBigint && kind != kTimestamp && kind != kTimestamptz)) return;
    std::array<Change*, size_t{1} << kRecentBits> recent{};
    for (Change& change : changes_) {
      const auto value = values.get<uint64_t>(change.row);
      Change*& earlier = recent[(value + (uint64_t{change.group} << 32)) * 0x9e3779b97f4a7c15 >> (64 - kRecentBits)];
      if (earlier != nullptr && earlier->group == change.group && values.get<uint64_t>(earlier->row) == value)
        earlier->weight += std::exchange(change.weight, 0);
      else
        earlier = &change;
    }
    std::erase_if(changes_, [](const Change& change) { return change.weight == 0; });
  }

  void count(std::string_view key, const columnar::Column& values, uint32_t row, int64_t weight) {
    cell_.clear();
    append_cell(cell_, values, row);
    add_to_counted_row(values_, key, weight, cell_);
  }

  bool is_max_;
  Table values_;
  std::vector<Change> changes_;
  KeyList keys_;
  std::string cell_;
};

}  // namespace

AccumulatorPtr make_min_max(const Aggregate& aggregate, const AccumulatorLayout& layout) {
  if (layout.is_append_only) return make_append_only_min_max(aggregate, layout);
  return std::make_unique<Extreme>(aggregate, layout);
}

}  // namespace weir::streams
