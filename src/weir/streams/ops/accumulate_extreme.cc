// min and max over input with retractions. State: a sorted table (group, value) -> count.
#include "weir/columnar/row.h"
#include "weir/streams/ops/accumulate_extended.h"
#include "weir/streams/ops/accumulator.h"
#include "weir/streams/ops/key_list.h"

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

  size_t size() const override { return 0; }
  std::vector<Table*> tables() override { return {&values_}; }

  void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) override {
    keys_.clear();
    for (size_t i = 0; i < rows.rows.size(); ++i) {
      keys_.next() += groups.keys[rows.groups[i]];
      append_key(keys_.next(), *values, rows.rows[i]);
      keys_.keep();
    }
    const auto keys = keys_.views();
    values_.prefetch(keys);
    for (size_t i = 0; i < keys.size(); ++i) count(keys[i], *values, rows.rows[i], rows.weights[i]);
  }

  void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors&) const override {
    std::string end;
    for (const std::string_view group : groups.keys) {
      std::string_view cell;
      const auto read = [&](std::string_view key, std::string_view row) {
        if (key.starts_with(group)) cell = row.substr(sizeof(int64_t));
        return false;
      };
      if (is_max_) {
        values_.scan_back(end.assign(group) += kAboveAll, read);
      } else {
        values_.scan(group, read);
      }
      add_cell(cell, into);
    }
  }

 private:
  static constexpr char kAboveAll = '\xFF';  // no value's key begins with it

  void count(std::string_view key, const columnar::Column& values, uint32_t row, int64_t weight) {
    cell_.clear();
    append_cell(cell_, values, row);
    const auto [stored_key, place, is_new] = values_.edit(key, sizeof weight + cell_.size());
    if (is_new) std::memcpy(place.data() + sizeof weight, cell_.data(), cell_.size());
    int64_t count;
    std::memcpy(&count, place.data(), sizeof count);
    count += weight;
    std::memcpy(place.data(), &count, sizeof count);
    if (count == 0) values_.erase(key);
  }

  bool is_max_;
  Table values_;
  KeyList keys_;
  std::string cell_;
};

}  // namespace

AccumulatorPtr make_min_max(const Aggregate& aggregate, const AccumulatorLayout& layout) {
  if (layout.is_append_only) return make_append_only_min_max(aggregate, layout);
  return std::make_unique<Extreme>(aggregate, layout);
}

}  // namespace weir::streams
