// min and max over input with retractions. State: a sorted table (group, value) -> count.
#include "weir/base/assert.h"
#include "weir/columnar/row.h"
#include "weir/streams/ops/accumulator.h"
#include "weir/streams/ops/key_list.h"

namespace weir::streams {

using columnar::Aggregate;
using columnar::AggregateKind;
using columnar::Batch;
using columnar::BatchBuilder;
using columnar::Schema;
using columnar::SchemaPtr;

namespace {

// Key: the group's key, then the value's. Row: the count, then the value in the form in which it first arrived.
class Extreme final : public Accumulator {
 public:
  Extreme(const Aggregate& aggregate, const AccumulatorLayout& layout)
      : Accumulator(layout.offset),
        is_max_(aggregate.kind == AggregateKind::kMax),
        schema_(std::make_shared<const Schema>(Schema{{{"value", aggregate.argument->type()}}})),
        values_(layout.table, Table::Order::kSorted) {}

  size_t size() const override { return 0; }
  std::vector<Table*> tables() override { return {&values_}; }

  void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) override {
    const Batch batch{.schema = schema_, .columns = {values}, .weights = {}, .rows = values->rows};
    std::string key;
    for (size_t i = 0; i < rows.rows.size(); ++i) {
      key = groups.keys[rows.groups[i]];
      append_key(key, *values, rows.rows[i]);
      count(key, batch, rows.rows[i], rows.weights[i]);
    }
  }

  void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors&) const override {
    BatchBuilder found(schema_);
    for (const std::string_view group : groups.keys) {
      const auto read = [&](std::string_view key, std::string_view row) {
        if (!key.starts_with(group)) return false;
        const auto is_read = read_row(row.substr(sizeof(int64_t)), found);
        WEIR_ASSERT(is_read.has_value(), values_.name());
        return false;
      };
      const uint32_t before = found.rows();
      if (is_max_) {
        values_.scan_back(std::string(group) + kAboveAll, read);
      } else {
        values_.scan(group, read);
      }
      if (found.rows() > before) continue;
      found.column(0).add_null();
      found.end_row();
    }
    const Batch results = found.finish();
    for (uint32_t row = 0; row < results.rows; ++row) into.add_from(*results.columns[0], row);
  }

 private:
  static constexpr char kAboveAll = '\xFF';  // no value's key begins with it

  void count(std::string_view key, const Batch& batch, uint32_t row, int64_t weight) {
    if (!values_.find(key)) {
      row_.assign(sizeof weight, '\0');
      append_row(row_, batch, row);
      values_.put(key, row_);
    }
    const std::span<char> place = values_.edit(key, 0).row;
    int64_t count;
    std::memcpy(&count, place.data(), sizeof count);
    count += weight;
    std::memcpy(place.data(), &count, sizeof count);
    if (count == 0) values_.erase(key);
  }

  bool is_max_;
  SchemaPtr schema_;
  Table values_;
  std::string row_;
};

}  // namespace

AccumulatorPtr make_min_max(const Aggregate& aggregate, const AccumulatorLayout& layout) {
  if (layout.is_append_only) return make_append_only_min_max(aggregate, layout);
  return std::make_unique<Extreme>(aggregate, layout);
}

}  // namespace weir::streams
