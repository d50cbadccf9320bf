// DISTINCT aggregates. State: a table (group, value) -> count.
#include <utility>

#include "weir/columnar/row.h"
#include "weir/streams/ops/aggregate/accumulator.h"
#include "weir/streams/ops/key_list.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {
namespace {

class Distinct final : public Accumulator {
 public:
  Distinct(AccumulatorPtr inner, const AccumulatorLayout& layout)
      : Accumulator(layout.offset),
        inner_(std::move(inner)),
        is_append_only_(layout.is_append_only),
        counts_(layout.table, Table::Order::kHashed) {}

  size_t size() const override { return inner_->size(); }
  std::vector<Table*> tables() override { return {&counts_}; }
  void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors& errors) const override {
    inner_->finish(groups, into, errors);
  }

  void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) override {
    keys_.clear();
    for (size_t i = 0; i < rows.rows.size(); ++i) {
      keys_.next() += groups.keys[rows.groups[i]];
      append_key(keys_.next(), *values, rows.rows[i]);
      keys_.keep();
    }
    const auto keys = keys_.views();
    counts_.prefetch(keys);
    rows_.clear();
    weights_.clear();
    groups_.clear();
    for (size_t i = 0; i < keys.size(); ++i) {
      const int change = is_append_only_ ? appear(keys[i]) : count(keys[i], rows.weights[i]);
      if (change == 0) continue;
      rows_.push_back(rows.rows[i]);
      weights_.push_back(change);
      groups_.push_back(rows.groups[i]);
    }
    if (!rows_.empty()) inner_->add(values, {rows_, weights_, groups_}, groups);
  }

 private:
  // Returns 1 if the value is new. Only its presence is stored, so a repeated value does not change the table.
  int appear(std::string_view key) {
    if (counts_.find(key)) return 0;
    counts_.put(key, {});
    return 1;
  }
  // Returns 1 if the value has appeared, and -1 if it has disappeared. Within an epoch a retraction may precede its insertion.
  int count(std::string_view key, int64_t weight) {
    const int64_t after = add_to_counted_row(counts_, key, weight);
    return static_cast<int>(after > 0) - static_cast<int>(after - weight > 0);
  }

  AccumulatorPtr inner_;
  bool is_append_only_;
  Table counts_;
  KeyList keys_;
  std::vector<uint32_t> rows_;
  std::vector<int64_t> weights_;
  std::vector<uint32_t> groups_;
};

}  // namespace

AccumulatorPtr make_distinct(AccumulatorPtr inner, const AccumulatorLayout& layout) {
  return std::make_unique<Distinct>(std::move(inner), layout);
}

}  // namespace weir::streams
