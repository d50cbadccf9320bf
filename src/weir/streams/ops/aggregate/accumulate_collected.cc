// array_agg. State: a sorted table (group, sort key of the value) -> count, value.
#include "weir/base/memory_charge.h"
#include "weir/columnar/expression/collection.h"
#include "weir/streams/ops/aggregate/accumulator.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {
namespace {

class CollectedValues final : public Accumulator {
 public:
  CollectedValues(const columnar::Aggregate& aggregate, const AccumulatorLayout& layout)
      : Accumulator(layout.offset), is_distinct_(aggregate.is_distinct), values_(layout.table, Table::Order::kSorted) {}

  std::vector<Table*> tables() override { return {&values_}; }

  void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) override {
    std::string key;
    for (size_t i = 0; i < rows.rows.size(); ++i) {
      const columnar::CollectedItem one = columnar::unpack_collected(values->text(rows.rows[i]));
      key = groups.keys[rows.groups[i]];
      key += one.sort_key;
      add_to_counted_row(values_, key, rows.weights[i], one.cell);
    }
  }

  // An array without elements is NULL, as in PostgreSQL.
  void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors&) const override {
    std::string array;
    for (const std::string_view group : groups.keys) {
      array.clear();
      values_.scan(group, [&](std::string_view key, std::string_view row) {
        if (!key.starts_with(group)) return false;
        const std::string_view cell = row.substr(sizeof(int64_t));
        int64_t copies = is_distinct_ ? 1 : load_stored<int64_t>(row);
        if (copies > 0 && !charge_memory(cell.size(), static_cast<uint64_t>(copies))) return false;
        for (; copies > 0; --copies) array += cell;
        return true;
      });
      array.empty() ? into.add_null() : into.add_text(array);
    }
  }

 private:
  bool is_distinct_;
  Table values_;
};

}  // namespace

AccumulatorPtr make_array_agg(const columnar::Aggregate& aggregate, const AccumulatorLayout& layout) {
  return std::make_unique<CollectedValues>(aggregate, layout);
}

}  // namespace weir::streams
