// Merging for the aggregates that cannot merge their states. The values of the argument are stored, and are inserted into another
// group or retracted like rows. State: a sorted table (group, value) -> count, value.
#include <utility>

#include "weir/columnar/row.h"
#include "weir/streams/ops/aggregate/accumulator.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {
namespace {

class StoredArguments final : public Accumulator {
 public:
  StoredArguments(columnar::Aggregate aggregate, AccumulatorLayout layout)
      : Accumulator(layout.offset),
        type_(aggregate.argument->type()),
        is_distinct_(needs_distinct_values(aggregate)),
        values_(layout.table + ".arguments", Table::Order::kSorted) {
    if (is_distinct_) aggregate.is_distinct = false;
    layout.is_append_only = false;
    inner_ = make_accumulator(aggregate, layout);
  }

  size_t size() const override { return inner_->size(); }
  std::vector<Table*> tables() override {
    std::vector<Table*> all = inner_->tables();
    all.push_back(&values_);
    return all;
  }
  void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors& errors) const override {
    inner_->finish(groups, into, errors);
  }

  void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) override {
    rows_.clear();
    weights_.clear();
    groups_.clear();
    for (size_t i = 0; i < rows.rows.size(); ++i) {
      const int64_t weight = count(groups.keys[rows.groups[i]], *values, rows.rows[i], rows.weights[i]);
      if (weight == 0) continue;
      rows_.push_back(rows.rows[i]);
      weights_.push_back(weight);
      groups_.push_back(rows.groups[i]);
    }
    if (!rows_.empty()) inner_->add(values, {rows_, weights_, groups_}, groups);
  }

  bool can_merge() const override { return true; }
  void merge(std::string_view from_key, const char*, std::string_view into_key, char* into_row) override {
    add_stored(from_key, 1, into_key, into_row);
  }
  void erase(std::string_view key, char* row) override { add_stored(key, -1, key, row); }

 private:
  // Stores a value, and returns the weight that it has for the aggregate. Only DISTINCT identifies the forms of equal values.
  int64_t count(std::string_view group, const columnar::Column& values, uint32_t row, int64_t weight) {
    key_ = group;
    cell_.clear();
    if (is_distinct_) append_key(key_, values, row);
    append_cell(is_distinct_ ? cell_ : key_, values, row);
    const int64_t after = add_to_counted_row(values_, key_, weight, cell_);
    return is_distinct_ ? static_cast<int64_t>(after > 0) - static_cast<int64_t>(after - weight > 0) : weight;
  }

  // Adds the values of group `from` to a group, with their counts multiplied by `sign`.
  void add_stored(std::string_view from, int64_t sign, std::string_view into_key, char* into_row) {
    std::string next(from);
    for (bool has_more = true; has_more;) {
      ColumnBuilder values(type_);
      std::vector<uint32_t> rows;
      std::vector<int64_t> weights;
      has_more = false;
      values_.scan(std::string(next), [&](std::string_view key, std::string_view row) {
        if (!key.starts_with(from)) return false;
        has_more = rows.size() == columnar::kBatchRowsMax || values.heap_bytes() >= columnar::kBatchTextBytesMax;
        if (has_more) {
          next = key;
          return false;
        }
        read_stored_cell(is_distinct_ ? row.substr(sizeof(int64_t)) : key.substr(from.size()), values);
        rows.push_back(static_cast<uint32_t>(rows.size()));
        weights.push_back(sign * read_count(row.data()));
        return true;
      });
      const std::vector<uint32_t> groups(rows.size());
      if (!rows.empty()) add(values.finish(), {rows, weights, groups}, {{&into_key, 1}, {&into_row, 1}});
    }
  }

  columnar::Type type_;
  bool is_distinct_;
  Table values_;
  AccumulatorPtr inner_;
  std::string key_;
  std::string cell_;
  std::vector<uint32_t> rows_;
  std::vector<int64_t> weights_;
  std::vector<uint32_t> groups_;
};

}  // namespace

AccumulatorPtr make_mergeable(const columnar::Aggregate& aggregate, const AccumulatorLayout& layout) {
  AccumulatorPtr accumulator = make_accumulator(aggregate, layout);
  if (accumulator->can_merge()) return accumulator;
  return std::make_unique<StoredArguments>(aggregate, layout);
}

}  // namespace weir::streams
